// Generated from proto/ by `npm run contracts`. Do not edit.

import type { Rpc } from '../rpc.ts';
import type { BackupSchedule, VerifiedBackup } from './backups.ts';
import type { ProjectMount } from './types.ts';

/** Callers: operators. */
export interface VolumePinsMethods {
  /** Lists local volumes with their pins, copies and users. */
  readonly listLocalVolumes: Rpc<'one-one', ListLocalVolumesRequest, ListLocalVolumesResponse>;
  /** Gives up a volume's data, so that its next task starts empty. Deletes nothing. */
  readonly releaseVolume: Rpc<'one-one', ReleaseVolumeRequest, ReleaseVolumeResponse>;
  /** Pins a volume to a node that has a copy of it. */
  readonly adoptVolume: Rpc<'one-one', AdoptVolumeRequest, AdoptVolumeResponse>;
  /** Looks at paths on nodes. Callers: admins. */
  readonly inspectHostPaths: Rpc<'one-one', InspectHostPathsRequest, InspectHostPathsResponse>;
  /** Deletes one node's copy of a volume, and the containers of ended tasks that refer to it. Never the pinned copy. */
  readonly removeVolumeCopy: Rpc<'one-one', RemoveVolumeCopyRequest, RemoveVolumeCopyResponse>;
  /**
   * Deletes every copy of a volume, and its pin. Its backups stay. FAILED_PRECONDITION if a service or a container
   * mounts it, an operation is in progress, or a node with a copy does not answer.
   */
  readonly removeLocalVolume: Rpc<'one-one', RemoveLocalVolumeRequest, RemoveLocalVolumeResponse>;
}

export type LocalVolumeState =
  /** Its data is on one node, and its users run there. */
  | 'pinned'
  /** Each node has its own copy. */
  | 'unpinned'
  /** Its next user starts with an empty volume. */
  | 'released'
  /** Its node's engine no longer has it. */
  | 'missing'
  | 'node-down'
  | 'node-removed'
  | 'moving'
  | 'backing-up'
  | 'restoring';

/** A named volume of the nodes' engines. */
export interface LocalVolume {
  readonly name: string;
  readonly state: LocalVolumeState;
  /** The node that it is pinned to, which may have left the cluster. Both are empty without one. */
  readonly nodeId: string;
  readonly hostname: string;
  /** Empty for none. */
  readonly stack: string;
  /** Empty if unknown. */
  readonly driver: string;
  /** The values are redacted for viewers. */
  readonly driverOptions: Readonly<Record<string, string>>;
  readonly labels: Readonly<Record<string, string>>;
  /** The pinned copy first. */
  readonly copies: readonly LocalVolumeCopy[];
  /** Names of the services and standalone containers that mount it. */
  readonly services: readonly string[];
  readonly containers: readonly string[];
  /** When its last backup was taken. Unset if the present repository has none. */
  readonly backedUpAtMs?: number;
  /** What to do about its state. Empty if nothing is needed. */
  readonly remedy: string;
  /** Unset without a schedule. */
  readonly backupSchedule?: BackupSchedule;
  readonly verifySchedule?: BackupSchedule;
  /** The newest backup that has passed a verification. */
  readonly verified?: VerifiedBackup;
  /** A verification is in progress. It does not change the state. */
  readonly verifying?: boolean;
  /** Why it is not known whether the pinned copy is the newest. No task starts with the volume until then. */
  readonly doubt?: string;
  /** Its latest verification failed. */
  readonly verificationFailed?: boolean;
  /** When the last backup was taken by its node's clock. Set only if that contradicts `backed_up_at_ms`. */
  readonly backedUpAtNodeMs?: number;
  /** Its key or path in its stack's file, such as pgdata or ./db. Unset outside a stack. */
  readonly key?: string;
}

export interface LocalVolumeCopy {
  /** Its name on the engine. Data that a move or a restore has set aside has a name of its own. */
  readonly name: string;
  readonly nodeId: string;
  readonly hostname: string;
  /** It is not the data that the volume's pin refers to. */
  readonly stale: boolean;
  /** False if the node did not answer, and the copy is known from its last report. */
  readonly confirmed: boolean;
  /** Unset if it was not asked for, or the engine did not measure it in time. */
  readonly sizeBytes?: number;
  /** Unset if unknown. */
  readonly createdAtMs?: number;
  /** For a stale copy, until when it held the volume's current data. Unset if unknown. */
  readonly currentUntilMs?: number;
  /** It is stale, but may have newer data than the pinned copy, or than the last backup while that copy is out of reach. */
  readonly newer?: boolean;
  /** It is the data that the latest restore replaced, which UndoVolumeRestore swaps back. */
  readonly replacedByRestore?: boolean;
}

export interface ListLocalVolumesRequest {
  /** Only these volumes. Default: all. */
  readonly names: readonly string[];
  /** Have the engines measure the copies, for a few seconds at most. */
  readonly withSizes: boolean;
  /** Answer from this manager's state, without a quorum. */
  readonly stale?: boolean;
}

export interface ListLocalVolumesResponse {
  /** Ordered by name. Anonymous volumes are left out, unless the request names them. */
  readonly volumes: readonly LocalVolume[];
  /** Why the list may be incomplete. */
  readonly warnings: readonly string[];
}

export interface ReleaseVolumeRequest {
  readonly name: string;
}

export interface ReleaseVolumeResponse {
  /** The node that it was pinned to, or without a pin those with a copy. Empty if it had been released already. */
  readonly formerHostname: string;
}

export interface AdoptVolumeRequest {
  readonly name: string;
  /** Hostname or ID. */
  readonly node: string;
  /** A pinned bind mount. Its volume is created on the node, which must have the path. Callers: admins. */
  readonly hostPath?: ProjectMount;
}

export interface AdoptVolumeResponse {
  readonly hostname: string;
}

export interface RemoveVolumeCopyRequest {
  /** The copy's name on the engine. */
  readonly name: string;
  /** Hostname or ID. */
  readonly node: string;
  /** Delete it even if the pinned copy is missing or out of reach, so that this one may be the last. */
  readonly force: boolean;
}

export type RemoveVolumeCopyResponse = Readonly<Record<never, never>>;

export interface RemoveLocalVolumeRequest {
  readonly name: string;
}

export type RemoveLocalVolumeResponse = Readonly<Record<never, never>>;

export interface InspectHostPathsRequest {
  readonly paths: readonly string[];
}

export interface InspectHostPathsResponse {
  /** Nodes that cannot be asked are left out. */
  readonly findings: readonly HostPathFinding[];
}

export interface HostPathFinding {
  readonly nodeId: string;
  readonly path: string;
  readonly kind: HostPathKind;
  /** It is on a network file system, or would be created on one. */
  readonly isShared: boolean;
}

export type HostPathKind =
  | 'missing'
  /** A folder without entries. */
  | 'empty'
  | 'folder'
  | 'file'
  /** A socket, FIFO or device. */
  | 'special';
