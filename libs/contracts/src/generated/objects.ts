// Generated from proto/ by `npm run contracts`. Do not edit.

import type { ClusterSpec, ConfigSpec, NetworkSpec, NodeSpec, SecretSpec, ServiceSpec, TaskSpec } from './specs.ts';
import type { AddressBlock, ContainerAttachment, Endpoint, GenericResources, Ipv6Subnet, ManagerStatus, Meta, NetworkAttachment, NodeDescription, NodeRole, NodeStatus, PortConfig, RegistryCredentials, TaskState, TaskStatus, TaskVolumes, UpdateStatus } from './types.ts';

export interface Node {
  readonly id: string;
  readonly meta: Meta;
  readonly spec: NodeSpec;
  /** The role its certificate gives it. */
  readonly role: NodeRole;
  /** Absent until its worker has registered. */
  readonly description?: NodeDescription;
  readonly status: NodeStatus;
  /** Present when the node is a raft member. */
  readonly manager?: ManagerStatus;
  /**
   * Small number, unique among present nodes, from which each node's mesh address, mark and routing table are made.
   * 1 to 65533; 0 until the allocator has given one.
   */
  readonly meshIndex: number;
  /** Containers on it that are not tasks, in attachable networks, as the node last reported them. */
  readonly containerAttachments: readonly ContainerAttachment[];
  /** Since when it can take tasks: it joined, came back after it was down, or was made active. Absent: it never could. */
  readonly usableSinceAtMs?: number;
  /** When it was told to drain. Absent: its availability is another. */
  readonly drainStartedAtMs?: number;
}

export type JobRunCause =
  /** The job was created, or its task spec changed. */
  | 'spec'
  /** The time for it had come. */
  | 'schedule'
  /** An operator asked for it. */
  | 'request';

export type JobRunState =
  | 'running'
  /** Every task that it wants has completed. */
  | 'succeeded'
  /** What is left of it can't complete: the restart policy gives it no more attempts. */
  | 'failed'
  /** Stopped for a newer run. */
  | 'replaced';

/** One run of a job from start to end. */
export interface JobRun {
  /** Its number, from 1, carried by its tasks. */
  readonly iteration: number;
  readonly cause: JobRunCause;
  /** Version of the task spec that it began with, which all its tasks are made from. */
  readonly specVersion: number;
  /** The time of the schedule that it is for; absent for other causes. */
  readonly scheduledAtMs?: number;
  readonly startedAtMs: number;
  /** Absent while it runs. */
  readonly endedAtMs?: number;
  readonly state: JobRunState;
  /** Why it ended as it did, for people. */
  readonly message: string;
  /** As of its end; 0 while it runs. */
  readonly completedTasks: number;
  readonly desiredTasks: number;
}

/** Where a job's schedule stands. Counted from the store alone, so that a new leader goes on where the old one was. */
export interface JobScheduleStatus {
  /** The schedule that `settled_until_ms` is about, as text; when the spec has another, counting starts anew. */
  readonly schedule: string;
  /** Every scheduled time up to here has had its run or was passed over; none is looked at again. */
  readonly settledUntilMs: number;
  /** The last scheduled time that was passed over, and why. Absent when none was, or when none can be worked out. */
  readonly skippedAtMs?: number;
  readonly skipReason: string;
}

export interface JobStatus {
  /** Number of the latest run; 0 before the first. */
  readonly iteration: number;
  /** Oldest first: those that run, the latest, and as many ended ones as are kept. */
  readonly runs: readonly JobRun[];
  /** Absent without a schedule. */
  readonly schedule?: JobScheduleStatus;
}

/** A part of an object that has another value. */
export interface FieldChange {
  /** Names from the object down to the part: ["task", "container", "image"]. A list counts as one part. */
  readonly path: readonly string[];
  /** The value, as JSON. Absent: there is no such part. */
  readonly value?: string;
}

/** One spec that a service has had. A change of nothing but the number of replicas makes no new version. */
export interface ServiceVersion {
  readonly version: number;
  /**
   * What makes its spec of the next younger version's. A service is written whole with each step of its updates, and
   * former specs in full would be the most of it.
   */
  readonly changes: readonly FieldChange[];
  /** Since when the service had it. */
  readonly sinceAtMs: number;
  /** The version that was rolled back to with it. Absent: it was none of the former. */
  readonly rolledBackTo?: number;
  /** How far it had been brought to the tasks when the next version took its place. Absent: there was nothing to change. */
  readonly updateStatus?: UpdateStatus;
  /** What tasks made from it carry. */
  readonly specVersion: number;
}

/** Which specs a service has had. */
export interface ServiceHistory {
  /** The present one's number, from 1. */
  readonly version: number;
  /** This and the next as in ServiceVersion. */
  readonly sinceAtMs: number;
  readonly rolledBackTo?: number;
  /** Youngest first; at most ten, and fewer when they are large. */
  readonly former: readonly ServiceVersion[];
}

/** What came of looking at an autoscaled service. */
export type AutoscaleOutcome =
  /** Replicas were added. */
  | 'scaled-up'
  | 'scaled-down'
  /** There are as many as are needed. */
  | 'steady'
  /** As many as are allowed; more would be needed. */
  | 'at-maximum'
  /** As few as are allowed; fewer would do. */
  | 'at-minimum'
  /** Another number is wanted, and a cooldown is awaited. */
  | 'cooling-down'
  /** A target has not been measured, so nothing is taken away. */
  | 'unmeasured';

/** Written when the outcome changes, and every five minutes when its figures do. */
export interface AutoscaleStatus {
  readonly outcome: AutoscaleOutcome;
  /** The measures and what follows from them, for people. */
  readonly reason: string;
  readonly decidedAtMs: number;
  /** The last time that the number of replicas was changed, the numbers before and after, and why. Absent: never. */
  readonly lastChange?: AutoscaleChange;
}

