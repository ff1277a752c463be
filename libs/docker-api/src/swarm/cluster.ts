import type { Cluster, ClusterSpec, InitRequest, JoinRequest, NodeAvailability } from '@skep/contracts';
import { DEFAULT_NODE_DOWN_GRACE_MS, DEFAULT_HEARTBEAT_PERIOD_MS, DEFAULT_VXLAN_PORT } from '@skep/objects';
import { DockerError } from '../docker-error.ts';
import {
  type Decoder,
  defined,
  duration,
  flag,
  list,
  mapped,
  nanoseconds,
  omitBlank,
  omitEmpty,
  optional,
  type Parsed,
  Reading,
  readBody,
  refused,
  struct,
  text,
  textMap,
  texts,
  uint32,
  uint64,
  unsupported,
  word,
} from './go-json.ts';
import { formatMeta } from './meta.ts';
import { formatTlsInfo, type IssuerOf } from './tls-info.ts';

const MISSED_HEARTBEATS = DEFAULT_NODE_DOWN_GRACE_MS / DEFAULT_HEARTBEAT_PERIOD_MS;

/** Settings of the whole cluster in Docker, and of each manager process in Skep. */
export interface RaftSettings {
  readonly SnapshotInterval: number;
  readonly KeepOldSnapshots: number;
  readonly ElectionTick: number;
  readonly HeartbeatTick: number;
}

/** Docker's answer on a locked manager. */
export function swarmLocked(): DockerError {
  const remedy = 'Please use "docker swarm unlock" to unlock it.';
  return new DockerError(503, `Swarm is encrypted and needs to be unlocked before it can be used. ${remedy}`);
}

/** Without the join tokens, as /info shows it. */
export function formatCluster(cluster: Cluster, raft: RaftSettings, issuerOf?: IssuerOf): object {
  const { spec } = cluster;
  const log = spec.defaultLogDriver;
  return {
    ...formatMeta(cluster),
    Spec: {
      Name: spec.annotations.name,
      Labels: spec.annotations.labels,
      Orchestration: { TaskHistoryRetentionLimit: spec.taskHistoryLimit },
      Raft: raft,
      Dispatcher: { HeartbeatPeriod: nanoseconds(spec.heartbeatPeriodMs) },
      CAConfig: {
        NodeCertExpiry: nanoseconds(spec.nodeCertificateValidityMs),
        ForceRotate: cluster.rootCa.rotationCount,
      },
      TaskDefaults: { LogDriver: log && { Name: log.name, Options: omitEmpty(log.options) } },
      EncryptionConfig: { AutoLockManagers: cluster.autolock?.enabled === true },
    },
    TLSInfo: {
      ...formatTlsInfo((cluster.rootCa.rotation ?? cluster.rootCa).certificate, issuerOf),
      TrustRoot: cluster.rootCa.certificate,
    },
    RootRotationInProgress: cluster.rootCa.rotation !== undefined,
    DefaultAddrPool: spec.addressPools,
    SubnetSize: spec.subnetPrefixLength,
    DataPathPort: spec.vxlanPort,
  };
}

const CA_CONFIG = mapped(
  struct({
    NodeCertExpiry: duration,
    ExternalCAs: list(struct({})),
    SigningCACert: text,
    SigningCAKey: text,
    ForceRotate: uint64,
  }),
  ({ NodeCertExpiry, ForceRotate, ...external }) => {
    if (omitBlank(external) === undefined) return { NodeCertExpiry, ForceRotate };
    throw new DockerError(
      501,
      'Skep cannot use an external CA or a root that you supply. Run "docker swarm ca --rotate" without ' +
        '--ca-cert, --ca-key and --external-ca to have it generate one.',
    );
  },
);

const SWARM_SPEC = struct({
  Name: text,
  Labels: optional(textMap),
  Orchestration: struct({ TaskHistoryRetentionLimit: optional(uint32) }),
  Raft: struct({
    SnapshotInterval: uint64,
    KeepOldSnapshots: uint64,
    LogEntriesForSlowFollowers: refused('each manager chooses how much of its log to keep'),
    ElectionTick: uint32,
    HeartbeatTick: uint32,
  }),
  Dispatcher: struct({ HeartbeatPeriod: duration }),
  CAConfig: CA_CONFIG,
  TaskDefaults: optional(struct({ LogDriver: struct({ Name: text, Options: textMap }) })),
  EncryptionConfig: struct({ AutoLockManagers: optional(flag) }),
});

/** Applies the settings of a request to a cluster's spec. Those that it leaves out stay as they are. */
export type ClusterChange = (current: ClusterSpec) => ClusterSpec;

/** What a swarm spec asks for. */
export interface ClusterUpdate {
  readonly change: ClusterChange;
  /** Undefined leaves it as it is. */
  readonly autolock: boolean | undefined;
}

