// Generated from proto/ by `npm run contracts`. Do not edit.

import type { RedisArchiveSettings } from './archive_settings.ts';
import type { Autolock } from './autolock.ts';
import type { BackupSettings } from './backups.ts';
import type { ProxyKeys } from './route_certificates.ts';
import type { ProxySettings } from './routes.ts';
import type { ClusterSpec, ConfigSpec, NetworkSpec, NodeSpec, SecretSpec, ServiceSpec, TaskSpec } from './specs.ts';
import type { AddressBlock, ContainerAttachment, Endpoint, GenericResources, Ipv6Subnet, ManagerStatus, Meta, NetworkAttachment, NodeDescription, NodeRole, NodeStatus, Platform, PortConfig, RegistryCredentials, TaskState, TaskStatus, TaskVolumes, UpdateStatus } from './types.ts';

/** A machine in the cluster. */
export interface Node {
  readonly id: string;
  readonly meta: Meta;
  readonly spec: NodeSpec;
  /** The role in its certificate. */
  readonly role: NodeRole;
  /** Unset until its worker has registered. */
  readonly description?: NodeDescription;
  readonly status: NodeStatus;
  /** Present when the node is a Raft member. */
  readonly manager?: ManagerStatus;
  /**
   * A unique number from 1 to 65533, from which the node's mesh address, packet mark and routing table are derived. 0
   * until allocated.
   */
  readonly meshIndex: number;
  /** Its standalone containers on attachable networks, as last reported. */
  readonly containerAttachments: readonly ContainerAttachment[];
  /** When it last became able to take tasks, by joining, recovering or becoming active. Unset if it never has. */
  readonly usableSinceAtMs?: number;
  /** When the drain began. Unset if the node is not draining. */
  readonly drainStartedAtMs?: number;
  /** Unset if it has never returned from a stall. */
  readonly stalls?: NodeStalls;
  /** Set while the node is prepared for a reboot. */
  readonly evacuation?: NodeEvacuation;
  readonly hostData?: HostDataRecords;
}

/** The services whose bind mounts without a pin last had data on a node. A record outlasts its service. */
export interface HostDataRecords {
  /** Oldest first. At most 200. */
  readonly items: readonly HostDataRecord[];
}

export interface HostDataRecord {
  readonly stack: string;
  readonly serviceName: string;
  readonly paths: readonly string[];
  /** As in HostData. */
  readonly isLocal: boolean;
}

/**
 * While a node has this mark, it gets no new replicated tasks unless their volumes are there, and those that can run
 * beside their replacements move away start-first. The other tasks keep running.
 */
export interface NodeEvacuation {
  /** The mark ends when the node reports another boot ID. */
  readonly bootId: string;
  readonly startedAtMs: number;
  /** The mark ends this long after its start at the latest. */
  readonly durationMs: number;
}

export interface NodeStalls {
  /** The ten latest, oldest first. */
  readonly items: readonly NodeStall[];
}

/** A time of at most five minutes in which a node was down without having announced it. */
export interface NodeStall {
  /** When the node returned. */
  readonly endedAtMs: number;
  /** How long it was down. It had been silent for the grace period before that. */
  readonly downMs: number;
}

export type JobRunCause =
  /** The job was created, or its task spec changed. */
  | 'spec'
  /** Its scheduled time arrived. */
  | 'schedule'
  /** An operator started it. */
  | 'request';

export type JobRunState =
  | 'running'
  /** All required tasks completed. */
  | 'succeeded'
  /** The remaining tasks ran out of restart attempts. */
  | 'failed'
  /** A newer run stopped it. */
  | 'replaced';

/** One execution of a job. */
export interface JobRun {
  /** The run's number, from 1. Its tasks have the same number. */
  readonly iteration: number;
  readonly cause: JobRunCause;
  /** The spec version of all its tasks. */
  readonly specVersion: number;
  /** The scheduled time that it is for. Unset for other causes. */
  readonly scheduledAtMs?: number;
  readonly startedAtMs: number;
  /** Unset while it runs. */
  readonly endedAtMs?: number;
  readonly state: JobRunState;
  /** A human-readable reason for its outcome. */
  readonly message: string;
  /** The count when the run ended. 0 while it is running. */
  readonly completedTasks: number;
  readonly desiredTasks: number;
  /** Whether a rollback recorded the run as succeeded without starting a task. */
  readonly skipped?: boolean;
  /** It failed without a task, because an earlier run's outcome is unknown. It is never reopened. */
  readonly abandoned?: boolean;
}

