// Generated from proto/ by `npm run contracts`. Do not edit.

/** Metadata of every stored object. */
export interface Meta {
  /**
   * The log index of the transaction that last changed the object. A write names the index that it read, and fails with
   * a conflict if the object has changed since.
   */
  readonly versionIndex: number;
  readonly createdAtMs: number;
  readonly updatedAtMs: number;
}

/** The user's name and labels for an object. */
export interface Annotations {
  /** Unique among objects of its kind, case-insensitively. */
  readonly name: string;
  readonly labels: Readonly<Record<string, string>>;
}

/** A task's lifecycle. The observed state only increases. The numbers leave gaps, and are never reused. */
export type TaskState =
  /** Created by an orchestrator; waits for addresses. */
  | 'new'
  /** Has its addresses; waits for a node. */
  | 'pending'
  /** Assigned to a node that has not accepted it yet. */
  | 'assigned'
  /** The worker has accepted it. */
  | 'accepted'
  /** Pulling the image, creating the container. */
  | 'preparing'
  /** The container exists, and waits to be started. */
  | 'ready'
  /** Started, not yet healthy. */
  | 'starting'
  /** Running, and healthy if it has a health check. */
  | 'running'
  /** Exited with code 0. */
  | 'complete'
  /** Stopped at the managers' request. */
  | 'shutdown'
  /** Failed after it was started. */
  | 'failed'
  /** Could not be started on its node. */
  | 'rejected'
  /** A desired state only: stop the task and delete it. */
  | 'remove'
  /** Its node has been down for too long, so its state is unknown. */
  | 'orphaned';

/** The status of a task's container. */
export interface ContainerStatus {
  readonly containerId: string;
  /** The process ID on its node. 0 if it is not running. */
  readonly pid: number;
  /** Meaningful once the container has ended. */
  readonly exitCode?: number;
  readonly hasAnonymousVolumes?: boolean;
}

/** One reason why nodes were rejected. */
export interface PlacementReason {
  /**
   * A stable code: not-ready, constraint, platform, plugin, volume, files, api-socket, cpu, memory, pids, generic,
   * host-port, max-replicas, network, cluster-volume, local-volume, evacuation, former-run, project or runtime.
   * node-gone means that the task's node is not in the cluster.
   */
  readonly code: string;
  /** The number of nodes rejected. Each node counts only for its first reason. */
  readonly nodeCount: number;
  /** A human-readable explanation. */
  readonly text: string;
  /** Some of those nodes, at most 5. */
  readonly nodeIds: readonly string[];
}

/** Why a task has no node. */
export interface PlacementExplanation {
  /** One sentence. */
  readonly summary: string;
  /** The number of nodes evaluated. */
  readonly nodeCount: number;
  /** Most common first. */
  readonly reasons: readonly PlacementReason[];
}

export interface TaskStatus {
  readonly state: TaskState;
  /** When the state was reached, by the clock of whoever observed it. */
  readonly timestampMs: number;
  /** When the leader recorded it, by the leader's clock. */
  readonly appliedAtMs?: number;
  /** A human-readable status: "started", "pulling image". */
  readonly message: string;
  /** A pull error, a non-zero exit or the scheduler's explanation. Empty if nothing is wrong. */
  readonly error: string;
  readonly container?: ContainerStatus;
  /** The host-mode ports as bound on the node. Unset if there are none. */
  readonly hostPorts?: HostPorts;
  /** When the task started running, by the leader's clock. Unset if the leader never saw it run. */
  readonly runningSinceMs?: number;
  /** Why the task has no node. Set only while it is pending. */
  readonly explanation?: PlacementExplanation;
  /**
   * During an image pull, the sum of downloaded and unpacked bytes, reported at most every 30 s. Unset before the first
   * byte and after the pull. During a `transfer`, its `done_bytes`.
   */
  readonly pulledBytes?: number;
  /** A part of the spec that is not in effect on the node, although the task runs, or a doubt about its completion. */
  readonly warning?: string;
  /** The pull of the image that is to replace this task's. Set on at most one task of the service on each node. */
  readonly prepull?: PrepullStatus;
  /**
   * Whether the task failed or was rejected because of its node: the machine or its engine restarted, the container
   * was stopped outside Skep, or the node could not prepare it. Such an end does not count towards `max_attempts`.
   */
  readonly causedByNode?: boolean;
  /** Unset if the task has never had a route, or its node does not probe ports. */
  readonly routePorts?: RoutePorts;
  /**
   * The copy of the task's image from another node, reported at its start, at its end, and at most every 2 s in
   * between. A finished one stays. Unset for a pull, and for a copy of the whole image.
   */
  readonly transfer?: ImageTransfer;
  /**
   * On an ended task that had been told to stop, or was stranded: when it ceased to count as serving, by the leader's
   * clock. A node that was away reports the end much later.
   */
  readonly servedUntilMs?: number;
  /** Unset until the task runs, and if no field applies to it. */
  readonly observations?: TaskObservations;
  /** Set if it is the first task on a new volume, and is starting or has failed, without having passed a health check. */
  readonly firstStart?: FirstStart;
  /** Unset if none of its processes has been killed for lack of memory. */
  readonly memoryKills?: MemoryKills;
}

