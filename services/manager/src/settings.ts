import { hostname } from 'node:os';
import { dirname, join } from 'node:path';
import { LOG_LEVEL_OPTION, type LogLevel, type ProcessOption, readProcessOptions } from '@skep/adapter-system';
import { KEEP_OLD_SNAPSHOTS, SNAPSHOT_BYTES, SNAPSHOT_ENTRIES } from './cluster/raft/limits.ts';
import type { SnapshotSettings } from './cluster/raft/options.ts';

/** What a manager process is told when it starts. */
export interface ManagerSettings {
  /** Identity, certificates and log. */
  readonly stateDirectory: string;
  /** Unix socket for the local API, mode 0600. */
  readonly socketPath: string;
  /** Unix socket for the Docker API, mode 0600. */
  readonly dockerApiSocketPath: string;
  /** host:port for the Docker API over TLS; empty for none. */
  readonly dockerApiAddress: string;
  /** host:port for the dashboard; empty for none. */
  readonly dashboardAddress: string;
  /** host:port for /metrics and /healthz. */
  readonly metricsAddress: string;
  /** This machine's name, for people. */
  readonly hostname: string;
  readonly logLevel: LogLevel;
  readonly snapshots: SnapshotSettings;
}

const OPTIONS = {
  'state-dir': { variable: 'SKEP_STATE_DIR', fallback: '/var/lib/skep', pattern: /./, expected: 'a directory' },
  socket: {
    variable: 'SKEP_MANAGER_SOCKET',
    fallback: '/run/skep/manager.sock',
    pattern: /^\//,
    expected: 'an absolute path',
  },
  'docker-api-socket': {
    variable: 'SKEP_DOCKER_API_SOCKET',
    fallback: '',
    pattern: /^(\/|$)/,
    expected: 'an absolute path',
  },
  'docker-api-address': {
    variable: 'SKEP_DOCKER_API_ADDRESS',
    fallback: '0.0.0.0:2376',
    pattern: /^(off|.+:\d{1,5})$/,
    expected: 'host:port, or off',
  },
  'dashboard-address': {
    variable: 'SKEP_DASHBOARD_ADDRESS',
    fallback: '0.0.0.0:2378',
    pattern: /^(off|.+:\d{1,5})$/,
    expected: 'host:port, or off',
  },
  'metrics-address': {
    variable: 'SKEP_METRICS_ADDRESS',
    fallback: '0.0.0.0:9323',
    pattern: /^.+:\d{1,5}$/,
    expected: 'host:port',
  },
  hostname: {
    variable: 'SKEP_HOSTNAME',
    fallback: hostname(),
    pattern: /^[A-Za-z0-9.-]+$/,
    expected: 'letters, digits, dots and hyphens',
  },
  'log-level': LOG_LEVEL_OPTION,
  'snapshot-entries': {
    variable: 'SKEP_SNAPSHOT_ENTRIES',
    fallback: String(SNAPSHOT_ENTRIES),
    pattern: /^[1-9]\d{2,6}$/,
    expected: 'a number of log entries, 100 to 9999999',
  },
  // What is not in a snapshot yet is in memory: LOG_BYTES_MAX counts on this bound.
  'snapshot-bytes': {
    variable: 'SKEP_SNAPSHOT_BYTES',
    fallback: String(SNAPSHOT_BYTES),
    pattern: /^([1-9]\d{5,7}|1\d{8})$/,
    expected: 'a number of bytes, 100000 to 199999999',
  },
  'keep-old-snapshots': {
    variable: 'SKEP_KEEP_OLD_SNAPSHOTS',
    fallback: String(KEEP_OLD_SNAPSHOTS),
    pattern: /^\d{1,2}$/,
    expected: 'a number from 0 to 99',
  },
} satisfies Readonly<Record<string, ProcessOption>>;

export const MANAGER_HELP = `Usage: skep-manager [options]

Run a manager. A new manager waits for "swarmctl init" or "swarmctl join" on its socket.

Options (each can also be set by its environment variable):
  --state-dir DIR          identity, certificates and log  (SKEP_STATE_DIR, default /var/lib/skep)
  --socket PATH            socket of the local API         (SKEP_MANAGER_SOCKET, default /run/skep/manager.sock)
  --docker-api-socket PATH socket of the Docker API        (SKEP_DOCKER_API_SOCKET, default beside --socket)
  --docker-api-address H:P Docker API over TLS, or off     (SKEP_DOCKER_API_ADDRESS, default 0.0.0.0:2376)
  --dashboard-address H:P  dashboard over TLS, or off      (SKEP_DASHBOARD_ADDRESS, default 0.0.0.0:2378)
  --metrics-address H:P    /metrics and /healthz           (SKEP_METRICS_ADDRESS, default 0.0.0.0:9323)
                           on 0.0.0.0, only for clients with a private address
  --hostname NAME          node name                       (SKEP_HOSTNAME, default the machine's hostname)
  --log-level LEVEL        debug, info, warn or error      (SKEP_LOG_LEVEL, default info)
  --snapshot-entries N     log entries between snapshots   (SKEP_SNAPSHOT_ENTRIES, default ${SNAPSHOT_ENTRIES})
  --snapshot-bytes N       log bytes between snapshots     (SKEP_SNAPSHOT_BYTES, default ${SNAPSHOT_BYTES})
  --keep-old-snapshots N   old snapshots to retain         (SKEP_KEEP_OLD_SNAPSHOTS, default ${KEEP_OLD_SNAPSHOTS})
  -h, --help               show this help and exit
`;

/** The socket that the environment names, for a process whose settings cannot be parsed. */
export function socketOfEnvironment(environment: Readonly<Record<string, string | undefined>>): string {
  return environment[OPTIONS.socket.variable] ?? OPTIONS.socket.fallback;
}

/**
 * Settings from arguments, else the environment, else defaults; 'help' when that was asked for. Throws SettingsError.
 */
export function parseSettings(
  argv: readonly string[],
  environment: Readonly<Record<string, string | undefined>>,
): ManagerSettings | 'help' {
  const values = readProcessOptions(OPTIONS, argv, environment);
  if (values === 'help') return 'help';
  return Object.freeze({
    stateDirectory: values['state-dir'],
    socketPath: values.socket,
    dockerApiSocketPath: values['docker-api-socket'] || join(dirname(values.socket), 'docker-api.sock'),
    dockerApiAddress: values['docker-api-address'] === 'off' ? '' : values['docker-api-address'],
    dashboardAddress: values['dashboard-address'] === 'off' ? '' : values['dashboard-address'],
    metricsAddress: values['metrics-address'],
    hostname: values.hostname,
    logLevel: values['log-level'] as LogLevel,
    snapshots: {
      snapshotEntries: Number(values['snapshot-entries']),
      snapshotBytes: Number(values['snapshot-bytes']),
      keepOldSnapshots: Number(values['keep-old-snapshots']),
    },
  });
}