/** The progress of a job's schedule. It is stored, so that a new leader can continue from it. */
export interface JobScheduleStatus {
  /** The schedule that `settled_until_ms` refers to, as text. If the spec's schedule differs, tracking restarts. */
  readonly schedule: string;
  /** Every scheduled time up to this one has run or been skipped. It moves back only after the clock was wrong. */
  readonly settledUntilMs: number;
  /** The last skipped time, and the reason. Unset if there is none, or it cannot be determined. */
  readonly skippedAtMs?: number;
  readonly skipReason: string;
  /**
   * Set when `settled_until_ms` was moved back because it was ahead of the clock: the latest time that may have had a
   * run. Times up to it run only if they are met on time, so that a clock that jumps forward again repeats none.
   */
  readonly rewoundFromMs?: number;
}

export interface JobStatus {
  /** Number of the latest run; 0 before the first. */
  readonly iteration: number;
  /** Active runs, the latest run and the retained history, oldest first. */
  readonly runs: readonly JobRun[];
  /** Unset without a schedule. */
  readonly schedule?: JobScheduleStatus;
  /** The last of the successful runs that have left `runs`. Only without a schedule. */
  readonly formerSuccess?: JobRun;
}

/** A changed field of an object. */
export interface FieldChange {
  /** The path to the field: ["task", "container", "image"]. A list is treated as one field. */
  readonly path: readonly string[];
  /** The value as JSON. Unset if the field is absent. */
  readonly value?: string;
}

/** A previous spec of a service. Changing only the replica count creates no version. */
export interface ServiceVersion {
  readonly version: number;
  /**
   * The changes that turn the next newer version's spec into this one. Full specs would make up most of the service,
   * which is written at every step of an update.
   */
  readonly changes: readonly FieldChange[];
  /** When this version became current. */
  readonly sinceAtMs: number;
  /** The version that this one restored. Unset if it was not a rollback. */
  readonly rolledBackTo?: number;
  /** The state of its rollout when the next version replaced it. Unset if no task had to change. */
  readonly updateStatus?: UpdateStatus;
  /** The spec version of its tasks. */
  readonly specVersion: number;
}

/** A service's versions. */
export interface ServiceHistory {
  /** The current version's number, from 1. */
  readonly version: number;
  /** This field and the next are as in ServiceVersion. */
  readonly sinceAtMs: number;
  readonly rolledBackTo?: number;
  /** Previous versions, newest first. At most ten, and fewer if they are large. */
  readonly former: readonly ServiceVersion[];
}

/** The result of an autoscaler evaluation. */
export type AutoscaleOutcome =
  /** Replicas were added. */
  | 'scaled-up'
  | 'scaled-down'
  /** The replica count matches the recommendation. */
  | 'steady'
  /** The recommendation is above the maximum. */
  | 'at-maximum'
  /** The recommendation is below the minimum. */
  | 'at-minimum'
  /** A change is waiting for a cooldown. */
  | 'cooling-down'
  /** A target has no measurement, so the service is not scaled down. */
  | 'unmeasured';

/** Written when the outcome changes, and every five minutes if only its figures change. */
export interface AutoscaleStatus {
  readonly outcome: AutoscaleOutcome;
  /** A human-readable explanation, with the measurements. */
  readonly reason: string;
  readonly decidedAtMs: number;
  /** The last change of the replica count. Unset if there was none. */
  readonly lastChange?: AutoscaleChange;
}

export interface AutoscaleChange {
  readonly fromReplicas: number;
  readonly toReplicas: number;
  readonly atMs: number;
  readonly reason: string;
}