/** The kernel's kills in a task's container for lack of memory, of its main process or any other. */
export interface MemoryKills {
  /** As the engine reports them while the worker runs. Beyond the third, the count is reported at most every 10 s. */
  readonly count: number;
  /** When the leader learned of the latest three, the oldest first. Set by the leader. */
  readonly timesMs: readonly number[];
}

export interface FirstStart {
  readonly volume: string;
  readonly hasHealthCheck: boolean;
}

/** What a worker has seen a task do, where the spec cannot tell. What it has seen once stays. */
export interface TaskObservations {
  /** For a stack's task: the writable bind sources without a pin that are on the node's own disk. */
  readonly dataPaths: readonly string[];
}

/** Which ports of its service's routes a task has opened, as seen from outside its container. */
export interface RoutePorts {
  readonly open: readonly number[];
  readonly closed: readonly number[];
  /** While a port is closed: where the task does listen, such as "127.0.0.1:8000". */
  readonly listeners: readonly string[];
  /** Those of `closed` that have been open. Set by the leader. */
  readonly lost: readonly number[];
  /** When `open` last changed, by the leader's clock. Set by the leader. */
  readonly changedAtMs?: number;
  /**
   * A port has opened, and a proxy on a node that is not down has yet to confirm that it knows. Updates wait for that.
   * Set by the leader.
   */
  readonly awaitsProxies?: boolean;
}

/**
 * How far the copy of an image into a node's engine has come. Layers count as the source stores them, before any
 * compression for the transfer.
 */
export interface ImageTransfer {
  /** The part of `total_bytes` that has arrived. Once the two are equal, the engine unpacks the layers. */
  readonly doneBytes: number;
  /** The layers that the node lacked. It may be an estimate until the end. */
  readonly totalBytes: number;
  /** The layers that the node had already. */
  readonly presentBytes: number;
}

/** A node's report on a PrepullOrder. */
export interface PrepullStatus {
  /** The order's `ordered_at_ms`. */
  readonly orderedAtMs: number;
  /** Whether the attempt has ended, with or without an error. */
  readonly done: boolean;
  /** The sum of downloaded and unpacked bytes, reported at most every 30 s. During a `transfer`, its `done_bytes`. */
  readonly pulledBytes: number;
  /** Why the image could not be pulled. Until `done`, the node tries again. Empty if nothing is wrong. */
  readonly error: string;
  /** Bytes that the node's other pulls received while this one waited for them. Unset if it has not waited. */
  readonly aheadBytes?: number;
  /** See TaskStatus. */
  readonly transfer?: ImageTransfer;
}

/** Includes the published ports that the engine chose. */
export interface HostPorts {
  readonly ports: readonly PortConfig[];
}

export type NodeRole =
  | 'worker'
  | 'manager';

export type NodeAvailability =
  /** Accepts new tasks. */
  | 'active'
  /** Keeps its tasks, but gets no new ones. */
  | 'pause'
  /** Its tasks move elsewhere. */
  | 'drain';

export type NodeState =
  /** Not heard from since the current leader took over, but not yet down. */
  | 'unknown'
  /** No heartbeat for longer than the grace period. Its tasks are replaced. */
  | 'down'
  /** Has a session. */
  | 'ready'
  /** Its stream closed, and it has the grace period to reconnect. */
  | 'disconnected';

export interface NodeStatus {
  readonly state: NodeState;
  /** Why it is in this state, or why its engine is unusable. Empty if nothing is wrong. */
  readonly message: string;
  /** The node's address on the cluster network, as its worker advertises it. Empty before its first session. */
  readonly address: string;
  /** Since when the node has been in this state. */
  readonly sinceAtMs: number;
  /**
   * The IPv6 address of the interface that has `address`. If unset, the node's published ports are reachable only over
   * IPv4.
   */
  readonly ipv6Address?: string;
  /**
   * Set during the first minute of a node that is down only because it fell silent. Its tasks stay in load balancing if
   * their service has no others. It is also set from 10 s after a planned stop of the worker, until the node has been
   * down for a minute.
   */
  readonly mayBeStalled?: boolean;
  /** How long after `since_at_ms` its tasks are replaced at the earliest. Set if most nodes went down together with it. */
  readonly evictionDelayMs?: number;
  /** The node's proxy has not confirmed the current routes for 10 s. */
  readonly proxyBehind?: boolean;
  /** Why the leader last turned the node away. Unset once it has registered. */
  readonly refusal?: NodeRefusal;
}

export interface NodeRefusal {
  /** The cause and the remedy. */
  readonly reason: string;
  /** The command to run next. */
  readonly command: string;
}

export interface Platform {
  /** As the engine names it: linux. */
  readonly os: string;
  /** Docker's name for it: amd64, arm64. */
  readonly architecture: string;
}

