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

export interface VolumeOperation {
  readonly id: string;
  readonly kind: VolumeOperationKind;
  /** Where the data is going. Empty for a backup. */
  readonly targetNodeId: string;
  /** While set, the volume's tasks are stopped, and no task or container starts with it. */
  readonly stopsUsers: boolean;
}

/** Operations that have ended, newest first. */
export interface VolumeOperationHistory {
  readonly items: readonly VolumeOperation[];
}

export interface MoveVolumeRequest {
  readonly name: string;
}

export interface MoveVolumeResponse {
  readonly operation: VolumeOperation;
}

export interface WatchVolumeOperationRequest {
  readonly name: string;
}

export interface WatchVolumeOperationResponse {
  readonly operation: VolumeOperation;
}

export interface CancelVolumeOperationRequest {
  readonly name: string;
}

export type CancelVolumeOperationResponse = Readonly<Record<never, never>>;