/** A set of tasks to keep running, or a job. */
export interface Service {
  readonly id: string;
  readonly meta: Meta;
  readonly spec: ServiceSpec;
  /** Incremented whenever the task spec changes. Tasks with a lower value are outdated. */
  readonly specVersion: number;
  readonly endpoint: Endpoint;
  /** Unset before the first update. */
  readonly updateStatus?: UpdateStatus;
  /** Jobs only. Unset until the orchestrator first evaluates the job. */
  readonly jobStatus?: JobStatus;
  /** Unset before the first change, when the spec is version 1. */
  readonly history?: ServiceHistory;
  /** Used to pull the image. They are outside the spec, so renewing them replaces no task. */
  readonly registryCredentials?: RegistryCredentials;
  /** Autoscaled services only. Unset before the first evaluation. */
  readonly autoscaleStatus?: AutoscaleStatus;
  /**
   * Credentials for the other registries that its former versions use. Unset in every Control API response, and until a
   * service with credentials is updated.
   */
  readonly formerCredentials?: FormerCredentials;
  /**
   * The spec version that a rollback restored without running it. At that version a one-shot service counts as
   * completed. Tasks up to it are stopped, and do not count for later versions.
   */
  readonly skippedSpecVersion?: number;
  /** The images that had run when a rollback took them away. Unset if there are none. */
  readonly rolledBackImages?: RolledBackImages;
  /**
   * A deploy has pruned it. It runs until a release of its stack succeeds, and another service of the stack may take
   * over its routes. Any update but scaling clears the mark.
   */
  readonly retiring?: boolean;
  /**
   * Whether it may run beside other writers of its pinned volumes. Two services of which neither lists the other may.
   * It lists itself only if its spec alone would give another answer for its own tasks.
   */
  readonly sharing?: SharingDecisions;
  /** Another service on its networks had its container name first, so the name leads to this one only within its stack. */
  readonly privateContainerName?: boolean;
  /** Set while one of its routes mostly answers with 5xx, or has not answered since it failed a release. */
  readonly failingRoutes?: FailingRoutes;
  /** For work that runs once: which services of its stack may be the same work under another name. */
  readonly runOrder?: RunOrder;
  /** The spec version that `RunJob` made last. It may start although an earlier version's outcome is unknown. */
  readonly requestedSpecVersion?: number;
  /**
   * At this spec version it is a migration, even if no service awaits it any more. An automatic rollback sets it before
   * it restores the dependents.
   */
  readonly migrationSpecVersion?: number;
}

export interface RunOrder {
  /** Services that ran once, and were not in its file, when it was created. It does not start while they are at work. */
  readonly afterServiceIds: readonly string[];
  /** Services that have it in `after_service_ids`, but have since been deployed with it. They do not wait for it. */
  readonly besideServiceIds: readonly string[];
}

/** The counts are those of the minute after which the leader made the record. */
export interface FailingRoutes {
  /** Hosts with their paths, as in the spec. */
  readonly names: readonly string[];
  readonly sinceAtMs: number;
  readonly requestCount: number;
  readonly failedCount: number;
  /** The release or restore that came just before, such as "revision 6 of shop". Empty if none did. */
  readonly precededBy: string;
  /**
   * Set if that release has failed for its routes: what the first of them answers to the proxy's own request. The
   * counts are then 0.
   */
  readonly probeStatus?: number;
}

export interface SharingDecisions {
  readonly items: readonly SharingDecision[];
}

/** Whether two services may write to one data directory at the same time. */
export interface SharingDecision {
  /** The other service. The service's own ID stands for its other tasks. */
  readonly serviceId: string;
  /** If false, the service that has this decision waits for the other. */
  readonly allowed: boolean;
  /** If both services have a decision about each other, the one with the higher number counts. */
  readonly sequence: number;
}

export interface FormerCredentials {
  /** At most one for each registry. */
  readonly items: readonly RegistryCredentials[];
}