/** A node resource other than CPU and memory that tasks consume, such as GPUs or licences. */
export interface GenericResource {
  /** Letters, digits, "-" and "_". Case-sensitive. */
  readonly kind: string;
  /** The number of units. */
  readonly count: number;
  /** For named resources, one name for each unit. A request always gives only a count. */
  readonly values: readonly string[];
}

export interface GenericResources {
  /** At most one item for each kind. */
  readonly items: readonly GenericResource[];
}

export interface Resources {
  /** Billionths of a core. */
  readonly nanoCpus: number;
  readonly memoryBytes: number;
  /** Processes and threads; 0 means no limit. */
  readonly pids: number;
  /** A node's capacity, or a task's reservation. Not used in limits. */
  readonly generic?: GenericResources;
}

export interface ResourceRequirements {
  /** Enforced by the engine; not counted by the scheduler. */
  readonly limits?: Resources;
  /** Counted by the scheduler; a node must have this much unreserved. Memory is also the engine's soft limit. */
  readonly reservations?: Resources;
  /** Swap in addition to the memory limit, which must be set. -1 means no limit. Default: the same as the memory limit. */
  readonly swapBytes?: number;
  /** Swappiness, from 0 to 100. Default: the node's. Ignored with cgroup v2. */
  readonly swappiness?: number;
}

export interface EngineDescription {
  readonly version: string;
  /** The Engine API version that the worker uses, such as 1.47. */
  readonly apiVersion: string;
  readonly labels: Readonly<Record<string, string>>;
  /** Why the engine is unusable. If set, the other fields are its last known values. */
  readonly problem?: string;
  /** Unset if not reported. */
  readonly plugins?: EnginePlugins;
  readonly runtimes?: EngineRuntimes;
}

/** The OCI runtimes that an engine is configured with. */
export interface EngineRuntimes {
  /** Sorted. */
  readonly names: readonly string[];
}

/** Thresholds for removing unused images that the worker pulled. */
export interface ImageCollection {
  /** Start at this disk usage, from 1 to 100. 100 disables collection. Default: 85. */
  readonly highPercent?: number;
  /** Stop below this disk usage. Default: 75. */
  readonly lowPercent?: number;
  /** Keep an image for this long after it was pulled or last used. Default: 600000. */
  readonly minimumAgeMs?: number;
}

/** Credentials for pulling from a registry. */
export interface RegistryCredentials {
  /** The value of X-Registry-Auth: padded base64url of JSON. Empty in every Control API response. */
  readonly registryAuth: string;
  /** The registry they are for: host:port, or docker.io. */
  readonly registry: string;
}

/** The names of an engine's drivers, without tags. */
export interface EnginePlugins {
  readonly volume: readonly string[];
  readonly network: readonly string[];
  readonly log: readonly string[];
}

/** The local volumes of a node's engine. */
export interface LocalVolumes {
  /** Sorted. At most 1,000; any others are treated as missing. */
  readonly names: readonly string[];
}

/** A location in a plugin's terms, such as {"zone": "a"}. A node is in it if it has all of these segments. */
export interface VolumeTopology {
  readonly segments: Readonly<Record<string, string>>;
}

/** A CSI plugin running on a node. */
export interface VolumePlugin {
  /** The name that volumes use as their driver. */
  readonly name: string;
  /** The plugin's ID for the node. */
  readonly pluginNodeId: string;
  /** The node's location. Unset if the plugin has no topology constraints. */
  readonly topology?: VolumeTopology;
  /** Whether this instance can create, delete and attach volumes, as well as mount them. */
  readonly isController: boolean;
  /** The maximum number of this plugin's volumes on the node. Unset if there is no limit. */
  readonly volumesMax?: number;
}

export interface VolumePlugins {
  /** Ordered by name. */
  readonly items: readonly VolumePlugin[];
}

/** The cluster volume assigned to one of a task's mounts. */
export interface TaskVolume {
  /** The mount's target. */
  readonly target: string;
  readonly volumeId: string;
  /** The task does not write to it. */
  readonly readOnly: boolean;
}

export interface TaskVolumes {
  /** Ordered by target. */
  readonly items: readonly TaskVolume[];
}

