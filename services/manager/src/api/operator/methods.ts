import type {
  ArchiveSettingsMethods,
  AuditMethods,
  BackupsMethods,
  ContainersMethods,
  ControlMethods,
  DashboardMethods,
  DockerApiMethods,
  EnginesMethods,
  ImagesMethods,
  LogsMethods,
  NotificationsMethods,
  ProblemsMethods,
  ProxyMethods,
  Rpc,
  RpcShape,
  ServiceSpec,
  StackBackupsMethods,
  StacksMethods,
  SeriesMethods,
  TrafficMethods,
  UpgradesMethods,
  UsageMethods,
  UserRole,
  UsersMethods,
  VolumeOperationsMethods,
  VolumePinsMethods,
} from '@skep/contracts';
import type { ObjectKind } from '@skep/store';
import type { Quota } from './pipeline/call-quotas.ts';
import {
  connection,
  inChange,
  inAnswer,
  inHandler,
  namedObject,
  namedStack,
  type Scope,
  selection,
} from './pipeline/scopes.ts';
import * as filters from './pipeline/response-filters.ts';
import { type Filter, messages, nothingHidden } from './pipeline/response-filters.ts';

/** The services of the operator API, by their names in the contract. */
export interface OperatorServices {
  readonly Control: ControlMethods;
  readonly Stacks: StacksMethods;
  readonly Logs: LogsMethods;
  readonly Images: ImagesMethods;
  readonly Engines: EnginesMethods;
  readonly DockerApi: DockerApiMethods;
  readonly Containers: ContainersMethods;
  readonly VolumePins: VolumePinsMethods;
  readonly VolumeOperations: VolumeOperationsMethods;
  readonly Backups: BackupsMethods;
  readonly StackBackups: StackBackupsMethods;
  readonly Upgrades: UpgradesMethods;
  readonly Proxy: ProxyMethods;
  readonly Problems: ProblemsMethods;
  readonly Notifications: NotificationsMethods;
  readonly Series: SeriesMethods;
  readonly Traffic: TrafficMethods;
  readonly Usage: UsageMethods;
  readonly ArchiveSettings: ArchiveSettingsMethods;
  readonly Users: UsersMethods;
  readonly Audit: AuditMethods;
  readonly Dashboard: DashboardMethods;
}

/** The one declaration of a method: where it runs, who may call it on what, what they see, and what is recorded. */
export interface OperatorMethod<Request = never, Response = unknown> {
  /** A write whose connection to the leader is lost has an unknown outcome; a read can simply be repeated. */
  readonly effect: 'read' | 'write';
  /** `here`: on the manager that took the call. `leader`: other managers forward it. */
  readonly runs: 'here' | 'leader';
  readonly object: ObjectKind;
  /** The least role that may call it. `internal`: only a manager, for itself. */
  readonly role: UserRole | 'internal';
  /** Checks the objects that the request names. Every change to the store is checked as well. */
  readonly scope: Scope<Request>;
  /** Removes from each answer what a caller who is not an admin may not see. */
  readonly filter: Filter<Response>;
  /** Whether calls that are allowed go into the audit log. Denials always do. */
  readonly isAudited: boolean;
  /** The specs in the request, whose volumes are looked up on the engines before a change is checked. */
  readonly specsOf?: (request: Request) => readonly ServiceSpec[];
  /** The scarce resource that a call holds, of which admins keep a share. */
  readonly quota?: Quota;
  /** How long a manager waits for the leader's answer, if that can take longer than a request's usual limit. */
  readonly forwardDeadlineMs?: number;
}

type RowOf<Method> =
  Method extends Rpc<RpcShape, infer Request, infer Response> ? OperatorMethod<Request, Response> : never;

type MethodTable = {
  readonly [S in keyof OperatorServices]: { readonly [M in keyof OperatorServices[S]]: RowOf<OperatorServices[S][M]> };
};