/** One attempt to run a service's container on one node. A task is replaced, never restarted. */
export interface Task {
  readonly id: string;
  readonly meta: Meta;
  readonly serviceId: string;
  /** The service's name when the task was created. */
  readonly serviceName: string;
  /** The replica's number, from 1; for a job, within its run. 0 for a global service. */
  readonly slot: number;
  /** Empty until scheduled. A global service's task has it from the start. */
  readonly nodeId: string;
  readonly spec: TaskSpec;
  /** The service's spec version when the task was created. */
  readonly specVersion: number;
  /** READY (prepared but not started), RUNNING, SHUTDOWN or REMOVE. COMPLETE once a job's task has completed. */
  readonly desiredState: TaskState;
  readonly status: TaskStatus;
  /** Empty until the allocator has given it addresses. */
  readonly networks: readonly NetworkAttachment[];
  /** The service's ports when the task was created. */
  readonly ports: readonly PortConfig[];
  /** The end of the restart delay. Unset if the task can start at once. */
  readonly startNotBeforeMs?: number;
  /** The previous task in its slot. Empty for the first. */
  readonly replacesTaskId: string;
  /** The job run that it belongs to. Unset for other services. */
  readonly jobIteration?: number;
  /**
   * Why the task cannot start yet: "crash-loop" or "dependency", a colon, and a human-readable sentence. On an ended
   * task, why it has no replacement: one of those, "max-attempts" or "outcome-unknown". Unset if it waits only for
   * preparation, its predecessor or a node.
   */
  readonly holdReason?: string;
  /** Set if the task replaces one that exited by itself. */
  readonly restarts?: RestartRecord;
  /** The node's generic resources reserved for it, with their names if they have any. */
  readonly assignedResources?: GenericResources;
  /**
   * Why the managers stopped it on their own initiative, as in a preemption. Unset if its service is the cause. If its
   * node is, set only for work that may not be retried.
   */
  readonly stopReason?: string;
  /** On a task that is about to move, the destination. On one that has moved, or failed to, its own node. */
  readonly relocation?: Relocation;
  /** The cluster volumes chosen for its mounts. Unset if there are none. */
  readonly volumes?: TaskVolumes;
  /**
   * The service's labels when the task was created, for templates and for com.skep.imported-from. Unset if neither
   * needs them.
   */
  readonly serviceLabels?: ServiceLabels;
  /**
   * The task on a down node that this one was created to replace. That task is not told to stop until this one serves,
   * and stays if its node returns first.
   */
  readonly standsInFor?: string;
  /**
   * Set while its node is down and its replacement does not serve yet. It does not count as a replica, and its status
   * is the last one that its node reported.
   */
  readonly stranded?: boolean;
  /** It takes over the anonymous volumes of its slot's previous task. */
  readonly keepsAnonymousVolumes?: boolean;
  /** The task prefers that node, and starts on another only if that has the same data. */
  readonly hostData?: HostData;
  /** It was failed because its outcome was unknown, and its node has since reported that it completed. */
  readonly completedLate?: boolean;
  /**
   * It sorts as if it was created after this time, and so after the earlier tasks of its slot, even if the leader's
   * clock has stepped back.
   */
  readonly createdAfterMs?: number;
  /** Its container's host name, if it writes to a pinned volume and its spec names none. Set when it gets a node. */
  readonly hostname?: string;
}

/** The bind sources without a pin in which a slot's previous task had data. */
export interface HostData {
  readonly nodeId: string;
  readonly hostname: string;
  readonly paths: readonly string[];
  /** A worker has seen the data on the node's own disk. Otherwise the task ended too soon, and it may be on a shared one. */
  readonly isLocal: boolean;
}

export interface ServiceLabels {
  readonly items: Readonly<Record<string, string>>;
}

/** A move of a slot to another node. */
export interface Relocation {
  readonly nodeId: string;
  /** When it was decided. */
  readonly atMs: number;
  /** A human-readable reason. */
  readonly reason: string;
}

/** Counts of the earlier tasks in a slot that exited by themselves, with the same spec version. */
export interface RestartRecord {
  /** Exits since the service's task spec last changed. */
  readonly count: number;
  /** Consecutive exits without a stable run. */
  readonly inARow: number;
}