/** What a node reports about itself. */
export interface NodeDescription {
  readonly hostname: string;
  readonly platform: Platform;
  readonly resources: Resources;
  readonly engine: EngineDescription;
  /** Unset if not reported. */
  readonly volumes?: LocalVolumes;
  /** The volumes whose driver options expose a path or device of the node. Unset if there are none. */
  readonly bindingVolumes?: LocalVolumes;
  /** The volumes that have driver options, or a driver other than local. Unset if there are none. */
  readonly configuredVolumes?: LocalVolumes;
  /** CSI plugins. Unset if there are none. */
  readonly volumePlugins?: VolumePlugins;
  /** Problems with published ports on this node. Unset if there are none. */
  readonly publishFindings?: PublishFindings;
  /** Faults other than the engine's `problem`. Unset if there are none. */
  readonly faults?: NodeFaults;
  /** When the worker's certificate expires. Unset if not reported. */
  readonly certificateExpiresAtMs?: number;
  /**
   * The node's routes and interface networks, excluding default routes and Skep's own. New subnets avoid them. At most
   * 256 IPv4 followed by 256 IPv6, each widest first.
   */
  readonly routes: readonly NodeRoute[];
  /** The node's keys for encrypted networks. Unset if not reported. */
  readonly encryption?: NodeEncryption;
  /** The MTU of the interface that has the node's address. Unset if not reported. */
  readonly underlayMtuBytes?: number;
  /** The digest of the roots that the worker trusts, as in a join token. Empty if none of them issued its certificate. */
  readonly rootDigest?: string;
  /** The reserved range that the worker uses. It must be the cluster's. Unset for the default. */
  readonly reservedRange?: string;
  /** Set by a worker that is about to exit, and kept until it registers again. */
  readonly plannedStop?: PlannedStop;
  readonly proxy?: ProxyDescription;
  /** Unset if there are none. */
  readonly silentPaths?: SilentPaths;
  /** Whether the node stores any sent files. */
  readonly hasProjectFiles?: boolean;
  /** The volumes of its tasks' mounts with `pins_on_write` whose file a container has changed. Unset if there are none. */
  readonly writtenVolumes?: LocalVolumes;
  /** The version of its worker. The leader refuses one that is older than the previous release. */
  readonly skepVersion?: string;
  /** The kernel's ID of the current boot. */
  readonly bootId?: string;
  /** Whether /run/reboot-required exists. */
  readonly rebootRequired?: boolean;
  /** Whether its worker knows LinkHelper. */
  readonly linksHelpers?: boolean;
  readonly encryptionProgress?: EncryptionProgress;
  /** Why the manager process on its machine does not serve, with the remedy. Unset if it has left no reason. */
  readonly managerProblem?: string;
  /** Where its worker looks for the managers. */
  readonly knownManagers?: KnownManagers;
}

export interface KnownManagers {
  /** host:port. */
  readonly addresses: readonly string[];
}

/** How far a node has followed ClusterEncryption. */
export interface EncryptionProgress {
  /** The stage that its kernel has, 0 for none. Unset until the worker has applied a network state. */
  readonly stage?: number;
  /** The nodes with which it has had no handshake yet, at most 16. */
  readonly unreachedNodeIds: readonly string[];
  /** Why it cannot set up its tunnels. Empty if it can. */
  readonly problem: string;
}

export interface SilentPaths {
  /** At most 32. */
  readonly items: readonly SilentPath[];
}

/**
 * A tunnel to another node that has not answered several probes in a row. That node may just be down, so the path is
 * broken only if both ends report it.
 */
export interface SilentPath {
  /** The other node. */
  readonly nodeId: string;
  /** The tunnel's ports: the VXLAN port, or those of WireGuard. */
  readonly udpPorts: readonly number[];
  /** This node has traffic for the other. If false, it only has tasks to which the other might send. */
  readonly sends: boolean;
}

export interface ProxyDescription {
  /** Why the node's proxy does not serve the current routes, with the remedy. Empty if it does, or if it need not run. */
  readonly problem: string;
  /** Whether the node has been told to run a proxy, and has applied its first routes. */
  readonly serving?: boolean;
  /** Always true. Only managers of 0.5.0 read it. */
  readonly probesRoutes?: boolean;
  /** As `probes_routes`. */
  readonly changesResponses?: boolean;
}

/** Why a worker exits. */
export type PlannedStop =
  /** Only the worker stops. Its containers keep running, and the node has two minutes to return. */
  | 'worker'
  /** The machine is shutting down. Its tasks leave load balancing and are replaced. */
  | 'machine';

export interface NodeFaults {
  readonly items: readonly NodeFault[];
}

/** A problem that stops a node from doing part of its work. */
export interface NodeFault {
  /** A few lower-case words for tables, such as "disk full". Later versions may add others. */
  readonly kind: string;
  /** The problem and, where there is one, the remedy. */
  readonly message: string;
  /** The node gets no new tasks while it lasts. */
  readonly blocksTasks: boolean;
}

/** A node's WireGuard state for encrypted networks. */
export interface NodeEncryption {
  /** The keys that the node accepts traffic for, newest first. There are two during a rotation, and otherwise one. */
  readonly keys: readonly TunnelKey[];
  /** Why the node cannot run tasks on encrypted networks. Empty if it can. */
  readonly problem: string;
}

/** A node's WireGuard key. The private key never leaves the node. */
export interface TunnelKey {
  /** The key slot, 0 or 1. The tunnel address is derived from it and the mesh index. */
  readonly slot: number;
  /** Base64 of 32 bytes. */
  readonly publicKey: string;
  /** UDP port on the node's address. */
  readonly listenPort: number;
}

export interface NodeRoute {
  /** CIDR. */
  readonly destination: string;
  /** The route's interface, if it has one. */
  readonly device: string;
}

