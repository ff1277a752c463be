// Generated from proto/ by `npm run contracts`. Do not edit.

import type { Rpc } from '../rpc.ts';
import type { BackupScheduleStatus } from './backups.ts';
import type { EndedOperations, ImageChange, Operation } from './operations.ts';
import type { RevisionOrigin } from './stacks.ts';
import type { Meta } from './types.ts';

export interface UpgradesMethods {
  /** From what the registries last answered. Callers: viewers. */
  readonly listImageUpdates: Rpc<'one-one', ListImageUpdatesRequest, ListImageUpdatesResponse>;
  /** Asks the registries first, except those that have asked for a pause. Callers: operators. */
  readonly checkImageUpdates: Rpc<'one-one', CheckImageUpdatesRequest, CheckImageUpdatesResponse>;
  /**
   * Asks the registries, and starts to install the stack's newer images. The leader carries that out. ABORTED while
   * the stack has another operation. FAILED_PRECONDITION if it is not healthy, if it cannot be backed up, or if
   * nothing is newer and a registry has not answered. Callers: operators.
   */
  readonly upgradeStack: Rpc<'one-one', UpgradeStackRequest, UpgradeStackResponse>;
  /** Callers: operators. */
  readonly getUpgrade: Rpc<'one-one', GetUpgradeRequest, GetUpgradeResponse>;
}

export interface ListImageUpdatesRequest {
  /** Default: all of the caller's services, also those outside stacks. */
  readonly stack: string;
}

export interface ListImageUpdatesResponse {
  /** The services whose image is outdated, or not known to be current, ordered by name. */
  readonly updates: readonly ImageUpdate[];
  /** The other services that follow a registry's tag. */
  readonly currentCount: number;
}

/** As ListImageUpdatesRequest. */
export interface CheckImageUpdatesRequest {
  readonly stack: string;
}

/** As ListImageUpdatesResponse. */
export interface CheckImageUpdatesResponse {
  readonly updates: readonly ImageUpdate[];
  readonly currentCount: number;
}

export interface ImageUpdate {
  /** Empty outside a stack. */
  readonly stack: string;
  readonly service: string;
  /** The image's name and tag. */
  readonly tag: string;
  /** When the newer image was first seen. Unset if it is unknown whether there is one. */
  readonly sinceAtMs?: number;
  /** Why it is unknown, or why an upgrade leaves the service out unless it is named. Usually empty. */
  readonly note: string;
}

export interface UpgradeStackRequest {
  readonly stack: string;
  /**
   * Names with or without the stack's prefix. Default: all that no label leaves out, without images that were rolled
   * back. Services that share a tag with a named one are added.
   */
  readonly services: readonly string[];
  readonly withoutBackup: boolean;
  /** Overrides the stack's declared way back with RESTORE. */
  readonly restoreOnFailure: boolean;
  /** As in RollBackStackRequest. */
  readonly timeoutMs?: number;
  /** Its commit is ignored. */
  readonly origin?: RevisionOrigin;
  /** Only plans. */
  readonly validateOnly: boolean;
  /** The `after` images of a plan that the user has seen. ABORTED if the upgrade would install others. */
  readonly plannedImages: readonly string[];
  /** As in Operation. */
  readonly command?: string;
}

export interface UpgradeStackResponse {
  /** Absent if nothing is newer. With `validate_only`, it has not started. */
  readonly upgrade?: Upgrade;
  readonly warnings: readonly string[];
}

export interface GetUpgradeRequest {
  readonly stack: string;
}

export interface GetUpgradeResponse {
  /** The stack's latest. */
  readonly upgrade?: Upgrade;
}

export type UpgradePhase =
  /** A node gets each image. */
  | 'fetching'
  /** The proxies show the maintenance page, and finish their requests. */
  | 'closing'
  | 'backing-up'
  | 'releasing'
  | 'rolling-back'
  | 'restoring'
  | 'ended';

export type UpgradeOutcome =
  | 'succeeded'
  /** It failed before it changed a service. */
  | 'not-started'
  /** The release failed, and the former images run again. */
  | 'rolled-back'
  /** The release failed, and the former images run again on the backup's data. */
  | 'restored'
  /** The release did not succeed, and the stack needs a user's decision. */
  | 'stopped';

/** A view of an Operation whose kind is UPGRADE. */
export interface Upgrade {
  readonly id: string;
  /** "schedule" for a scheduled one. */
  readonly user: string;
  readonly isScheduled: boolean;
  readonly origin?: RevisionOrigin;
  /** Each after the services that it depends on. */
  readonly changes: readonly ImageChange[];
  readonly takesBackup: boolean;
  /** Only with a backup. */
  readonly restoresOnFailure: boolean;
  readonly timeoutMs: number;
  readonly phase: UpgradePhase;
  readonly startedAtMs: number;
  /** Its release. */
  readonly revision?: number;
  readonly backupId?: string;
  /** It has put the stack into maintenance, and ends that. */
  readonly ownsMaintenance: boolean;
  /** Set when it has ended. */
  readonly outcome?: UpgradeOutcome;
  readonly endedAtMs?: number;
  /** What the outcome means for the stack, and what to do. Viewers and receivers get it too. */
  readonly summary: string;
  /** The error of a backup, release or restore, which may quote a program's output. */
  readonly error: string;
  /** The backup or restore that it waits for, as in StackOperation. */
  readonly operationId?: string;
}

/** A stack's operations of all kinds. Exists while it has services, once it has had one or a schedule for upgrades. */
export interface StackUpgrades {
  /** The stack's name. */
  readonly id: string;
  readonly meta: Meta;
  /** Where release 0.5.0 has stored an upgrade. The leader turns it into an operation. */
  readonly latest?: Upgrade;
  readonly schedule?: BackupScheduleStatus;
  /** The stack's only lock. */
  readonly running?: Operation;
  readonly ended?: EndedOperations;
}

/** What a registry last said about a tag that services run. */
export interface TagCheck {
  /** NAME:TAG, as the services have it. */
  readonly id: string;
  readonly meta: Meta;
  readonly checkedAtMs: number;
  /** Empty if the registry has never answered. */
  readonly digest: string;
  /** The services' digests that are this image for the platforms of all nodes. */
  readonly currentDigests: readonly string[];
  /** When each of their other digests was first found outdated. */
  readonly outdated: readonly OutdatedDigest[];
  /** Why the last check has failed. The digests are then those of the check before. */
  readonly error: string;
  /** After HTTP 429, no tag of the registry is checked before this time. */
  readonly pausedUntilMs?: number;
}

export interface OutdatedDigest {
  readonly digest: string;
  readonly sinceAtMs: number;
}
