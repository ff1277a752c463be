// Generated from proto/ by `npm run contracts`. Do not edit.

import type { Rpc } from '../rpc.ts';

/** Callers: operators. */
export interface VolumeOperationsMethods {
  /** Starts to move a volume to another node. */
  readonly moveVolume: Rpc<'one-one', MoveVolumeRequest, MoveVolumeResponse>;
  /** Reports an operation's progress until it has ended. */
  readonly watchVolumeOperation: Rpc<'one-stream', WatchVolumeOperationRequest, WatchVolumeOperationResponse>;
  /** Ends a volume's operation early. The volume stays as it was before the operation. */
  readonly cancelVolumeOperation: Rpc<'one-one', CancelVolumeOperationRequest, CancelVolumeOperationResponse>;
}

export type VolumeOperationKind =
  | 'move'
  | 'backup'
  | 'restore';

export type VolumeOperationState =
  | 'running'
  | 'succeeded'
  | 'failed'
  | 'cancelled';

/** A move, backup, restore or verification. Each of its volumes has the same record in its pin. */
export interface VolumeOperation {
  readonly id: string;
  readonly kind: VolumeOperationKind;
  /** Where the data is going. Empty for a backup. */
  readonly targetNodeId: string;
  /**
   * While set, the volume's tasks are stopped, and no task or container starts with it. A stack's restore stops all
   * of the stack's tasks.
   */
  readonly stopsUsers: boolean;
  readonly state: VolumeOperationState;
  /**
   * The current step, or the last one. It starts as "waiting". A move continues with "copying", possibly
   * "catching-up", "stopping", "final-copy", "verifying", "installing" and "starting". A move or restore that is
   * taken back ends with "reverting" and "reverted". A stack's restore has "releasing" before "starting".
   */
  readonly phase: string;
  /** Names of the volumes, sorted. */
  readonly volumes: readonly string[];
  /** The pin's node when the operation started. Empty if it had none. */
  readonly sourceNodeId: string;
  readonly startedAtMs: number;
  /** 0 while it runs. */
  readonly endedAtMs: number;
  /** Why it failed. */
  readonly error: string;
  /** What the user should know about the result, such as where a replaced copy is kept. */
  readonly notes: readonly string[];
  /** Arguments and intermediate results, which depend on the kind. Never secrets. */
  readonly parameters: Readonly<Record<string, string>>;
  readonly cancelRequested: boolean;
  /** Standalone containers on the source node that it has stopped, and must start again. */
  readonly stoppedContainerIds: readonly string[];
  /** It has ended, but may have left helper containers or staging volumes on a node. The leader removes them. */
  readonly needsCleanup: boolean;
  /** It is a verification. Its kind is BACKUP, because earlier clients reject a kind that they do not know. */
  readonly verifies?: boolean;
  /** When it last stopped or paused the volumes' users, and when it let them run again. The second is unset until then. */
  readonly stoppedAtMs?: number;
  readonly resumedAtMs?: number;
  /** Set if it has done its work on the data, but a service is not healthy: which one, and why. */
  readonly unhealthy?: string;
  /**
   * Set if it is a part of a stack's backup or restore. The parts advance and end together. Calls return them as one
   * operation, which has this ID and all of their volumes.
   */
  readonly stack?: StackOperation;
  /** Unset if its messages quote nothing. */
  readonly quoted?: QuotedOutput;
}

export interface StackOperation {
  readonly id: string;
  readonly name: string;
}

/** What the messages of a record quote from commands, tasks and logs. Viewers get the messages without it. */
export interface QuotedOutput {
  readonly outputs: readonly string[];
}

/** Operations that have ended, newest first. */
export interface VolumeOperationHistory {
  readonly items: readonly VolumeOperation[];
}

export interface MoveVolumeRequest {
  /** Volumes that a service mounts together with this one move too. */
  readonly name: string;
  /** The target's host name or ID. Empty to let the cluster choose. */
  readonly node: string;
}

export interface MoveVolumeResponse {
  readonly operation: VolumeOperation;
  /** Unset if there are none. */
  readonly warnings?: MoveWarnings;
}

/** What may surprise the user about a move that was accepted, such as two members of a service on one node. */
export interface MoveWarnings {
  readonly items: readonly string[];
}

export interface WatchVolumeOperationRequest {
  readonly name: string;
  /** Empty for the running operation, or else the latest one. */
  readonly operationId: string;
}

export interface WatchVolumeOperationResponse {
  readonly operation: VolumeOperation;
  /** Progress of the current phase. Both are 0 if unknown. */
  readonly doneBytes: number;
  readonly totalBytes: number;
  /** The host name of the node that the operation is waiting for. Empty if none. */
  readonly awaitedNode: string;
  /** Anything else that it is waiting for, as the end of the sentence "waiting for …". */
  readonly awaited?: string;
}

export interface CancelVolumeOperationRequest {
  readonly name: string;
}

export interface CancelVolumeOperationResponse {
  /** It ends shortly afterwards. */
  readonly operation: VolumeOperation;
}