export interface PublishFindings {
  /** At most 100, ordered by port. */
  readonly findings: readonly PublishFinding[];
}

/** A published port that is not open on a node as specified, or that conflicts with a local process. */
export interface PublishFinding {
  readonly serviceId: string;
  readonly protocol: PortProtocol;
  readonly publishedPort: number;
  /**
   * A stable code: port-held, address-absent, interface-absent, sctp-unsupported or late-listener. With late-listener,
   * the port is open.
   */
  readonly code: string;
  /** One sentence that describes the problem, and names any process that has the port. */
  readonly message: string;
}

export type Reachability =
  | 'unknown'
  | 'unreachable'
  | 'reachable';

/** A node's Raft membership. */
export interface ManagerStatus {
  /** Its member ID in the Raft configuration: 16 hex digits. */
  readonly raftId: string;
  /** host:port of its cluster gRPC endpoint. */
  readonly address: string;
  /** Filled in when the object is read, not stored. */
  readonly leader: boolean;
  /** Filled in when the object is read, as the leader sees it. */
  readonly reachability?: Reachability;
}

/** When to replace a task that exited by itself. */
export type RestartCondition =
  /** Never. */
  | 'none'
  /** Unless it ended with exit code 0. */
  | 'on-failure'
  /** Always. Not allowed for jobs. */
  | 'any';

export interface RestartPolicy {
  /** Default: any; for a job on-failure. */
  readonly condition?: RestartCondition;
  /** The delay before a replacement can start. Default: 5000. */
  readonly delayMs?: number;
  /** The maximum number of replacements of one slot within the window. 0 means no limit. */
  readonly maxAttempts: number;
  /** The window in which attempts are counted. 0 means since the service last changed. */
  readonly windowMs: number;
}

/** What to do when an update or rollback fails. */
export type FailureAction =
  /** Pause until an operator intervenes or the spec changes. */
  | 'pause'
  /** Continue. */
  | 'continue'
  /** Restore the previous spec. Not allowed for a rollback. */
  | 'rollback';

export type UpdateOrder =
  /** The old task stops before the new one starts. */
  | 'stop-first'
  /** The new task runs before the old one stops. */
  | 'start-first';

/** Settings of a rolling update or rollback. */
export interface UpdateConfig {
  /** Slots changed at a time; 0 means all at once. Default: 1. */
  readonly parallelism?: number;
  /** Wait between one batch and the next. */
  readonly delayMs: number;
  /** Default: pause. */
  readonly failureAction?: FailureAction;
  /** How long a new task is watched for failure. Default: 5000. */
  readonly monitorMs?: number;
  /**
   * The fraction of updated tasks that may fail before the failure action is taken, from 0 to 1. During the canary
   * phase, it applies to the canaries alone.
   */
  readonly maxFailureRatio: number;
  /** Default: stop-first. A service with host-mode ports is always updated stop-first. */
  readonly order?: UpdateOrder;
  /**
   * The update fails after this long without progress. With the failure action continue, the blocked slot is skipped. 0
   * disables the deadline. Default: 600000.
   */
  readonly progressDeadlineMs?: number;
  /** The number of slots to update before waiting for promotion. Unset or 0 means none. Not allowed for a rollback. */
  readonly canary?: number;
  /**
   * The update fails if clearly more than this share of the new tasks' answers through the proxy are 5xx, where the old
   * version had few. From 0 to 1, which turns it off. Default: 0.5, which is stored as unset. If it is unset in an
   * update, the service keeps its value. Not allowed for a rollback.
   */
  readonly maxErrorRatio?: number;
}

export type UpdateState =
  | 'updating'
  | 'paused'
  | 'completed'
  | 'rollback-started'
  | 'rollback-paused'
  | 'rollback-completed'
  /** The canaries are running, and the update is waiting for promotion. */
  | 'canary';

export interface UpdateStatus {
  readonly state: UpdateState;
  readonly startedAtMs: number;
  /** Unset until the update ends. */
  readonly completedAtMs?: number;
  /** A human-readable status, including what blocked the update. */
  readonly message: string;
  /**
   * When an operator last resumed it. Failures and the progress deadline count from this time, or from the start if it
   * is unset.
   */
  readonly resumedAtMs?: number;
  /** Whether the canaries were promoted. */
  readonly promoted?: boolean;
  /** Set while nodes pull the new image and no old task has been stopped. */
  readonly prepulling?: boolean;
  /** When the nodes had finished that. Unset if the update did not pull in advance. */
  readonly prepulledAtMs?: number;
  /** The failure that paused the update or rolled it back, as in "due to …". */
  readonly failureReason?: string;
  /**
   * What the update waits for, or waited for until it was paused: `dependency: `, `volume: ` or `answers: `, and a
   * sentence.
   */
  readonly holdReason?: string;
  /** Set if the update failed because its tasks answered with 5xx. */
  readonly failedPaths?: FailedPaths;
}

/**
 * A few paths that were answered with 5xx, the most frequent first. Any visitor can choose them, so they are never part
 * of a message. They are for those who may read the service's logs.
 */