/** An overlay network. */
export interface Network {
  readonly id: string;
  readonly meta: Meta;
  readonly spec: NetworkSpec;
  /** VXLAN network identifier, from 4097; 0 until allocated. */
  readonly vni: number;
  /** CIDR; empty until allocated. */
  readonly subnet: string;
  /** The same address on every node. */
  readonly gateway: string;
  /** Unset unless the spec asks for IPv6, and until allocated. */
  readonly ipv6?: Ipv6Subnet;
  /**
   * On an attachable network, the addresses that each node can give to standalone containers. A node's first block is
   * its engine's range; any further one is a single address that a container asked for.
   */
  readonly addressBlocks: readonly AddressBlock[];
  /** Why the network has no subnet yet, or a node has no block. Empty if nothing is wrong. */
  readonly allocationError: string;
  /** The engines call it "skep-ID" even if it is attachable. Set at creation. */
  readonly privateEngineName?: boolean;
}

/** Sensitive data for containers. Immutable, except for its labels. */
export interface Secret {
  readonly id: string;
  readonly meta: Meta;
  readonly spec: SecretSpec;
}

/** A non-sensitive file for containers. Immutable, except for its labels. */
export interface Config {
  readonly id: string;
  readonly meta: Meta;
  readonly spec: ConfigSpec;
}

/** What an image name means in the cluster. Engines may have the name on an older image; this object decides. */
export interface ImageName {
  /** Unlike other IDs this is the name itself, as engines list it: `app:latest`. */
  readonly id: string;
  readonly meta: Meta;
  /** sha256:… Empty when the name was removed and `stale_node_ids` may still have it, or for a limited user's claim. */
  readonly imageId: string;
  /** The image was pulled or pushed under this name, so its registry may be asked for the name. */
  readonly inRegistry: boolean;
  /** Nodes that missed the name's removal. */
  readonly staleNodeIds: readonly string[];
  /**
   * A service ran the image and went on to another, so the leader releases the name once nothing needs it. Setting the
   * name clears this.
   */
  readonly replaced?: boolean;
  /** Unset for a name that was set before 0.4.0. */
  readonly platforms?: ImagePlatforms;
  /** Unset while the name has only been set for the whole cluster. */
  readonly owners?: ImageOwners;
  /** Only on the `build-ID` tag of a stack's build. */
  readonly buildOrigin?: BuildOrigin;
}

/** Where and from what an image was built. With the same inputs, a stack keeps the image when another node builds. */
export interface BuildOrigin {
  readonly nodeId: string;
  /** SHA-256 in hexadecimal, as the client computed it. */
  readonly inputsDigest: string;
}

/** Where an image runs without emulation. */
export interface ImagePlatforms {
  /** Empty if the engine does not say. */
  readonly items: readonly Platform[];
}

/** A stack's build, or a user who is limited to stacks, sets a name for those stacks. The others keep their images. */
export interface ImageOwners {
  /** For which stacks the name was last set. Empty: for all. A stack that the caller cannot see has an empty name. */
  readonly stacks: readonly string[];
  /** It was last set by a user who is limited to stacks. */
  readonly byLimitedUser: boolean;
  readonly images: readonly StackImage[];
}

/** What a name means for the services of one stack. */
export interface StackImage {
  readonly stack: string;
  readonly imageId: string;
  readonly platforms?: ImagePlatforms;
  readonly setAtMs: number;
}

export interface JoinTokens {
  readonly worker: string;
  readonly manager: string;
}

export interface RootCa {
  /** PEM. */
  readonly certificate: string;
  /** PEM. Redacted in every response. */
  readonly privateKey: string;
  readonly joinTokens: JoinTokens;
  /** Set while the root is being replaced. */
  readonly rotation?: RootRotation;
  /** Unset until a rotation has finished. */
  readonly retired?: RetiredRoots;
  /** The number of rotations that were started. Unset if there were none. */
  readonly rotationCount?: number;
  /**
   * PEM. The root's name and key without a limit on the path length, for users' bundles. Set only if `certificate` has
   * such a limit, which a chain of cross-signed certificates would exceed.
   */
  readonly bundleCertificate?: string;
}

/** The replacement of the root. Managers switch to the new root first, then workers, and then the old root is retired. */
export interface RootRotation {
  /** PEM. The new root, which signs every certificate from the start of the rotation. */
  readonly certificate: string;
  /** PEM. Redacted in every response. */
  readonly privateKey: string;
  /** PEM. The new root's name and key, signed by the old root. */
  readonly crossSignedCertificate: string;
  /** The digest of `certificate`, as in a join token. */
  readonly digest: string;
  readonly startedAtMs: number;
  /** The managers that serve a certificate of the new root. */
  readonly switchedManagerIds: readonly string[];
  /** Set once all managers have switched. From then on, a node that renews its certificate trusts only the new root. */
  readonly renewsWorkers: boolean;
  /** The nodes whose workers are asked to renew now. At most 50. */
  readonly renewingNodeIds: readonly string[];
}

