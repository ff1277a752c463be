// Generated from proto/ by `npm run contracts`. Do not edit.

import type { FailedPaths, ImageTransfer, TaskState } from './types.ts';

export type Verdict =
  | 'progressing'
  | 'succeeded'
  | 'failed'
  /** The service was removed, or another change replaced the watched one. */
  | 'superseded';

/** What keeps a service from its desired state. */
export type WaitCause =
  /** A move, backup or restore holds its volume. */
  | 'volume-operation'
  /** A task cannot run where its volume is. */
  | 'volume'
  /** No node fits a task. */
  | 'placement'
  | 'dependency'
  /** A task has failed, and its restart policy allows no other. */
  | 'ended'
  /** A task runs, but a port of its routes accepts no connection. */
  | 'closed-port'
  | 'restarting'
  | 'node-down'
  /** A job or a migration is running. */
  | 'working'
  /** A task is being placed, pulled or started, or is not healthy yet. */
  | 'starting'
  /** Tasks are still to be replaced or stopped. */
  | 'updating'
  /** Every task serves, but not yet for the monitor period. */
  | 'monitoring';

export type ServiceFailure =
  | 'timeout'
  | 'crash-loop'
  /** A task or a job's run has failed, and is not tried again. */
  | 'given-up'
  | 'paused'
  | 'rolled-back'
  /** It waits for a service that has failed. */
  | 'blocked';

export interface ServiceState {
  readonly serviceId: string;
  readonly verdict: Verdict;
  /** Set if the verdict is FAILED. */
  readonly failure?: ServiceFailure;
  /** Unset if nothing is missing. */
  readonly wait?: ServiceWait;
  /** The verdict in words. */
  readonly message: string;
  /** Replicas, eligible nodes, or the completions of a job's run. */
  readonly desiredCount: number;
  /** Slots that serve the current spec, or have completed it. */
  readonly settledCount: number;
  /** Slots that serve any version. */
  readonly servingCount: number;
  readonly completedCount: number;
  /** Tasks that are still to be stopped. */
  readonly surplusCount: number;
  /** Since when no task has served, although one should. */
  readonly outageSinceAtMs?: number;
  /** A replica has exited several times in a row, and has not run for a minute since. */
  readonly unstable: boolean;
  /** Of the task that exited last. Empty if none has. */
  readonly lastError: string;
  /** The task whose log best explains a failure. */
  readonly suspectTaskId?: string;
  /** What nodes say about tasks that run all the same. */
  readonly warnings: readonly string[];
  /** Only in JudgeServices. A large service lists only some of its unsettled slots. */
  readonly slots: readonly SlotProgress[];
  /** Only in JudgeServices. Unset if there are none. */
  readonly transfers?: NodeTransfers;
  /** Set if it has failed because its tasks answered with 5xx. */
  readonly failedPaths?: FailedPaths;
  /** Only in JudgeServices. Set if all have succeeded, but it, or a routed service in front of it, answers with 5xx. */
  readonly answersWarning?: string;
  /** Set if the first task on a new volume has failed since the change, and that does not fail the change. */
  readonly firstStartWarning?: string;
}

/** The copies of a service's image that are under way, or have finished since the watched change. */
export interface NodeTransfers {
  /** At most one for each node. A large service lists only some, unfinished ones first. */
  readonly items: readonly NodeTransfer[];
}

export interface NodeTransfer {
  readonly nodeId: string;
  readonly nodeName: string;
  readonly image: string;
  readonly transfer: ImageTransfer;
}

export interface ServiceWait {
  readonly cause: WaitCause;
  readonly text: string;
  readonly sinceAtMs: number;
  /** The node that is down, or that has the volume. */
  readonly nodeId?: string;
  /** The name of the dependency. */
  readonly service?: string;
}

/** One replica, or one node of a global service. */
export interface SlotProgress {
  /** The slot's number or the node's ID. */
  readonly key: string;
  /** "2/3", or the node's name. */
  readonly label: string;
  /** Of the task that is to stay there. NEW if there is none yet. */
  readonly state: TaskState;
  /** Why it is not settled. Empty if nothing is known to be wrong. */
  readonly error: string;
  readonly isSettled: boolean;
  /** Set while only a task of an earlier spec occupies the slot: that task's state. */
  readonly previousState?: TaskState;
}

/** A change of a service whose result somebody waits for. */
export interface WatchedChange {
  readonly serviceId: string;
  /** The spec version that the change left. */
  readonly specVersion: number;
  /** The change is superseded if the service gets another image. */
  readonly image?: string;
  /** The run of a job. Default: that of the spec version. If it is set for a one-shot service, that must complete. */
  readonly iteration?: number;
  /** The update was paused before, and the change does not need it to go on. */
  readonly toleratesPause?: boolean;
  /** Nothing was written, so the service need not settle again. */
  readonly unchanged?: boolean;
  /** The service is from a Compose file that gives it no restart policy. */
  readonly withoutRestartPolicy?: boolean;
}

export interface JudgeServicesRequest {
  /** At most 10,000. */
  readonly changes: readonly WatchedChange[];
  /** From the first response. Default: now. */
  readonly sinceAtMs?: number;
  /** A change fails after this long without progress. 0: never. */
  readonly timeoutMs: number;
}

export interface JudgeServicesResponse {
  /** In the order of the changes. */
  readonly states: readonly ServiceState[];
  readonly sinceAtMs: number;
}
