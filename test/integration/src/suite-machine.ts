import { type ChildProcess, spawn } from 'node:child_process';
import { once } from 'node:events';
import { closeSync, mkdirSync, openSync, readFileSync, writeFileSync } from 'node:fs';
import { type CommandResult, eventually, mustRunCommand, runCommand } from '@skep/testing';

const BOOT_TIMEOUT_MS = 120_000;
const COMMAND_TIMEOUT_MS = 180_000;

/** A bridge in a network namespace of its own, which exists until standard input closes. */
const SWITCH = 'ip link add switch type bridge && ip link set switch up && echo ready && exec cat';

/**
 * Process 1 of the namespaces around a machine, so that everything ends with it when standard input closes. Changes to
 * the root file system stay in memory. Recent systemd needs cgroup v2 at /sys/fs/cgroup, where this host may have v1.
 * nspawn exits with 133 when the machine reboots.
 */
const BOOT = `
set -eu
directory=$1 base=$2 name=$3 shared=$4
mount -t tmpfs machine "$directory/memory"
cd "$directory/memory"
mkdir upper work root
mount -t overlay machine -o "lowerdir=$base,upperdir=upper,workdir=work" root
cp "$directory/host0.network" root/etc/systemd/network/10-host0.network
echo "$name" > root/etc/hostname
rm -f root/etc/machine-id
systemd-machine-id-setup --root=root
systemctl --root=root enable systemd-networkd.service
umount --recursive --lazy /sys/fs/cgroup
mount -t cgroup2 machine /sys/fs/cgroup
mount -t tmpfs nspawn /run
export SYSTEMD_NSPAWN_UNIFIED_HIERARCHY=1 SYSTEMD_NSPAWN_API_VFS_WRITABLE=network
while :; do
  status=0
  systemd-nspawn --directory=root --boot --register=no --keep-unit --link-journal=no --resolv-conf=off \\
    --machine="$name" --network-bridge=switch --capability=all '--system-call-filter=add_key keyctl bpf' \\
    --bind="$directory/docker:/var/lib/docker" --bind="$directory/containerd:/var/lib/containerd" \\
    --bind-ro="$shared:/mnt" --timezone=off --console=read-only < /dev/null || status=$?
  [ "$status" = 133 ] || break
  find /sys/fs/cgroup/payload -depth -type d -exec rmdir {} + || true
done &
cat > /dev/null
`;

/** Runs a command in a new cgroup, and removes the cgroup afterwards. */
const IN_CGROUP = `
cgroup=$1
shift
mkdir "$cgroup"
sh -c 'echo $$ > "$0/cgroup.procs" && exec "$@"' "$cgroup" "$@"
find "$cgroup" -depth -type d -exec rmdir {} +
`;

/** A network that connects machines to each other and to nothing else. */
export class PrivateNetwork {
  private readonly holder: ChildProcess;

  private constructor(holder: ChildProcess) {
    this.holder = holder;
  }

  static async create(): Promise<PrivateNetwork> {
    const holder = spawn('unshare', ['--net', 'sh', '-c', SWITCH], { stdio: ['pipe', 'pipe', 'inherit'] });
    await once(holder.stdout, 'data', { signal: AbortSignal.timeout(BOOT_TIMEOUT_MS) });
    return new PrivateNetwork(holder);
  }

  get namespace(): string {
    return `/proc/${this.holder.pid}/ns/net`;
  }

  async destroy(): Promise<void> {
    await end(this.holder);
  }
}

export interface SuiteMachineOptions {
  readonly name: string;
  /** An IPv4 address in a /24. */
  readonly address: string;
  readonly network: PrivateNetwork;
  /** The root file system, which is not changed. */
  readonly root: string;
  /** For the machine's console log and the storage of its Docker Engine. */
  readonly directory: string;
  /** Mounted read-only at /mnt. */
  readonly shared: string;
}

/** A machine under systemd-nspawn, with systemd as process 1 and systemd-networkd managing its one interface. */
export class SuiteMachine {
  readonly name: string;
  readonly address: string;
  private readonly cgroup: string;
  private readonly consoleLog: string;
  private readonly supervisor: ChildProcess;

