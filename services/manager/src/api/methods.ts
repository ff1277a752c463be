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
  UsageMethods,
  UserRole,
  UsersMethods,
  VolumeOperationsMethods,
  VolumePinsMethods,
} from '@skep/contracts';
import type { ObjectKind } from '@skep/store';

/** The services of the operator API, by their names in the contract. */
export interface OperatorServices {
  readonly Control: ControlMethods;
  readonly Logs: LogsMethods;
  readonly Images: ImagesMethods;
  readonly Engines: EnginesMethods;
  readonly DockerApi: DockerApiMethods;
  readonly Containers: ContainersMethods;
  readonly VolumePins: VolumePinsMethods;
  readonly VolumeOperations: VolumeOperationsMethods;
  readonly Backups: BackupsMethods;
  readonly Usage: UsageMethods;
  readonly ArchiveSettings: ArchiveSettingsMethods;
  readonly Users: UsersMethods;
  readonly Audit: AuditMethods;
  readonly Dashboard: DashboardMethods;
}

/** What the pipeline knows about a method. */
export interface OperatorMethod {
  /** A write whose connection to the leader is lost has an unknown outcome; a read can simply be repeated. */
  readonly effect: 'read' | 'write';
  /** `here`: on the manager that took the call. `leader`: other managers forward it. */
  readonly runs: 'here' | 'leader';
  readonly object: ObjectKind;
  /** The least role that may call it. `internal`: only a manager, for itself. */
  readonly role: UserRole | 'internal';
  /** Whether calls that are allowed go into the audit log. By default, writes do. */
  readonly isAudited?: boolean;
}

type MethodTable = { readonly [S in keyof OperatorServices]: Record<keyof OperatorServices[S], OperatorMethod> };