function clusterChange(raft: RaftSettings): Decoder<ClusterUpdate> {
  return mapped(SWARM_SPEC, (given) => {
    for (const [key, value] of Object.entries(raft) as [keyof RaftSettings, number][]) {
      if (given.Raft[key] === 0 || given.Raft[key] === value) continue;
      const reason = key.endsWith('Tick') ? 'it is fixed' : 'set it on each manager (see "skep-manager --help")';
      throw unsupported(`Changing Raft.${key}`, reason);
    }
    const change: ClusterChange = (current) => {
      const heartbeatPeriodMs = given.Dispatcher.HeartbeatPeriod || current.heartbeatPeriodMs;
      const log = given.TaskDefaults?.LogDriver;
      return defined({
        ...current,
        annotations: {
          name: given.Name || current.annotations.name,
          labels: given.Labels ?? current.annotations.labels,
        },
        taskHistoryLimit: given.Orchestration.TaskHistoryRetentionLimit ?? current.taskHistoryLimit,
        heartbeatPeriodMs,
        // Docker has no setting for it, so it grows when the period would not fit.
        nodeDownGraceMs:
          current.nodeDownGraceMs >= 2 * heartbeatPeriodMs
            ? current.nodeDownGraceMs
            : MISSED_HEARTBEATS * heartbeatPeriodMs,
        nodeCertificateValidityMs: given.CAConfig.NodeCertExpiry || current.nodeCertificateValidityMs,
        defaultLogDriver:
          log === undefined ? current.defaultLogDriver : omitBlank({ name: log.Name, options: log.Options }),
      });
    };
    return { change, autolock: given.EncryptionConfig.AutoLockManagers };
  });
}

/** The body of POST /swarm/update. */
export function parseClusterUpdate(body: unknown, raft: RaftSettings): Parsed<ClusterUpdate> {
  const reading = new Reading();
  return { value: readBody(clusterChange(raft), body, reading), warnings: reading.warnings };
}

/** Whether the body of POST /swarm/update asks for a new root: it has set ForceRotate to another number. */
export function asksForRotation(body: unknown, { rootCa }: Cluster): boolean {
  const { ForceRotate } = readBody(SWARM_SPEC, body, new Reading()).CAConfig;
  return ForceRotate !== 0 && ForceRotate !== rootCa.rotationCount;
}

/** What POST /swarm/init asks for. */
export interface SwarmInit {
  readonly request: InitRequest;
  readonly forceNewCluster: boolean;
  readonly autolock: boolean;
  readonly availability: NodeAvailability;
  readonly change: ClusterChange;
}

const MEMBER_FIELDS = {
  ListenAddr: text,
  AdvertiseAddr: text,
  DataPathAddr: text,
  Availability: word('active', 'pause', 'drain'),
};

export function parseSwarmInit(body: unknown, raft: RaftSettings): Parsed<SwarmInit> {
  const reading = new Reading();
  const decoder = struct({
    ...MEMBER_FIELDS,
    DataPathPort: uint32,
    DefaultAddrPool: texts,
    SubnetSize: uint32,
    ForceNewCluster: flag,
    AutoLockManagers: flag,
    Spec: clusterChange(raft),
  });
  const given = readBody(decoder, body, reading);
  if (given.DataPathPort !== 0 && given.DataPathPort !== DEFAULT_VXLAN_PORT) {
    throw unsupported('DataPathPort', `the data path uses UDP port ${DEFAULT_VXLAN_PORT}`);
  }
  // The CLI sends its default size of 24 with every request.
  const hasSize = given.DefaultAddrPool.length > 0 || given.SubnetSize !== 24;
  const pools = { addressPools: given.DefaultAddrPool, subnetPrefixLength: hasSize ? given.SubnetSize : 0 };
  const value = {
    request: { ...addressesOf(given), ...pools },
    forceNewCluster: given.ForceNewCluster,
    availability: given.Availability ?? 'active',
    autolock: given.AutoLockManagers || given.Spec.autolock === true,
    change: given.Spec.change,
  };
  return { value, warnings: reading.warnings };
}

/** The body of POST /swarm/join. */
export function parseSwarmJoin(body: unknown): Parsed<JoinRequest> {
  const reading = new Reading();
  const given = readBody(struct({ ...MEMBER_FIELDS, RemoteAddrs: texts, JoinToken: text }), body, reading);
  if (given.RemoteAddrs.length === 0) throw new DockerError(400, 'at least 1 RemoteAddr is required to join');
  if ((given.Availability ?? 'active') !== 'active') {
    throw unsupported('Availability', 'join first, then run "docker node update --availability" on a manager');
  }
  const value = { ...addressesOf(given), managerAddresses: given.RemoteAddrs, token: given.JoinToken };
  return { value, warnings: reading.warnings };
}

/** The key in the body of POST /swarm/unlock. */
export function parseSwarmUnlock(body: unknown): string {
  return readBody(struct({ UnlockKey: text }), body, new Reading()).UnlockKey;
}

function addressesOf(
  given: Readonly<Record<'ListenAddr' | 'AdvertiseAddr' | 'DataPathAddr', string>>,
): Pick<InitRequest, 'listenAddress' | 'advertiseAddress'> {
  if (given.DataPathAddr !== '' && given.DataPathAddr !== given.AdvertiseAddr.replace(/:\d+$/, '')) {
    throw unsupported('DataPathAddr', 'the data path uses the advertised address');
  }
  return { listenAddress: given.ListenAddr, advertiseAddress: given.AdvertiseAddr };
}
