// The machines that the runbooks name, as hosts of a lab. They have neither sshd nor apt, so shell functions stand in
// for "ssh", "sudo" and "node add", which machines/node-add.spec.ts tests.
import { mkdirSync } from 'node:fs';
import { type CommandResult, CURRENT_RELEASE, eventually, Lab, releasedProgram } from '@skep/testing';

const COMMAND_TIMEOUT_MS = 240_000;
const START_TIMEOUT_MS = 60_000;

/** `on ADDRESS` runs swarmctl on that machine. The file `dns` has the address of the site. */
const STAND_INS = `
on() { SKEP_HOST=unix://$SOCKETS/$1/manager.sock command swarmctl "\${@:2}"; }
ssh() { MACHINE=\${2#*@} "\${@:3}"; }
sudo() { on "$MACHINE" "\${@:2}" --yes; }
curl() { command curl -sS --noproxy '*' --cacert ca.pem --resolve "notes.example.com:443:$(cat dns)" "$@"; }
swarmctl() {
  local address=\${*: -1}; address=\${address#*@}
  case $* in
    'node add --new-cluster '*)
      on $address user create --role admin --output $address.tar admin-\${address##*.}
      command swarmctl context import $4 $address.tar
      command swarmctl context use $4 ;;
    'node add '*'--role manager '*)
      on $address join --token $(command swarmctl join-token manager --quiet) --advertise-addr $address $(cat dns) ;;
    *) command swarmctl "$@" ;;
  esac
}`;

export class RunbookLab {
  readonly lab: Lab;
  /** The working directory of every command. */
  readonly home: string;
  readonly #sockets: string;

  private constructor(lab: Lab, name: string) {
    this.lab = lab;
    this.home = `${lab.host('laptop').directory}/home`;
    this.#sockets = `/run/skep-lab/${name}/sockets`;
    mkdirSync(this.home, { recursive: true });
  }

  static async create(name: string, machines: readonly string[]): Promise<RunbookLab> {
    const hosts = machines.map((machine) => ({ name: machine, engine: {} }));
    return new RunbookLab(await Lab.create({ name, hosts, clients: ['laptop'] }), name);
  }

  /** Starts Skep's processes, as installing the package does. */
  async install(machine: string): Promise<void> {
    const host = this.lab.host(machine);
    const sockets = `${this.#sockets}/${host.address}`;
    mkdirSync(sockets, { recursive: true });
    const start = (what: 'manager' | 'worker', ...flags: string[]): Promise<unknown> => {
      const common = ['--state-dir', `${host.directory}/skep`, '--socket', `${sockets}/${what}.sock`];
      return host.spawn([releasedProgram(`skep-${what}`), ...common, '--hostname', machine, ...flags], { what });
    };
    await start('manager');
    await start(
      'worker',
      ...['--docker-socket', host.dockerSocket, '--manager-socket', `${sockets}/manager.sock`],
      ...['--secrets-dir', `${host.directory}/secrets`, '--csi-dir', `${host.directory}/csi`],
    );
    const check = `test -S ${sockets}/manager.sock -a -S ${sockets}/worker.sock`;
    await eventually(() => this.run(check), { timeoutMs: START_TIMEOUT_MS, what: `Skep on ${machine}` });
  }

  /** The runbooks give machine sN the address 10.0.0.N. */
  withAddresses(text: string): string {
    return text.replace(/\b10\.0\.0\.(\d)\b/g, (_, number: string) => this.lab.host(`s${number}`).address);
  }

  /** Runs a script on the laptop. Its errors are part of `stdout`. */
  attempt(script: string): Promise<CommandResult> {
    const env = {
      PATH: `${CURRENT_RELEASE}/bin:${process.env['PATH']}`,
      HOME: this.home,
      SKEP_CONFIG: `${this.home}/.skep`,
      SOCKETS: this.#sockets,
    };
    const text = `exec 2>&1; cd; ${STAND_INS}\n${this.withAddresses(script)}`;
    return this.lab.host('laptop').exec(['bash', '-ec', text], { env, timeoutMs: COMMAND_TIMEOUT_MS });
  }

  /** Like `attempt`, but throws if the script fails. */
  async run(script: string): Promise<string> {
    const { code, stdout } = await this.attempt(script);
    if (code !== 0) throw new Error(`exit code ${code} from ${script}\n${stdout}`);
    return stdout;
  }
}