  private constructor({ name, address, network, root, directory, shared }: SuiteMachineOptions, cgroups: string) {
    this.name = name;
    this.address = address;
    this.cgroup = `${cgroups}/skep-${name}-${process.pid}`;
    this.consoleLog = `${directory}/console.log`;
    for (const part of ['memory', 'docker', 'containerd']) mkdirSync(`${directory}/${part}`, { recursive: true });
    writeFileSync(`${directory}/host0.network`, `[Match]\nName=host0\n\n[Network]\nAddress=${address}/24\n`);
    const namespaces = ['unshare', '--mount', '--cgroup', '--pid', '--fork', '--kill-child', '--mount-proc'];
    const boot = ['sh', '-c', BOOT, 'boot', directory, root, name, shared];
    const command = ['nsenter', `--net=${network.namespace}`, ...namespaces, ...boot];
    const log = openSync(this.consoleLog, 'a');
    // Detached, so that Ctrl-C does not interrupt the clean-up.
    this.supervisor = spawn('sh', ['-c', IN_CGROUP, 'machine', this.cgroup, ...command], {
      stdio: ['pipe', log, log],
      detached: true,
    });
    closeSync(log);
  }

  static async boot(options: SuiteMachineOptions): Promise<SuiteMachine> {
    const cgroups = await mustRunCommand([
      'findmnt',
      '--noheadings',
      '--first-only',
      '--types=cgroup2',
      '-o',
      'TARGET',
    ]);
    const machine = new SuiteMachine(options, cgroups.trim());
    try {
      await machine.untilBooted();
    } catch (error) {
      await machine.destroy();
      throw error;
    }
    return machine;
  }

  /** Runs a shell script as root. It stops at the first command that fails. */
  attempt(script: string, timeoutMs = COMMAND_TIMEOUT_MS): Promise<CommandResult> {
    return runCommand(this.enter(script), { timeoutMs });
  }

  /** Like `attempt`, but throws if the script fails. Returns its output, trimmed. */
  async run(script: string): Promise<string> {
    return (await mustRunCommand(this.enter(script), { timeoutMs: COMMAND_TIMEOUT_MS })).trim();
  }

  async reboot(): Promise<void> {
    const before = this.initPid();
    await this.attempt('systemctl reboot');
    await this.untilBooted(before);
  }

  async destroy(): Promise<void> {
    await end(this.supervisor);
  }

  private enter(script: string): string[] {
    const environment = ['PATH=/usr/sbin:/usr/bin', 'HOME=/root', 'DEBIAN_FRONTEND=noninteractive'];
    return [
      'nsenter',
      `--target=${this.initPid()}`,
      '--all',
      '/usr/bin/env',
      '-i',
      ...environment,
      'sh',
      '-ec',
      script,
    ];
  }

  /** The machine's process 1, as this host numbers it. */
  private initPid(): number {
    const [pid = ''] = readFileSync(`${this.cgroup}/payload/init.scope/cgroup.procs`, 'utf8').split('\n');
    if (pid === '') throw new Error(`${this.name} is not running`);
    return Number(pid);
  }

  private async untilBooted(formerPid?: number): Promise<void> {
    const isUp = async (): Promise<boolean> => {
      if (this.initPid() === formerPid) return false;
      await this.run('systemctl is-active multi-user.target; /usr/lib/systemd/systemd-networkd-wait-online -i host0');
      return true;
    };
    try {
      await eventually(isUp, { timeoutMs: BOOT_TIMEOUT_MS, intervalMs: 250, what: `the boot of ${this.name}` });
    } catch (cause) {
      const output = readFileSync(this.consoleLog, 'utf8').slice(-3000);
      throw new Error(`${String(cause)}\nIts console:\n${output}`, { cause });
    }
  }
}

async function end(child: ChildProcess): Promise<void> {
  if (child.exitCode !== null || child.signalCode !== null) return;
  child.stdin?.end();
  await once(child, 'exit');
}
