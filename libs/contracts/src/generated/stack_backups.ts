// Generated from proto/ by `npm run contracts`. Do not edit.

import type { Rpc } from '../rpc.ts';
import type { VolumeSnapshot } from './backups.ts';
import type { RevisionOrigin, StackRevision } from './stacks.ts';
import type { VolumeOperation } from './volume_operations.ts';

/** Callers: operators. VolumeOperations watches and cancels what these calls start. */
export interface StackBackupsMethods {
  /** Starts a backup of the stack's pinned volumes. FAILED_PRECONDITION if one of them cannot be read now. */
  readonly backUpStack: Rpc<'one-one', BackUpStackRequest, BackUpStackResponse>;
  /** Callers: viewers. */
  readonly listStackBackups: Rpc<'one-one', ListStackBackupsRequest, ListStackBackupsResponse>;
  /** Starts a verification of each part of a backup. */
  readonly verifyStack: Rpc<'one-one', VerifyStackRequest, VerifyStackResponse>;
  /** Starts to bring back a backup's data and its revision together, or what the latest such restore replaced. */
  readonly restoreStack: Rpc<'one-one', RestoreStackRequest, RestoreStackResponse>;
}

/** A backup of which the repository has every part. */
export interface StackBackup {
  readonly id: string;
  readonly stack: string;
  /** That of its oldest part. */
  readonly takenAtMs: number;
  /** The cluster that took it. */
  readonly clusterId: string;
  /** The revision that was running. 0 if the stack was too large to be recorded. */
  readonly revision: number;
  /** That revision's Git commit, as "stack history" shows it. Empty for none. */
  readonly commit: string;
  /** The cluster still has that revision, so a restore can return to it. */
  readonly hasRevision: boolean;
  /** The revision before whose deploy it was taken. */
  readonly beforeRelease?: number;
  /** One for each volume, ordered by name. */
  readonly parts: readonly VolumeSnapshot[];
  /** True if every part has passed its latest verification, and false if one has failed it. */
  readonly verified?: boolean;
}

export interface BackUpStackRequest {
  readonly stack: string;
  /** Accepts an empty volume although its previous backup had files. */
  readonly allowEmpty: boolean;
  /** That of BeginDeployRequest, for a deploy that has not changed anything yet. Its revision then names the backup. */
  readonly deployToken: string;
}

export interface BackUpStackResponse {
  /**
   * When it has succeeded, its parameter `backup` is the backup's ID. Absent with `busy_with`, and for a deploy whose
   * stack has no data yet.
   */
  readonly operation?: VolumeOperation;
  /** For a deploy: an operation on one of the volumes. Call again when that has ended. */
  readonly busyWith?: VolumeOperation;
  readonly warnings: readonly string[];
}

export interface ListStackBackupsRequest {
  /** Empty for all of the caller's stacks. */
  readonly stack: string;
  /** 1 to 1000; 0 means 1000. Without it the answer is the whole list, and fails if that exceeds 2 MiB. */
  readonly pageSize?: number;
  /** From the previous response. Empty for the first page. OUT_OF_RANGE after a minute, or a change of leader. */
  readonly pageToken?: string;
}

export interface ListStackBackupsResponse {
  /** Oldest first. */
  readonly backups: readonly StackBackup[];
  /** The named stack's backups that have failed since its last success, newest first. On the first page only. */
  readonly failures: readonly VolumeOperation[];
  /** Unset on the last page. All pages are from one reading of the repository. */
  readonly nextPageToken?: string;
}

export interface VerifyStackRequest {
  readonly stack: string;
  /** An ID, or its start. Default: the latest. */
  readonly backup: string;
}

export interface VerifyStackResponse {
  readonly backup: StackBackup;
  /** Each ends by itself. When one has succeeded, its notes say what it proved. */
  readonly operations: readonly VolumeOperation[];
  readonly warnings: readonly string[];
}

export interface RestoreStackRequest {
  readonly stack: string;
  /**
   * An ID, its start, or "latest". Default: the newest that this cluster took, or else the newest of the only cluster
   * that has any. The default is refused if it has failed its verification, or if a volume's node is lost and another
   * node has newer data.
   */
  readonly backup: string;
  /** The stack that the backup was taken of. Default: `stack`. Another one implies `data_only`. */
  readonly source: string;
  /** Keeps the running revision. */
  readonly dataOnly: boolean;
  /** In place of a backup, swaps back the data that the stack's latest restore replaced. */
  readonly undo: boolean;
  /** In place of `backup`: the one that the deploy after a revision took. */
  readonly beforeRelease?: ReleaseBackup;
  /** Volumes that keep their present data, by name or by key. */
  readonly skipped: readonly string[];
  /** As in RestoreVolumeRequest. */
  readonly allowIncomplete: boolean;
  /** Checks everything, and starts nothing. */
  readonly validateOnly: boolean;
  /** As in RollBackStackRequest. */
  readonly timeoutMs?: number;
  readonly origin?: RevisionOrigin;
  /** As in Operation. */
  readonly command?: string;
}

export interface ReleaseBackup {
  /** Default: the last revision that succeeded before the stack's newest deploy. */
  readonly toNumber?: number;
}

export interface RestoreStackResponse {
  /** Absent with `validate_only`. If it succeeds and is not `unhealthy`, the stack has converged. */
  readonly operation?: VolumeOperation;
  /** Absent in an undo. */
  readonly backup?: StackBackup;
  /** What was written after this time leaves the stack. */
  readonly dataAtMs: number;
  /** The volumes whose data is replaced, sorted. */
  readonly volumes: readonly string[];
  /** The revision that runs afterwards. Absent if the running one stays. */
  readonly revision?: StackRevision;
  readonly warnings: readonly string[];
}