const READ = { effect: 'read', runs: 'here', isAudited: false } as const;
/** For what only the leader knows: its sessions with the nodes, their samples, and the progress of a copy. */
const LEADER_READ = { ...READ, runs: 'leader' } as const;
const WRITE = { effect: 'write', runs: 'leader', isAudited: true } as const;
/** Admins have no stacks, and see everything. */
const ADMIN = { role: 'admin', scope: inHandler, filter: nothingHidden } as const;
const INTERNAL = { ...ADMIN, role: 'internal' } as const;
const VIEW = { ...READ, role: 'viewer', scope: inAnswer } as const;
/** The answer to a write has the object that the caller was allowed to change, and perhaps warnings. */
const CREATE = { ...WRITE, role: 'operator', scope: inChange, filter: messages } as const;
const CHANGE = { ...CREATE, scope: namedObject } as const;
const CHANGE_STACK = { ...CREATE, object: 'revision', scope: namedStack } as const;
/** What the engines have is not in the store, so these handlers apply the caller's rights themselves. */
const CHANGE_VOLUME = { ...CREATE, object: 'pin', scope: inHandler } as const;
/** For methods that ask registries. The deadline is long because a silent registry takes 10 s for each tag. */
const ASK_REGISTRIES = { quota: 'node-requests', forwardDeadlineMs: 10 * 60_000 } as const;

