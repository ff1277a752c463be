import type { GenericResource } from '@skep/contracts';
import { LOG_LEVEL_OPTION, type LogLevel, type ProcessOption, readProcessOptions } from '@skep/adapter-system';
import { MANAGER_CONTROL_PATTERN } from './cluster/manager-process/manager-control.ts';

/** What a worker process is told when it starts. */
export interface WorkerSettings {
  /** Identity, certificates and what the worker knows of its tasks. */
  readonly stateDirectory: string;
  /** Unix socket for the local API, mode 0600. */
  readonly socketPath: string;
  readonly dockerSocketPath: string;
  /** Where CSI plugins listen, each on a socket of its own. */
  readonly csiDirectory: string;
  /** Where the manager process of the machine listens, if there is one. */
  readonly managerSocketPath: string;
  /** Below it secrets lie for containers, in memory. */
  readonly secretsDirectory: string;
  /** Where the proxy's access log goes. Empty: the proxy's part of the state directory. */
  readonly logDirectory: string;
  /** How that process is started and stopped: see ManagerControl. Empty: it is not. */
  readonly managerProcess: string;
  /** Address at which other nodes reach this one. Empty: that of the join, or the one that leads to the managers. */
  readonly advertiseAddress: string;
  /** host:port for /metrics and /healthz. */
  readonly metricsAddress: string;
  /** What the node calls itself. Empty: the engine's name for it. */
  readonly hostname: string;
  /** What the node has besides CPU and memory. */
  readonly genericResources: readonly GenericResource[];
  /** Whether virtual addresses are led in the socket layer where that is possible. */
  readonly accelerates: boolean;
  readonly logLevel: LogLevel;
}