export interface RetiredRoots {
  /** Newest first. At most 10. */
  readonly items: readonly RetiredRoot[];
}

/** A former root, without its key. Only users' certificates are still accepted under it. */
export interface RetiredRoot {
  /** PEM. */
  readonly certificate: string;
  /** PEM. Its successor's name and key, signed by this root. */
  readonly crossSignedCertificate: string;
}

/** The cluster itself. There is exactly one. */
export interface Cluster {
  readonly id: string;
  readonly meta: Meta;
  readonly spec: ClusterSpec;
  readonly rootCa: RootCa;
  /** The network that services join when they name none. */
  readonly defaultNetworkId: string;
  /** The feature level in use. It increases only when all managers support a higher one. */
  readonly featureLevel: number;
  /** Set while a one-time rebalancing is in progress. */
  readonly rebalanceRequestedAtMs?: number;
  /** Unset while autolock is off. */
  readonly autolock?: Autolock;
  /** Unset while the archive is embedded. */
  readonly redisArchive?: RedisArchiveSettings;
  /** Unset without a backup repository. */
  readonly backups?: BackupSettings;
  /** The IPv4 /14 that every node uses for its data plane. It never changes. Unset for the default, 10.196.0.0/14. */
  readonly reservedRange?: string;
  /** Unset if the proxy has never been enabled. */
  readonly proxy?: ProxySettings;
  /** Set by the leader once the proxy is enabled. */
  readonly proxyKeys?: ProxyKeys;
  /** Unset while traffic between nodes is not encrypted. It is not in the spec, which clients write back whole. */
  readonly encryption?: ClusterEncryption;
  /** Why the leader withdrew the latest request to switch encryption. The next request clears it. */
  readonly encryptionFailure?: string;
  /** Written by the leader. Unset while no controller keeps failing. */
  readonly failingControllers?: FailingControllers;
  /** Never shown to callers. */
  readonly removedNodes?: RemovedNodes;
  /** Written by the leader, and shown to callers only as problems. Unset if there are none. */
  readonly loneImages?: LoneImages;
}

export interface LoneImages {
  readonly items: readonly LoneImage[];
}

/** A service's built, pushed or loaded image that the leader cannot keep on two nodes. */
export interface LoneImage {
  readonly imageId: string;
  /** The node that has it. Empty if none that answers does. */
  readonly nodeId: string;
  /** Why the other nodes get no copy. */
  readonly reason: string;
}

/** Tells a node that was removed from one that a restored cluster has never known. */
export interface RemovedNodes {
  /** The latest 1,000, oldest first. */
  readonly nodeIds: readonly string[];
}

/** The leader's controllers whose work keeps ending in an unexpected error. */
export interface FailingControllers {
  readonly items: readonly FailingController[];
}

/** One such controller. */
export interface FailingController {
  /** As in the label `controller` of `skep_controller_errors_total`. */
  readonly name: string;
  /** How many of its keys, such as stacks or volumes, keep failing. */
  readonly keyCount: number;
}

/** The switch that sends all containers' traffic between nodes through WireGuard. */
export interface ClusterEncryption {
  /** What was asked for. False while encryption is being turned off. */
  readonly enabled: boolean;
  /**
   * What nodes are told. 1: make tunnels to all nodes. 2: also send through them. 3: also refuse clear text. The leader
   * moves it by one, once all nodes have confirmed it.
   */
  readonly stage: number;
  /** The leader has found that the tunnels carry traffic. Stage 3 requires that. */
  readonly probed?: boolean;
}

/** The images that a rollback took from a service, which a deploy does not bring back by itself. */
export interface RolledBackImages {
  /** Each is a spec's image, followed by `@` and its image ID if it has one. At most 20, oldest first. */
  readonly items: readonly string[];
}
