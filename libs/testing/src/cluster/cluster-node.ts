import { once } from 'node:events';
import { existsSync, writeFileSync } from 'node:fs';
import { connect } from 'node:net';
import { fileURLToPath } from 'node:url';
import { eventually } from '../lab/eventually.ts';
import { LabError } from '../lab/lab-error.ts';
import type { LabHost } from '../lab/lab-host.ts';
import type { LabProcess, ProcessExit } from '../lab/lab-process.ts';

/** Which of the product's processes a node of the test cluster runs. */
export type ProcessKind = 'manager' | 'worker';

/** An engine that is still starting, or a machine under load, may take this long until a process answers. */
const START_TIMEOUT_MS = 30_000;

const METRICS_PORT = 9323;
/** Of a manager that a worker has started beside itself. */
const PROMOTED_METRICS_PORT = 9325;

/** Where `npm run build` puts the programs of this checkout. */
export const CURRENT_RELEASE = fileURLToPath(new URL('../../../../deploy/dist/release', import.meta.url));

/** A program of the release, as its users start it: it is up in half the time that the compiled sources take. */
export function releasedProgram(
  name: 'skep-manager' | 'skep-worker' | 'swarmctl' | 'skep-inspect',
  release = CURRENT_RELEASE,
): string {
  const program = `${release}/bin/${name}`;
  if (!existsSync(program)) {
    throw new LabError('unavailable', `Cannot start ${name}: ${program} is missing; run "npm run build" first.`);
  }
  return program;
}

/** One manager or worker process on a host of the lab, with the state that outlives it. */
export class ClusterNode {
  readonly host: LabHost;
  readonly kind: ProcessKind;
  readonly stateDirectory: string;
  /** The process's local API. */
  readonly socketPath: string;
  /** The Docker API of this host's manager process, also of one that a worker has started. */
  readonly dockerApiSocketPath: string;
  /** Where a worker looks for the sockets of CSI plugins. */
  readonly csiDirectory: string;
  /**
   * Of the manager process that a worker starts beside itself when its node is promoted: swarmctl's way to it. Nobody
   * listens there otherwise.
   */
  readonly promoted: { readonly socketPath: string };
  /** The directory of the release that the next `start` runs. Change it to upgrade the node. */
  release = CURRENT_RELEASE;
  #process: LabProcess | undefined;

  constructor(host: LabHost, kind: ProcessKind, runDirectory: string) {
    this.host = host;
    this.kind = kind;
    this.stateDirectory = `${host.directory}/skep`;
    this.socketPath = `${runDirectory}/${host.name}-${kind}.sock`;
    this.dockerApiSocketPath = `${runDirectory}/${host.name}/docker-api.sock`;
    this.csiDirectory = `${host.directory}/csi`;
    this.promoted = { socketPath: `${runDirectory}/${host.name}-manager.sock` };
  }

  get name(): string {
    return this.host.name;
  }

  /** host:port of the process's metrics. */
  get metricsAddress(): string {
    return `${this.host.address}:${METRICS_PORT}`;
  }

  get process(): LabProcess {
    if (this.#process === undefined) throw new LabError('bad-request', `"${this.name}" was not started.`);
    return this.#process;
  }

  get isRunning(): boolean {
    return this.#process !== undefined && this.#process.exit === undefined;
  }

  /**
   * Starts the process and waits until it listens on its socket. `env` is added to its environment; `wrapper` is a
   * command that prepares its surroundings and then executes it.
   */
  async start(env: Readonly<Record<string, string>> = {}, wrapper: readonly string[] = []): Promise<void> {
    const options = ['--state-dir', this.stateDirectory, '--socket', this.socketPath];
    options.push('--metrics-address', `0.0.0.0:${METRICS_PORT}`, '--log-level', 'debug');
    options.push('--hostname', this.name);
    if (this.kind === 'worker') {
      options.push('--docker-socket', this.host.dockerSocket, '--manager-socket', this.promoted.socketPath);
      options.push('--secrets-dir', `${this.host.directory}/secrets`);
      options.push('--csi-dir', this.csiDirectory);
      options.push('--manager-process', `command:${this.#writeManagerKeeper()}`);
    }
    const program = releasedProgram(`skep-${this.kind}`, this.release);
    const started = await this.host.spawn([...wrapper, program, ...options], {
      what: this.kind,
      // A variable, because older releases would refuse the flag.
      env: { SKEP_DOCKER_API_SOCKET: this.dockerApiSocketPath, ...env },
    });
    this.#process = started;
    await eventually(
      async () => {
        if (started.exit !== undefined) throw new Error(`it ended:\n${started.logTail()}`);
        // A killed process leaves its socket file behind.
        const socket = connect(this.socketPath);
        await once(socket, 'connect').finally(() => socket.destroy());
      },
      { timeoutMs: START_TIMEOUT_MS, what: `the ${this.kind} on ${this.name} answers` },
    );
  }

  stop(): Promise<ProcessExit> {
    return this.process.stop();
  }

  /** Ends the process as a crash would; its containers live on. */
  kill(): Promise<ProcessExit> {
    return this.process.kill();
  }

  /** A program that starts and stops the host's manager process, as a service manager would. */
  #writeManagerKeeper(): string {
    const { directory, logDirectory } = this.host;
    const options = ['--state-dir', this.stateDirectory, '--socket', this.promoted.socketPath, '--hostname', this.name];
    options.push('--metrics-address', `0.0.0.0:${PROMOTED_METRICS_PORT}`, '--log-level', 'debug');
    const command = [releasedProgram('skep-manager', this.release), ...options].map((word) => `'${word}'`).join(' ');
    const program = `${directory}/manager-keeper.sh`;
    writeFileSync(program, managerKeeper(command, `${directory}/manager.pid`, `${logDirectory}/manager.log`), {
      mode: 0o755,
    });
    return program;
  }
}

/** One that has ended has no program any more, also while nobody has asked how it ended. */
function managerKeeper(command: string, pidFile: string, logFile: string): string {
  return `#!/bin/sh
pid=$(cat '${pidFile}' 2> /dev/null || echo none)
case $1 in
  start)
    [ -e "/proc/$pid/exe" ] && exit 0
    setsid ${command} >> '${logFile}' 2>&1 < /dev/null &
    echo $! > '${pidFile}'
    ;;
  stop)
    kill "$pid" 2> /dev/null || exit 0
    while [ -e "/proc/$pid/exe" ]; do sleep 0.1; done
    ;;
esac
`;
}