/** One row per method. A method of the contract without a row does not compile. */
export const OPERATOR_METHODS: MethodTable = {
  Control: {
    createService: { effect: 'write', runs: 'leader', object: 'service', role: 'operator' },
    getService: { effect: 'read', runs: 'here', object: 'service', role: 'viewer' },
    listServices: { effect: 'read', runs: 'here', object: 'service', role: 'viewer' },
    updateService: { effect: 'write', runs: 'leader', object: 'service', role: 'operator' },
    rollBackService: { effect: 'write', runs: 'leader', object: 'service', role: 'operator' },
    steerUpdate: { effect: 'write', runs: 'leader', object: 'service', role: 'operator' },
    removeService: { effect: 'write', runs: 'leader', object: 'service', role: 'operator' },
    runJob: { effect: 'write', runs: 'leader', object: 'service', role: 'operator' },
    getNode: { effect: 'read', runs: 'here', object: 'node', role: 'viewer' },
    listNodes: { effect: 'read', runs: 'here', object: 'node', role: 'viewer' },
    updateNode: { effect: 'write', runs: 'leader', object: 'node', role: 'admin' },
    promoteNode: { effect: 'write', runs: 'leader', object: 'node', role: 'admin' },
    demoteNode: { effect: 'write', runs: 'leader', object: 'node', role: 'admin' },
    removeNode: { effect: 'write', runs: 'leader', object: 'node', role: 'admin' },
    getTask: { effect: 'read', runs: 'here', object: 'task', role: 'viewer' },
    listTasks: { effect: 'read', runs: 'here', object: 'task', role: 'viewer' },
    explainTask: { effect: 'read', runs: 'here', object: 'task', role: 'viewer' },
    planChanges: { effect: 'read', runs: 'here', object: 'cluster', role: 'operator' },
    createNetwork: { effect: 'write', runs: 'leader', object: 'network', role: 'operator' },
    updateNetwork: { effect: 'write', runs: 'leader', object: 'network', role: 'operator' },
    removeNetwork: { effect: 'write', runs: 'leader', object: 'network', role: 'operator' },
    connectNetwork: { effect: 'write', runs: 'leader', object: 'network', role: 'operator' },
    disconnectNetwork: { effect: 'write', runs: 'leader', object: 'network', role: 'operator' },
    // Only the leader has sessions with the nodes.
    diagnoseNetwork: { effect: 'read', runs: 'leader', object: 'network', role: 'operator' },
    rotateNetworkKeys: { effect: 'write', runs: 'leader', object: 'network', role: 'admin' },
    getNetwork: { effect: 'read', runs: 'here', object: 'network', role: 'viewer' },
    listNetworks: { effect: 'read', runs: 'here', object: 'network', role: 'viewer' },
    createSecret: { effect: 'write', runs: 'leader', object: 'secret', role: 'operator' },
    getSecret: { effect: 'read', runs: 'here', object: 'secret', role: 'viewer' },
    listSecrets: { effect: 'read', runs: 'here', object: 'secret', role: 'viewer' },
    updateSecret: { effect: 'write', runs: 'leader', object: 'secret', role: 'operator' },
    removeSecret: { effect: 'write', runs: 'leader', object: 'secret', role: 'operator' },
    createConfig: { effect: 'write', runs: 'leader', object: 'config', role: 'operator' },
    getConfig: { effect: 'read', runs: 'here', object: 'config', role: 'viewer' },
    listConfigs: { effect: 'read', runs: 'here', object: 'config', role: 'viewer' },
    updateConfig: { effect: 'write', runs: 'leader', object: 'config', role: 'operator' },
    removeConfig: { effect: 'write', runs: 'leader', object: 'config', role: 'operator' },
    createVolume: { effect: 'write', runs: 'leader', object: 'volume', role: 'operator' },
    getVolume: { effect: 'read', runs: 'here', object: 'volume', role: 'viewer' },
    listVolumes: { effect: 'read', runs: 'here', object: 'volume', role: 'viewer' },
    updateVolume: { effect: 'write', runs: 'leader', object: 'volume', role: 'operator' },
    removeVolume: { effect: 'write', runs: 'leader', object: 'volume', role: 'operator' },
    getCluster: { effect: 'read', runs: 'here', object: 'cluster', role: 'viewer' },
    updateCluster: { effect: 'write', runs: 'leader', object: 'cluster', role: 'admin' },
    getJoinTokens: { effect: 'read', runs: 'here', object: 'cluster', role: 'admin', isAudited: true },
    rebalanceCluster: { effect: 'write', runs: 'leader', object: 'cluster', role: 'admin' },
    rotateJoinToken: { effect: 'write', runs: 'leader', object: 'cluster', role: 'admin' },
    updateAutolock: { effect: 'write', runs: 'leader', object: 'cluster', role: 'admin' },
    getUnlockKey: { effect: 'read', runs: 'here', object: 'cluster', role: 'admin', isAudited: true },
    confirmUnlockKey: { effect: 'write', runs: 'leader', object: 'cluster', role: 'admin' },
    rotateRoot: { effect: 'write', runs: 'leader', object: 'cluster', role: 'admin' },
    watch: { effect: 'read', runs: 'here', object: 'cluster', role: 'viewer' },
    getManagerStatus: { effect: 'read', runs: 'here', object: 'cluster', role: 'viewer' },
    backUpCluster: { effect: 'read', runs: 'here', object: 'cluster', role: 'admin', isAudited: true },
  },
  Logs: {
    subscribeLogs: { effect: 'read', runs: 'leader', object: 'task', role: 'viewer' },
  },
  Containers: {
    placeContainer: { effect: 'write', runs: 'leader', object: 'container', role: 'admin' },
    leaseContainer: { effect: 'write', runs: 'leader', object: 'container', role: 'admin' },
    settleContainer: { effect: 'write', runs: 'leader', object: 'container', role: 'admin' },
    abandonContainer: { effect: 'write', runs: 'leader', object: 'container', role: 'admin' },
    listContainers: { effect: 'read', runs: 'here', object: 'container', role: 'viewer' },
    pinVolume: { effect: 'write', runs: 'leader', object: 'pin', role: 'admin' },
    unpinVolumes: { effect: 'write', runs: 'leader', object: 'pin', role: 'admin' },
  },
  VolumePins: {
    listLocalVolumes: { effect: 'read', runs: 'here', object: 'pin', role: 'viewer' },
    releaseVolume: { effect: 'write', runs: 'leader', object: 'pin', role: 'operator' },
    adoptVolume: { effect: 'write', runs: 'leader', object: 'pin', role: 'operator' },
    removeVolumeCopy: { effect: 'write', runs: 'leader', object: 'pin', role: 'operator' },
  },
  VolumeOperations: {
    moveVolume: { effect: 'write', runs: 'leader', object: 'pin', role: 'operator' },
    // Only the leader knows how far a copy has come.
    watchVolumeOperation: { effect: 'read', runs: 'leader', object: 'pin', role: 'viewer' },
    cancelVolumeOperation: { effect: 'write', runs: 'leader', object: 'pin', role: 'operator' },
  },
  Backups: {
    updateBackupSettings: { effect: 'write', runs: 'leader', object: 'cluster', role: 'admin' },
    backUpVolume: { effect: 'write', runs: 'leader', object: 'pin', role: 'operator' },
    listVolumeBackups: { effect: 'read', runs: 'leader', object: 'pin', role: 'viewer' },
    restoreVolume: { effect: 'write', runs: 'leader', object: 'pin', role: 'operator' },
  },
  Engines: {
    // The handler needs an admin for an engine, checks a container, and records the target.
    dialNode: { effect: 'write', runs: 'here', object: 'node', role: 'operator', isAudited: false },
    requestTunnel: { effect: 'read', runs: 'leader', object: 'node', role: 'admin' },
  },
  DockerApi: {
    // Each request on the connection has the rule of its route.
    dialDockerApi: { effect: 'read', runs: 'here', object: 'cluster', role: 'viewer' },
  },
  Images: {
    resolveImage: { effect: 'read', runs: 'leader', object: 'node', role: 'operator' },
    setImageName: { effect: 'write', runs: 'leader', object: 'image', role: 'admin' },
    removeImageName: { effect: 'write', runs: 'leader', object: 'image', role: 'admin' },
    listImageNames: { effect: 'read', runs: 'here', object: 'image', role: 'viewer' },
  },
  Usage: {
    // Only the leader has the workers' samples. The handler leaves other stacks' tasks out before it sums.
    watchUsage: { effect: 'read', runs: 'leader', object: 'task', role: 'viewer' },
  },
  ArchiveSettings: {
    updateArchive: { effect: 'write', runs: 'leader', object: 'cluster', role: 'admin' },
    checkArchive: { effect: 'read', runs: 'here', object: 'cluster', role: 'viewer' },
  },
  Users: {
    createUser: { effect: 'write', runs: 'leader', object: 'user', role: 'admin' },
    listUsers: { effect: 'read', runs: 'here', object: 'user', role: 'admin' },
    updateUser: { effect: 'write', runs: 'leader', object: 'user', role: 'admin' },
    removeUser: { effect: 'write', runs: 'leader', object: 'user', role: 'admin' },
    getCaller: { effect: 'read', runs: 'here', object: 'user', role: 'viewer' },
  },
  Dashboard: {
    // The link names the manager that took the call.
    createLoginLink: { effect: 'read', runs: 'here', object: 'session', role: 'viewer', isAudited: true },
    replaceSession: { effect: 'write', runs: 'leader', object: 'session', role: 'internal' },
  },
  Audit: {
    listAuditRecords: { effect: 'read', runs: 'here', object: 'audit', role: 'admin' },
    appendAuditRecords: { effect: 'write', runs: 'leader', object: 'audit', role: 'internal' },
  },
};