/** One row per method. A method of the contract without a complete row does not compile. */
export const OPERATOR_METHODS: MethodTable = {
  Control: {
    createService: { ...CREATE, object: 'service', specsOf: ({ spec }) => [spec] },
    getService: { ...VIEW, object: 'service', filter: filters.serviceWithFailure },
    listServices: { ...VIEW, object: 'service', filter: filters.serviceList },
    updateService: { ...CHANGE, object: 'service', specsOf: ({ spec }) => [spec] },
    rollBackService: { ...CHANGE, object: 'service' },
    steerUpdate: { ...CHANGE, object: 'service' },
    removeService: { ...CHANGE, object: 'service' },
    judgeServices: { ...VIEW, ...LEADER_READ, object: 'service', filter: filters.stateList },
    runOneOff: { ...CHANGE, object: 'service' },
    runJob: { ...CHANGE, object: 'service' },
    getNode: { ...VIEW, object: 'node', filter: filters.one('node') },
    listNodes: { ...VIEW, object: 'node', filter: filters.list('node') },
    updateNode: { ...WRITE, ...ADMIN, object: 'node' },
    evacuateNode: { ...WRITE, ...ADMIN, object: 'node' },
    promoteNode: { ...WRITE, ...ADMIN, object: 'node' },
    demoteNode: { ...WRITE, ...ADMIN, object: 'node' },
    removeNode: { ...WRITE, ...ADMIN, object: 'node' },
    getTask: { ...VIEW, object: 'task', filter: filters.one('task') },
    listTasks: { ...VIEW, object: 'task', scope: selection, filter: filters.list('task') },
    explainTask: { ...VIEW, object: 'task', filter: filters.explanation },
    planChanges: {
      ...READ,
      object: 'cluster',
      role: 'operator',
      scope: inChange,
      filter: filters.plan,
      specsOf: ({ changes }) => changes.flatMap((change) => (change.kind === 'service' ? [change.spec] : [])),
    },
    createNetwork: { ...CREATE, object: 'network' },
    updateNetwork: { ...CHANGE, object: 'network' },
    removeNetwork: { ...CHANGE, object: 'network' },
    connectNetwork: { ...CHANGE, object: 'network', scope: connection },
    disconnectNetwork: { ...CHANGE, object: 'network', scope: connection },
    diagnoseNetwork: {
      ...LEADER_READ,
      object: 'network',
      role: 'operator',
      scope: inAnswer,
      filter: messages,
      quota: 'node-requests',
    },
    rotateNetworkKeys: { ...WRITE, ...ADMIN, object: 'network' },
    getNetwork: { ...VIEW, object: 'network', filter: filters.networkWithUse },
    listNetworks: { ...VIEW, object: 'network', filter: filters.list('network') },
    createSecret: { ...CREATE, object: 'secret' },
    getSecret: { ...VIEW, object: 'secret', filter: filters.one('secret') },
    listSecrets: { ...VIEW, object: 'secret', filter: filters.list('secret') },
    updateSecret: { ...CHANGE, object: 'secret' },
    removeSecret: { ...CHANGE, object: 'secret' },
    createConfig: { ...CREATE, object: 'config' },
    getConfig: { ...VIEW, object: 'config', filter: filters.one('config') },
    listConfigs: { ...VIEW, object: 'config', filter: filters.list('config') },
    updateConfig: { ...CHANGE, object: 'config' },
    removeConfig: { ...CHANGE, object: 'config' },
    createVolume: { ...CREATE, object: 'volume' },
    getVolume: { ...VIEW, object: 'volume', filter: filters.one('volume') },
    listVolumes: { ...VIEW, object: 'volume', filter: filters.list('volume') },
    updateVolume: { ...CHANGE, object: 'volume' },
    removeVolume: { ...CHANGE, object: 'volume' },
    getCluster: { ...VIEW, object: 'cluster', filter: filters.one('cluster') },
    updateCluster: { ...WRITE, ...ADMIN, object: 'cluster' },
    getJoinTokens: { ...READ, ...ADMIN, object: 'cluster', isAudited: true },
    rebalanceCluster: { ...WRITE, ...ADMIN, object: 'cluster' },
    rotateJoinToken: { ...WRITE, ...ADMIN, object: 'cluster' },
    updateAutolock: { ...WRITE, ...ADMIN, object: 'cluster' },
    getUnlockKey: { ...READ, ...ADMIN, object: 'cluster', isAudited: true },
    confirmUnlockKey: { ...WRITE, ...ADMIN, object: 'cluster' },
    rotateRoot: { ...WRITE, ...ADMIN, object: 'cluster' },
    watch: { ...VIEW, object: 'cluster', filter: filters.events },
    getManagerStatus: { ...VIEW, object: 'cluster', filter: nothingHidden },
    backUpCluster: { ...READ, ...ADMIN, object: 'cluster', isAudited: true },
  },
  Stacks: {
    // The changes of a deploy have their own records.
    beginDeploy: { ...CHANGE_STACK, isAudited: false },
    advanceDeploy: { ...CHANGE_STACK, isAudited: false },
    submitDeploy: { ...CHANGE_STACK, isAudited: false },
    getOperation: { ...CHANGE_STACK, ...LEADER_READ },
    cancelOperation: CHANGE_STACK,
    spreadFiles: { ...CHANGE_STACK, ...READ, filter: nothingHidden, quota: 'node-requests' },
    prepareImage: { ...CHANGE_STACK, ...READ, filter: nothingHidden },
    rollBackStack: CHANGE_STACK,
    setMaintenance: { ...CHANGE_STACK, object: 'maintenance' },
    getMaintenance: { ...VIEW, ...LEADER_READ, object: 'maintenance', scope: namedStack, filter: messages },
    listRevisions: { ...VIEW, object: 'revision', scope: namedStack, filter: filters.revisionList },
    getRevisionChanges: { ...VIEW, object: 'revision', scope: namedStack, filter: messages },
    getRevisionFile: { ...READ, object: 'revision', role: 'operator', scope: namedStack, filter: nothingHidden },
  },
  Logs: {
    subscribeLogs: {
      ...LEADER_READ,
      object: 'task',
      role: 'viewer',
      scope: selection,
      filter: filters.logLines,
      quota: 'log-streams',
    },
  },
  Containers: {
    placeContainer: { ...WRITE, ...ADMIN, object: 'container' },
    leaseContainer: { ...WRITE, ...ADMIN, object: 'container' },
    settleContainer: { ...WRITE, ...ADMIN, object: 'container' },
    abandonContainer: { ...WRITE, ...ADMIN, object: 'container' },
    listContainers: { ...VIEW, object: 'container', filter: filters.containersAndPins },
    pinVolume: { ...WRITE, ...ADMIN, object: 'pin' },
    unpinVolumes: { ...WRITE, ...ADMIN, object: 'pin' },
  },
  VolumePins: {
    listLocalVolumes: { ...VIEW, object: 'pin', scope: inHandler, filter: messages },
    releaseVolume: CHANGE_VOLUME,
    inspectHostPaths: { ...READ, ...ADMIN, object: 'node' },
    adoptVolume: CHANGE_VOLUME,
    removeVolumeCopy: CHANGE_VOLUME,
    removeLocalVolume: CHANGE_VOLUME,
  },
  VolumeOperations: {
    moveVolume: CHANGE_VOLUME,
    watchVolumeOperation: { ...VIEW, ...LEADER_READ, object: 'pin', scope: inHandler, filter: filters.operation },
    cancelVolumeOperation: CHANGE_VOLUME,
  },
  Backups: {
    updateBackupSettings: { ...WRITE, ...ADMIN, object: 'cluster' },
    backUpArtifacts: { ...WRITE, ...ADMIN, object: 'cluster' },
    backUpVolume: CHANGE_VOLUME,
    listVolumeBackups: { ...VIEW, ...LEADER_READ, object: 'pin', scope: inHandler, filter: filters.backupList },
    restoreVolume: CHANGE_VOLUME,
    undoVolumeRestore: CHANGE_VOLUME,
    verifyVolume: CHANGE_VOLUME,
    // It shows a volume's data, so it takes the rights of a restore.
    fetchBackupFiles: { ...CHANGE_VOLUME, effect: 'read', filter: nothingHidden },
  },
  StackBackups: {
    backUpStack: { ...CHANGE_STACK, object: 'pin' },
    listStackBackups: { ...VIEW, ...LEADER_READ, object: 'pin', scope: inHandler, filter: filters.backupList },
    verifyStack: { ...CHANGE_STACK, object: 'pin' },
    restoreStack: { ...CHANGE_STACK, object: 'pin' },
  },
  Upgrades: {
    listImageUpdates: { ...VIEW, object: 'service', scope: inHandler, filter: messages },
    checkImageUpdates: { ...CREATE, ...LEADER_READ, ...ASK_REGISTRIES, object: 'service', scope: inHandler },
    upgradeStack: { ...CHANGE_STACK, ...ASK_REGISTRIES, object: 'upgrade' },
    getUpgrade: { ...CHANGE_STACK, ...READ, object: 'upgrade' },
  },
  Proxy: {
    updateProxy: { ...WRITE, ...ADMIN, object: 'cluster' },
    getProxy: { ...VIEW, object: 'cluster', filter: messages },
    listRoutes: { ...VIEW, object: 'service', filter: filters.routeList },
    retryCertificate: { ...WRITE, ...ADMIN, object: 'certificate' },
  },
  Problems: {
    listProblems: { ...VIEW, object: 'cluster', filter: filters.problemList },
  },
  Notifications: {
    addReceiver: { ...WRITE, ...ADMIN, object: 'receiver' },
    listReceivers: { ...READ, ...ADMIN, object: 'receiver' },
    removeReceiver: { ...WRITE, ...ADMIN, object: 'receiver' },
    testReceiver: { ...WRITE, ...ADMIN, object: 'receiver' },
  },
  Engines: {
    // The target comes in the stream. The handler needs an admin for an engine, checks a container, and records it.
    dialNode: { ...CREATE, runs: 'here', object: 'node', scope: inHandler, filter: nothingHidden, isAudited: false },
    importSwarmSecret: { ...WRITE, ...ADMIN, object: 'secret' },
    requestTunnel: { ...LEADER_READ, ...ADMIN, object: 'node' },
  },
  DockerApi: {
    // Each request on the connection is an operation of its own.
    dialDockerApi: { ...VIEW, object: 'cluster', scope: inHandler, filter: nothingHidden },
  },
  // All stacks share the images.
  Images: {
    resolveImage: {
      ...LEADER_READ,
      object: 'node',
      role: 'operator',
      scope: inAnswer,
      filter: nothingHidden,
      quota: 'node-requests',
    },
    setImageName: { ...WRITE, ...ADMIN, object: 'image' },
    removeImageName: { ...WRITE, ...ADMIN, object: 'image' },
    listImageNames: { ...VIEW, object: 'image', filter: filters.imageNames },
  },
  Series: {
    // The handler leaves out other stacks, because only the archive knows the stack of a removed service.
    getSeries: { ...VIEW, object: 'service', filter: nothingHidden },
  },
  Traffic: {
    // The handlers leave other stacks' routes out.
    watchTraffic: { ...VIEW, ...LEADER_READ, object: 'service', scope: selection, filter: nothingHidden },
    listFailedRequests: { ...VIEW, ...LEADER_READ, object: 'service', scope: selection, filter: nothingHidden },
  },
  Usage: {
    // The handler leaves other stacks' tasks out before it sums.
    watchUsage: { ...VIEW, ...LEADER_READ, object: 'task', scope: selection, filter: nothingHidden },
  },
  ArchiveSettings: {
    updateArchive: { ...WRITE, ...ADMIN, object: 'cluster' },
    checkArchive: { ...VIEW, object: 'cluster', filter: messages },
  },
  Users: {
    createUser: { ...WRITE, ...ADMIN, object: 'user' },
    listUsers: { ...READ, ...ADMIN, object: 'user' },
    updateUser: { ...WRITE, ...ADMIN, object: 'user' },
    removeUser: { ...WRITE, ...ADMIN, object: 'user' },
    getCaller: { ...VIEW, object: 'user', filter: nothingHidden },
  },
  Dashboard: {
    // The link names the manager that took the call.
    createLoginLink: { ...VIEW, object: 'session', filter: nothingHidden, isAudited: true },
    replaceSession: { ...WRITE, ...INTERNAL, object: 'session' },
  },
  Audit: {
    listAuditRecords: { ...READ, ...ADMIN, object: 'audit' },
    appendAuditRecords: { ...WRITE, ...INTERNAL, object: 'audit' },
  },
};