export interface FailedPaths {
  readonly items: readonly string[];
}

export interface PlacementPreference {
  /** Spread over the values of this label: node.labels.zone, engine.labels.rack. */
  readonly spreadDescriptor: string;
}

/** A weighted preference for or against nodes. It never excludes a node. */
export interface Affinity {
  /**
   * -100 to 100, but not 0. A negative weight is an anti-affinity. The weights of all affinities that match a node are
   * summed.
   */
  readonly weight: number;
  /** Matches nodes that meet this constraint: "node.labels.disk == ssd". Empty if `service` is set. */
  readonly node: string;
  /** Matches nodes that have a task of this service, given by name or ID. Empty if `node` is set. */
  readonly service: string;
  /** With `service`, the label that groups nodes into a topology domain: node.labels.zone. Empty means the same node. */
  readonly domain: string;
}

/** How to choose between otherwise equal nodes. */
export type PlacementStrategy =
  /** Prefer the fewest replicas of the service, then the fewest tasks. */
  | 'spread'
  /** Prefer the most reserved CPU or memory, which keeps other nodes free for large tasks. */
  | 'binpack';

/** Where a service's tasks run. */
export interface Placement {
  /** A node must meet all of these: "node.role == worker", "node.labels.disk in (ssd, nvme)", "node.labels.gpu exists". */
  readonly constraints: readonly string[];
  /** In order of precedence. */
  readonly preferences: readonly PlacementPreference[];
  /** 0 means no limit. */
  readonly maxReplicasPerNode: number;
  /** A node must match one of these. Empty means any platform. */
  readonly platforms: readonly Platform[];
  readonly affinities: readonly Affinity[];
  /** Default: the cluster's. */
  readonly strategy?: PlacementStrategy;
  /** -1000 to 1000. Tasks with a higher priority are placed first, and can preempt tasks with a lower one. Default: 0. */
  readonly priority?: number;
}

export type PortProtocol =
  | 'tcp'
  | 'udp'
  | 'sctp';

export type PublishMode =
  /** Open on every node, through the routing mesh. */
  | 'ingress'
  /** Open only on the task's node, directly to its container. */
  | 'host';

/** A published port. */
export interface PortConfig {
  /** The port's name in SRV records. Default: its number. */
  readonly name: string;
  /** Default: tcp. */
  readonly protocol?: PortProtocol;
  /** The port the container listens on, 1 to 65535. */
  readonly targetPort: number;
  /** The port on the nodes, 1 to 65535; 0 asks for a free one from 30000 to 32767. */
  readonly publishedPort: number;
  /** Default: ingress. */
  readonly publishMode?: PublishMode;
  /**
   * If set, the port is open only on this address, on the nodes that have it. An IPv6 address on an ingress port needs
   * a dual-stack network.
   */
  readonly hostAddress?: string;
  /** If set, the port is open only on this interface, on the nodes that have it. Cannot be combined with `host_address`. */
  readonly hostInterface?: string;
  /** Start each connection to a replica with a PROXY header. Only for TCP ingress ports. */
  readonly proxyProtocol?: ProxyProtocol;
}

/** Versions of the PROXY protocol (haproxy.org, proxy-protocol.txt). */
export type ProxyProtocol =
  /** Text. */
  | 'v1'
  /** Binary. */
  | 'v2';

export type SessionAffinity =
  /** Each connection is balanced independently. */
  | 'none'
  /** Connections from one client address go to the same replica while it exists. */
  | 'client-address';

export type EndpointMode =
  /** The service's name resolves to a virtual IP. */
  | 'vip'
  /** The service's name resolves to its replicas' addresses. */
  | 'dnsrr';

export interface EndpointSpec {
  /** Default: vip. */
  readonly mode?: EndpointMode;
  readonly ports: readonly PortConfig[];
  /** Applies to virtual IPs and ingress ports. Default: none. */
  readonly sessionAffinity?: SessionAffinity;
  /**
   * A node label whose value, from 0 to 100, is the weight of the replicas on that node. A missing or invalid value
   * means 1. If unset, all replicas have the same weight.
   */
  readonly weightLabel?: string;
  /**
   * The percentage of new connections, from 1 to 99, for replicas with the newest spec while older ones still run. If
   * unset, all replicas have the same weight.
   */
  readonly canaryPercent?: number;
}

export interface VirtualIp {
  readonly networkId: string;
  /** IPv4 without a prefix length. */
  readonly address: string;
  /** Unset unless the network has IPv6. */
  readonly ipv6Address?: string;
}

/** The ports and virtual IPs allocated to a service. */
export interface Endpoint {
  /** With every published port filled in. */
  readonly ports: readonly PortConfig[];
  readonly virtualIps: readonly VirtualIp[];
}

/** A network's IPv6 subnet. */
export interface Ipv6Subnet {
  /** CIDR. */
  readonly subnet: string;
  /** The same address on every node. */
  readonly gateway: string;
}