export interface AutoscaleChange {
  readonly fromReplicas: number;
  readonly toReplicas: number;
  readonly atMs: number;
  readonly reason: string;
}

export interface Service {
  readonly id: string;
  readonly meta: Meta;
  readonly spec: ServiceSpec;
  /** Rises by one each time the task spec changes; a task made from an older one is out of date. */
  readonly specVersion: number;
  readonly endpoint: Endpoint;
  /** Absent before the first update. */
  readonly updateStatus?: UpdateStatus;
  /** Jobs only; absent until the orchestrator has looked at the service. */
  readonly jobStatus?: JobStatus;
  /** Absent before the first change: the spec is then version 1, as old as the service. */
  readonly history?: ServiceHistory;
  /** With which its nodes pull its image. Not part of the spec: they may be renewed under running tasks. */
  readonly registryCredentials?: RegistryCredentials;
  /** Autoscaled services only; absent until they are first decided about. */
  readonly autoscaleStatus?: AutoscaleStatus;
}

/** One attempt to run a service's container on one node. Never revived: replaced. */
export interface Task {
  readonly id: string;
  readonly meta: Meta;
  readonly serviceId: string;
  /** The service's name when the task was made. */
  readonly serviceName: string;
  /** The place among the replicas (for a job, within its run), from 1; 0 for a task of a global service. */
  readonly slot: number;
  /** Empty until scheduled. A global service's task has it from the start. */
  readonly nodeId: string;
  readonly spec: TaskSpec;
  /** The service's when the task was made. */
  readonly specVersion: number;
  /**
   * What the managers want of it: READY (prepared, not started), RUNNING, SHUTDOWN or REMOVE; COMPLETE once a job's
   * task has completed.
   */
  readonly desiredState: TaskState;
  readonly status: TaskStatus;
  /** Empty until the allocator has given it addresses. */
  readonly networks: readonly NetworkAttachment[];
  /** The service's ports when the task was made. */
  readonly ports: readonly PortConfig[];
  /** A replacement may not start before this time (restart delay). Absent: at once. */
  readonly startNotBeforeMs?: number;
  /** The ended task this one replaces in its slot. Empty for a first one. */
  readonly replacesTaskId: string;
  /** The run of its job that it belongs to. Absent for a task of a service that is no job. */
  readonly jobIteration?: number;
  /**
   * Why it is not to start yet: "crash-loop" or "dependency", a colon, and a sentence for people. On an ended task: why
   * its successor is yet to come. Absent: nothing but its own preparations, its predecessor and a node hold it up.
   */
  readonly holdReason?: string;
  /** Absent for a task that does not follow one that ended by itself. */
  readonly restarts?: RestartRecord;
  /** What the scheduler took for it of its node's generic resources; named ones with their names. Absent: none. */
  readonly assignedResources?: GenericResources;
  /**
   * Why the managers told it to stop, where nobody asked for it: "displaced by a task of service "db", which has
   * priority 100". Absent: its service or its node is the reason.
   */
  readonly stopReason?: string;
  /** On a task that is to move: where to. On one that has moved there, or could not: its own node. */
  readonly relocation?: Relocation;
  /** What the scheduler chose for its mounts of type cluster. Absent: there are none. */
  readonly volumes?: TaskVolumes;
  /** The service's when the task was made, for templates. Absent: it had none, or no template can ask for them. */
  readonly serviceLabels?: ServiceLabels;
}

export interface ServiceLabels {
  readonly items: Readonly<Record<string, string>>;
}

/** Where a task is to be, which is not where its slot was. */
export interface Relocation {
  readonly nodeId: string;
  /** When it was decided. */
  readonly atMs: number;
  /** Why, for people. */
  readonly reason: string;
}

/** How often the tasks of a slot ended by themselves before a task, all made from the same version of the task spec. */
export interface RestartRecord {
  /** Since the service's task spec last changed. */
  readonly count: number;
  /** In a row, each before it had run long enough to count as stable. */
  readonly inARow: number;
}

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
  /** Absent unless the spec asks for IPv6, and until allocated. */
  readonly ipv6?: Ipv6Subnet;
  /** Of an attachable network: what each node may give to containers that are not tasks. At most one for a node. */
  readonly addressBlocks: readonly AddressBlock[];
  /** Why the network has no subnet yet, or why a node has no block; empty when nothing is wrong. */
  readonly allocationError: string;
}

/** What only some containers may know. All but its labels stays as it is; another value is another secret. */
export interface Secret {
  readonly id: string;
  readonly meta: Meta;
  readonly spec: SecretSpec;
}

/** A file for containers that is no secret. All but its labels stays as it is. */
export interface Config {
  readonly id: string;
  readonly meta: Meta;
  readonly spec: ConfigSpec;
}

export interface JoinTokens {
  readonly worker: string;
  readonly manager: string;
}

export interface RootCa {
  /** PEM. */
  readonly certificate: string;
  /** PEM. Never leaves the managers: redacted in every answer. */
  readonly privateKey: string;
  readonly joinTokens: JoinTokens;
}

/** The one object that stands for the cluster itself. */
export interface Cluster {
  readonly id: string;
  readonly meta: Meta;
  readonly spec: ClusterSpec;
  readonly rootCa: RootCa;
  /** The network that services join when they name none. */
  readonly defaultNetworkId: string;
  /** Behaviour that every member understands. Rises only when all of them do. */
  readonly featureLevel: number;
  /** An operator wants the tasks rebalanced once, and it is not done yet. */
  readonly rebalanceRequestedAtMs?: number;
}
