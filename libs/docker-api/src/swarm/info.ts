import type { Cluster, Node } from '@skep/contracts';
import { formatCluster, type RaftSettings } from './cluster.ts';
import { defined } from './go-json.ts';

/** An engine's reply to GET /info. */
export type EngineInfo = Readonly<Record<string, unknown>>;

const SUMMED = [
  'Containers',
  'ContainersRunning',
  'ContainersPaused',
  'ContainersStopped',
  'Images',
  'NCPU',
  'MemTotal',
];

/** The cluster as one host: the sums of all engines, and the first one's word for everything else. */
export function sumEngineInfo(engines: readonly { readonly name: string; readonly info: EngineInfo }[]): EngineInfo & {
  readonly Warnings: readonly string[];
} {
  const sums = SUMMED.map((key): [string, number] => [
    key,
    engines.reduce((sum, { info }) => sum + Number(info[key] ?? 0), 0),
  ]);
  const findings = engines.flatMap(({ name, info }) =>
    (Array.isArray(info['Warnings']) ? info['Warnings'] : []).map((warning) => ({ name, warning: String(warning) })),
  );
  const warnings = [...Map.groupBy(findings, ({ warning }) => warning)].map(([warning, nodes]) =>
    nodes.length === engines.length ? warning : `${warning} (${nodes.map(({ name }) => name).join(', ')})`,
  );
  return { ...engines[0]?.info, ...Object.fromEntries(sums), Warnings: warnings };
}

/** The Swarm section of an active manager. `error` is empty unless the cluster has no leader. */
export function formatManagerInfo(state: {
  readonly nodeId: string;
  readonly nodes: readonly Node[];
  readonly cluster: Cluster;
  readonly raft: RaftSettings;
  readonly error: string;
}): object {
  const { nodeId, nodes } = state;
  const managers = nodes.flatMap(({ id, manager }) => (manager ? [{ NodeID: id, Addr: manager.address }] : []));
  return {
    NodeID: nodeId,
    NodeAddr: managers.find(({ NodeID }) => NodeID === nodeId)?.Addr.replace(/:\d+$/, '') ?? '',
    LocalNodeState: 'active',
    ControlAvailable: true,
    Error: state.error,
    RemoteManagers: managers,
    Nodes: nodes.length,
    Managers: managers.length,
    Cluster: formatCluster(state.cluster, state.raft),
  };
}

/** The Swarm section outside a cluster, on a worker, or on a manager that is not active. */
export function formatIdleInfo(
  status: {
    readonly nodeId: string;
    readonly role?: string;
    readonly managerAddress?: string;
    readonly locked?: boolean;
  },
  refusal: string,
): object {
  const { nodeId, role, managerAddress, locked } = status;
  const state = role === 'worker' ? 'active' : refusal !== '' ? 'error' : 'pending';
  return defined({
    NodeID: nodeId,
    NodeAddr: '',
    LocalNodeState: nodeId === '' ? 'inactive' : locked === true ? 'locked' : state,
    ControlAvailable: false,
    Error: role === 'manager' ? refusal : '',
    RemoteManagers: managerAddress === undefined ? null : [{ NodeID: '', Addr: managerAddress }],
  });
}