export interface NetworkAttachmentConfig {
  /**
   * The network's ID or name in a request, and its ID in a stored object. "host", "bridge" and "none" select the
   * engine's own network. They cannot be combined with others, and give no virtual IP, DNS name or routing mesh.
   */
  readonly target: string;
  /** Additional DNS names of the service on this network. */
  readonly aliases: readonly string[];
}

/** A range of a network's addresses that one node allocates from. */
export interface AddressBlock {
  readonly nodeId: string;
  /** CIDR within the network's subnet. */
  readonly subnet: string;
}

/** A standalone container on a cluster network. */
export interface ContainerAttachment {
  readonly networkId: string;
  /** The container's ID on its engine. */
  readonly containerId: string;
  readonly name: string;
  /** IPv4 without a prefix length. */
  readonly address: string;
  readonly aliases: readonly string[];
  /** Unset unless the network has IPv6. */
  readonly ipv6Address?: string;
}

export type FindingSeverity =
  /** Something is broken. */
  | 'error'
  /** Something is degraded, or will break soon. */
  | 'warning';

/** A problem found by a diagnosis, with its remedy. */
export interface NetworkFinding {
  /** A stable code, such as "path-broken" or "clock-skew". */
  readonly code: string;
  readonly severity: FindingSeverity;
  /** Empty if it affects the whole cluster. */
  readonly nodeId: string;
  /** The other node of a path. Empty for a problem on one node. */
  readonly peerNodeId: string;
  /** The problem and the remedy, one sentence each. */
  readonly message: string;
  readonly remedy: string;
  /** For "manager-unreachable": the address at which the node tried to reach a manager. */
  readonly managerAddress?: string;
}

/** The results of a node's system checks. */
export interface SystemSummary {
  /** Empty when the engine does not answer. */
  readonly engineVersion: string;
  /** Empty when nft is not installed. */
  readonly nftVersion: string;
  readonly kernelRelease: string;
  /** Usage of the state disk or the image disk, whichever is fuller. */
  readonly diskUsedPercent: number;
  readonly certificateExpiresAtMs: number;
}

/** The addresses allocated to a task on one network. */
export interface NetworkAttachment {
  readonly networkId: string;
  /** IPv4 without a prefix length; the prefix is the network's. */
  readonly address: string;
  readonly aliases: readonly string[];
  /** Unset unless the network has IPv6. It has the same offset in its subnet as `address`. */
  readonly ipv6Address?: string;
}

export type MountType =
  | 'bind'
  | 'volume'
  | 'tmpfs'
  /** A cluster volume. */
  | 'cluster';

export interface Mount {
  readonly type: MountType;
  /**
   * A path on the node for bind, a volume's name for volume, empty for tmpfs; for cluster the name of a volume, or
   * "group:NAME" for any volume of a group.
   */
  readonly source: string;
  /** Absolute path in the container. */
  readonly target: string;
  readonly readOnly: boolean;
  /** tmpfs only; 0 means no limit. */
  readonly tmpfsSizeBytes: number;
  /** tmpfs only: permission bits of its root, such as 0o1770. Default: 0o1777. */
  readonly tmpfsMode?: number;
  /** bind only. Default: rprivate. */
  readonly propagation?: MountPropagation;
  /** bind only: exclude submounts of the source. */
  readonly nonRecursive?: boolean;
  /** bind only: create a missing source as a directory. Otherwise the task is rejected. */
  readonly createSource?: boolean;
  /** volume only. */
  readonly volume?: VolumeOptions;
  /**
   * volume only: schedule the task only on nodes that already have the volume. Otherwise it is created where the task
   * runs.
   */
  readonly existingVolume?: boolean;
  /**
   * tmpfs only: comma-separated mount(8) options, such as "exec,uid=1000". They are applied on top of noexec, nosuid
   * and nodev.
   */
  readonly tmpfsOptions?: string;
  /** An update that leaves it out of an otherwise equal mount keeps it. */
  readonly project?: ProjectMount;
}

/**
 * What a bind mount of a Compose project has become:
 * - a read-only volume without a source: the sent files themselves;
 * - a named volume: a folder or file that containers write to, which follows the sent files if there are any;
 * - a bind mount: a path of the node, which may be pinned.
 */
export interface ProjectMount {
  /** The stack that owns the files. */
  readonly stack: string;
  /** The source as written, such as ./data. For a subpath, that of the whole volume. */
  readonly path: string;
  /** The SHA-256 of the list of sent files. Empty for none. Redacted for viewers. */
  readonly filesId: string;
  /** It is a single file, which the volume's subpath names. */
  readonly isFile: boolean;
  /** Identifies the last deploy with --overwrite. The nodes that had the volume then know the paths, and use them once. */
  readonly overwriteId: string;
  /** Bind mounts only. */
  readonly pin?: HostPin;
  /** Bind mounts only: the IDs of the nodes that had the path, if others lacked it. Tasks prefer them. */
  readonly foundOn: readonly string[];
  /** For a file's own volume: it is pinned only once a container has changed the file. */
  readonly pinsOnWrite?: boolean;
}

