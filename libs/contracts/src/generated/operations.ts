// Generated from proto/ by `npm run contracts`. Do not edit.

import type { Platform } from './types.ts';

export type OperationKind =
  | 'deploy'
  | 'rollback'
  | 'upgrade'
  | 'restore';

export type OperationPhase =
  /** A deploy's client checks and uploads. For an upgrade, a node pulls each image. */
  | 'preparing'
  /** The proxies show the maintenance page, and finish their requests. The backup has copied what it can before that. */
  | 'closing'
  | 'backing-up'
  /** Its revision is applied, and then judged. */
  | 'releasing'
  /** That revision has failed, and another one takes the services back. */
  | 'rolling-back'
  /** The one phase of a restore. For other kinds, the revision has failed, and the backup comes back. */
  | 'restoring'
  | 'ended';

export type OperationOutcome =
  /** A deploy that had nothing to change has no revision. */
  | 'succeeded'
  /** It failed, or was cancelled, before it changed a service. */
  | 'not-started'
  /** The release failed, and the former services run again. */
  | 'rolled-back'
  /** The release failed, and the former services run again on the backup's data. */
  | 'restored'
  /** It did not succeed, and the stack stays as it is. */
  | 'stopped';

/** What follows a release that has failed. */
export type WayBack =
  | 'rollback'
  /** The routes are closed from the backup until the verdict, so that restoring it loses no visitor's write. */
  | 'restore';

export interface Operation {
  readonly id: string;
  readonly kind: OperationKind;
  /** "schedule" for a scheduled upgrade. Empty if the leader has found the operation under way. */
  readonly user: string;
  readonly phase: OperationPhase;
  /** The end of the sentence "It waits for …". Empty if it waits for nothing. */
  readonly awaited: string;
  readonly startedAtMs: number;
  /** Its release. Unset for a restore, and once it has ended without changing anything. */
  readonly revision?: number;
  readonly onFailure?: WayBack;
  readonly takesBackup?: boolean;
  /** Set once that backup has succeeded. */
  readonly backupId?: string;
  /** The backup or restore that it waits for, as in StackOperation. */
  readonly partId?: string;
  /** It has put the stack into maintenance, and ends that. */
  readonly ownsMaintenance?: boolean;
  /** As in DeployWatch. */
  readonly timeoutMs: number;
  /** The next deploy waits for its end. Otherwise that takes over once this one only awaits its verdict. */
  readonly isAwaited?: boolean;
  /** A hash of the command, by which a client recognises that its user has repeated it. */
  readonly command?: string;
  /** Why it is to end early, until the leader has acted on that. */
  readonly stopReason?: string;
  readonly isCancelled?: boolean;
  readonly isScheduled?: boolean;
  /** What an upgrade installs. Each comes after the services that it depends on. */
  readonly changes: readonly ImageChange[];
  /** A deploy's services, compressed, until they are written. Absent in every response. */
  readonly submission?: string;
  /** Set once they are. Of the operations that have ended, only the newest keeps it. */
  readonly writes?: DeployWrites;
  /** Set when it has ended. */
  readonly outcome?: OperationOutcome;
  readonly endedAtMs?: number;
  /** What the outcome means for the stack, and what to do. Viewers and receivers get it too. */
  readonly summary: string;
  /** The error of a write, backup, release or restore, which may quote a program's output. */
  readonly error: string;
}

export interface EndedOperations {
  /** Newest first. */
  readonly items: readonly Operation[];
}

/** What a deploy has done to services, by their names. The others are unchanged. */
export interface DeployWrites {
  readonly created: readonly string[];
  readonly updated: readonly string[];
  readonly removed: readonly string[];
  /** They are removed when the release has succeeded. */
  readonly retiring: readonly string[];
  /** The first 64 KiB of them. */
  readonly warnings: readonly string[];
}

export interface ImageChange {
  readonly service: string;
  /** NAME:TAG@DIGEST */
  readonly before: string;
  readonly after: string;
  /** Those of `after`. */
  readonly platforms: readonly Platform[];
}