const OPTIONS = {
  'state-dir': { variable: 'SKEP_STATE_DIR', fallback: '/var/lib/skep', pattern: /./, expected: 'a directory' },
  socket: {
    variable: 'SKEP_WORKER_SOCKET',
    fallback: '/run/skep/worker.sock',
    pattern: /^\//,
    expected: 'an absolute path',
  },
  'docker-socket': {
    variable: 'SKEP_DOCKER_SOCKET',
    fallback: '/var/run/docker.sock',
    pattern: /^\//,
    expected: 'an absolute path',
  },
  'csi-dir': { variable: 'SKEP_CSI_DIR', fallback: '/run/skep/csi', pattern: /^\//, expected: 'an absolute path' },
  'manager-socket': {
    variable: 'SKEP_MANAGER_SOCKET',
    fallback: '/run/skep/manager.sock',
    pattern: /^\//,
    expected: 'an absolute path',
  },
  'secrets-dir': {
    variable: 'SKEP_SECRETS_DIR',
    fallback: '/run/skep/secrets',
    pattern: /^\//,
    expected: 'an absolute path',
  },
  'log-dir': { variable: 'SKEP_LOG_DIR', fallback: '', pattern: /^(\/|$)/, expected: 'an absolute path' },
  'manager-process': {
    variable: 'SKEP_MANAGER_PROCESS',
    fallback: '',
    pattern: MANAGER_CONTROL_PATTERN,
    expected: 'systemd:UNIT or command:/path of a program',
  },
  'advertise-address': {
    variable: 'SKEP_ADVERTISE_ADDRESS',
    fallback: '',
    pattern: /^(\d{1,3}(\.\d{1,3}){3})?$/,
    expected: 'an IPv4 address',
  },
  // Not the manager's: both may run on one machine.
  'metrics-address': {
    variable: 'SKEP_METRICS_ADDRESS',
    fallback: '0.0.0.0:9324',
    pattern: /^.+:\d{1,5}$/,
    expected: 'host:port',
  },
  hostname: {
    variable: 'SKEP_HOSTNAME',
    fallback: '',
    pattern: /^[A-Za-z0-9.-]*$/,
    expected: 'letters, digits, dots and hyphens',
  },
  'generic-resources': {
    variable: 'SKEP_GENERIC_RESOURCES',
    fallback: '',
    pattern: /^([A-Za-z0-9][\w-]*=[^,=\s]+(,(?=.)|$))*$/,
    expected: 'a comma-separated list of KIND=COUNT or KIND=NAME',
  },
  accelerator: { variable: 'SKEP_ACCELERATOR', fallback: 'off', pattern: /^(on|off)$/, expected: 'on or off' },
  'log-level': LOG_LEVEL_OPTION,
} satisfies Readonly<Record<string, ProcessOption>>;

export const WORKER_HELP = `Usage: skep-worker [options]

Run a worker beside a Docker Engine. A new worker waits for "swarmctl join" on its socket. Containers keep running
when the worker stops.

Options (each can also be set by its environment variable):
  --state-dir DIR           node identity and task state          (SKEP_STATE_DIR, default /var/lib/skep)
  --socket PATH             socket of the local API               (SKEP_WORKER_SOCKET, default /run/skep/worker.sock)
  --docker-socket PATH      socket of the Docker Engine           (SKEP_DOCKER_SOCKET, default /var/run/docker.sock)
  --csi-dir DIR             sockets of CSI plugins, DIR/*.sock    (SKEP_CSI_DIR, default /run/skep/csi)
  --manager-socket PATH     socket of this machine's manager      (SKEP_MANAGER_SOCKET, default /run/skep/manager.sock)
  --secrets-dir DIR         secrets for containers, in memory     (SKEP_SECRETS_DIR, default /run/skep/secrets)
  --log-dir DIR             the proxy's access log                (SKEP_LOG_DIR, default: below the state directory)
  --manager-process HOW     how to start and stop that manager    (SKEP_MANAGER_PROCESS, default: none)
  --advertise-address IP    address that other nodes use          (SKEP_ADVERTISE_ADDRESS, default: set at join)
  --metrics-address H:P     /metrics and /healthz                 (SKEP_METRICS_ADDRESS, default 0.0.0.0:9324)
                            on 0.0.0.0, only for clients with a private address
  --hostname NAME           node name                             (SKEP_HOSTNAME, default: the engine's)
  --generic-resources LIST  e.g. gpu=GPU-a,gpu=GPU-b,licence=4    (SKEP_GENERIC_RESOURCES)
  --accelerator on|off      balance VIP connections with BPF      (SKEP_ACCELERATOR, default off)
  --log-level LEVEL         debug, info, warn or error            (SKEP_LOG_LEVEL, default info)
  -h, --help                show this help and exit

The engine mounts secrets from the secrets directory, so it must see that directory at the same path.

When the node is promoted or demoted, the worker starts or stops the manager process on this machine. HOW is
"systemd:UNIT" or "command:PROGRAM". PROGRAM is run with the argument "start" or "stop". It must exit when that is
done, and make a started manager start again after a reboot. Without this option, a manager process that is always
running takes up its role by itself.
`;

/**
 * Settings from arguments, else the environment, else defaults; 'help' when that was asked for. Throws SettingsError.
 */
export function parseSettings(
  argv: readonly string[],
  environment: Readonly<Record<string, string | undefined>>,
): WorkerSettings | 'help' {
  const values = readProcessOptions(OPTIONS, argv, environment);
  if (values === 'help') return 'help';
  return Object.freeze({
    stateDirectory: values['state-dir'],
    socketPath: values.socket,
    dockerSocketPath: values['docker-socket'],
    csiDirectory: values['csi-dir'],
    managerSocketPath: values['manager-socket'],
    secretsDirectory: values['secrets-dir'],
    logDirectory: values['log-dir'],
    managerProcess: values['manager-process'],
    advertiseAddress: values['advertise-address'],
    metricsAddress: values['metrics-address'],
    hostname: values.hostname,
    genericResources: parseGenericResources(values['generic-resources']),
    accelerates: values.accelerator === 'on',
    logLevel: values['log-level'] as LogLevel,
  });
}

/** By kind: a whole number is a count, anything else the name of one; a kind with names is counted by them. */
function parseGenericResources(text: string): readonly GenericResource[] {
  const byKind = new Map<string, { count: number; values: string[] }>();
  for (const item of text === '' ? [] : text.split(',')) {
    const [kind = '', value = ''] = item.split('=');
    const found = byKind.get(kind) ?? { count: 0, values: [] };
    byKind.set(kind, found);
    if (/^\d+$/.test(value)) found.count += Number(value);
    else found.values.push(value);
  }
  return [...byKind].map(([kind, { count, values }]) => {
    return values.length === 0 ? { kind, count, values } : { kind, count: values.length, values };
  });
}