/** A path of a node that is pinned. A volume that binds the path stands for it in lists and backups. */
export interface HostPin {
  readonly volume: string;
  /** The mount's source, or a folder above or below it. */
  readonly path: string;
  /** As with `x-pin: true`. */
  readonly isExplicit: boolean;
}

/** Bind mount propagation, as in mount_namespaces(7). */
export type MountPropagation =
  | 'rprivate'
  | 'private'
  | 'rshared'
  | 'shared'
  | 'rslave'
  | 'slave';

/** Options for creating and mounting a local volume. */
export interface VolumeOptions {
  /** Do not copy the image's files into an empty volume. */
  readonly noCopy: boolean;
  /** Labels of the volume. `com.skep.pin` set to "true" or "false" decides whether the mount is pinned to one node. */
  readonly labels: Readonly<Record<string, string>>;
  /** Default: the engine's own, local. */
  readonly driver: string;
  readonly driverOptions: Readonly<Record<string, string>>;
  /** Mount only this relative path within the volume. It cannot contain "..". Needs Engine API 1.45. */
  readonly subpath: string;
}

/** A device file of the node that the container may use. */
export interface DeviceMapping {
  /** Absolute path on the node. */
  readonly source: string;
  /** Absolute path in the container. Default: the same. */
  readonly target: string;
  /** Any of r (read), w (write) and m (mknod). Default: rwm. */
  readonly permissions: string;
}

/** A request for devices, such as GPUs, from an engine driver. */
export interface DeviceRequest {
  /** For example nvidia or cdi. If empty, any driver with the capabilities. */
  readonly driver: string;
  /** The number of devices: -1 for all, or 0 if `device_ids` is set. */
  readonly count: number;
  readonly deviceIds: readonly string[];
  /** Required capabilities, such as gpu, compute and utility. */
  readonly capabilities: readonly string[];
  readonly options: Readonly<Record<string, string>>;
}

/** A secret or a config as a file in a container. */
export interface FileReference {
  /** ID or name of the secret or config in a request; its ID in a stored object. */
  readonly source: string;
  /** The name of the secret or config. Set by the managers. */
  readonly name: string;
  /** The file's path. A relative path starts at /run/secrets for a secret, and at / for a config. Default: the name. */
  readonly target: string;
  /** The file's numeric owner and group. */
  readonly uid: number;
  readonly gid: number;
  /** Permission bits. Default: 0444. */
  readonly mode?: number;
}

export interface ContainerFiles {
  readonly secrets: readonly FileReference[];
  readonly configs: readonly FileReference[];
}

export interface DeviceConfig {
  readonly mappings: readonly DeviceMapping[];
  readonly requests: readonly DeviceRequest[];
  /** Rules of the cgroup's device controller: "c 189:* rmw". */
  readonly cgroupRules: readonly string[];
}

export type ConfinementMode =
  /** The engine's own profile. */
  | 'default'
  | 'unconfined'
  /** The profile in `profile`. */
  | 'custom';

export interface Confinement {
  readonly mode: ConfinementMode;
  /** seccomp: the profile itself, as JSON. AppArmor: the name of a profile that is loaded on the nodes. */
  readonly profile: string;
}

/** Kernel security options of a container. */
export interface SecurityConfig {
  /** Prevent processes from gaining privileges, as through setuid programs. */
  readonly noNewPrivileges: boolean;
  /** The default for seccomp and AppArmor is the engine's profile. */
  readonly seccomp?: Confinement;
  readonly appArmor?: Confinement;
  /** SELinux: "disable", or parts of the label: "type:container_t", "level:s0:c100". */
  readonly labelOptions: readonly string[];
}

export interface LogDriver {
  /** json-file, local, journald, syslog, none, … Default: the engine's default, with these options. */
  readonly name: string;
  readonly options: Readonly<Record<string, string>>;
}

export interface HealthConfig {
  /** As in the engine: ["CMD", …], ["CMD-SHELL", line], ["NONE"]; empty means the image's own. */
  readonly test: readonly string[];
  /** For each of these fields, 0 means the engine's default. */
  readonly intervalMs: number;
  readonly timeoutMs: number;
  readonly startPeriodMs: number;
  /** The number of consecutive failures that make the container unhealthy. */
  readonly retries: number;
  /** The interval between checks during the start period. Needs Docker Engine 25, unless it equals `interval_ms`. */
  readonly startIntervalMs: number;
}

/** DNS settings for names outside the cluster. */
export interface DnsConfig {
  /** IP addresses. Default: the node's own. */
  readonly nameservers: readonly string[];
  /** Search domains. Default: the node's. A single "." means none. */
  readonly search: readonly string[];
  /** As in resolv.conf: "timeout:2". */
  readonly options: readonly string[];
}

export interface Ulimit {
  /** As the engine names it: nofile, nproc. */
  readonly name: string;
  /** -1 for no limit. */
  readonly soft: number;
  readonly hard: number;
}
