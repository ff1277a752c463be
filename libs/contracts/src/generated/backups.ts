// Generated from proto/ by `npm run contracts`. Do not edit.

import type { Rpc } from '../rpc.ts';
import type { QuotedOutput, VolumeOperation } from './volume_operations.ts';

/** Callers: operators. */
export interface BackupsMethods {
  /** Sets the repository, and the schedule for the cluster's own state. Callers: admins. */
  readonly updateBackupSettings: Rpc<'one-one', UpdateBackupSettingsRequest, UpdateBackupSettingsResponse>;
  /** Starts a backup of a volume. */
  readonly backUpVolume: Rpc<'one-one', BackUpVolumeRequest, BackUpVolumeResponse>;
  /** Lists a volume's snapshots in the repository. */
  readonly listVolumeBackups: Rpc<'one-one', ListVolumeBackupsRequest, ListVolumeBackupsResponse>;
  /** Starts to restore a volume, and the volumes that were saved together with it. */
  readonly restoreVolume: Rpc<'one-one', RestoreVolumeRequest, RestoreVolumeResponse>;
  /** Starts to swap back the data that the latest restore replaced. */
  readonly undoVolumeRestore: Rpc<'one-one', UndoVolumeRestoreRequest, UndoVolumeRestoreResponse>;
  /** Starts to restore a backup into scratch volumes, and to run a copy of the service on them. */
  readonly verifyVolume: Rpc<'one-one', VerifyVolumeRequest, VerifyVolumeResponse>;
  /** Sends a file or a directory of a backup, and changes nothing. NOT_FOUND if the backup lacks the path. */
  readonly fetchBackupFiles: Rpc<'one-stream', FetchBackupFilesRequest, FetchBackupFilesResponse>;
  /**
   * Saves what Control.BackUpCluster leaves out in the repository: the images and sent files of services that only the
   * cluster has. FAILED_PRECONDITION if there are any, and the repository is unset or unusable. Callers: admins.
   */
  readonly backUpArtifacts: Rpc<'one-stream', BackUpArtifactsRequest, BackUpArtifactsResponse>;
}

/** Stored beside the cluster's spec, because a client that does not know a field drops it when it writes the spec back. */
export interface BackupSettings {
  /** A restic repository. It never contains a password. */
  readonly repository: string;
  readonly passwordSecretId: string;
  /** A secret with NAME=value lines for restic's environment. Empty for none. */
  readonly credentialsSecretId: string;
  /** Unset if the cluster's state is not backed up. */
  readonly state?: StateBackups;
  /** When the leader last tried to delete unused data from the repository, or when the repository was set. */
  readonly prunedAtMs: number;
  /** Why that failed. Empty if it succeeded. */
  readonly pruneError: string;
  /** When a user last named the repository. If it lacks the backups that were taken since, it has vanished. */
  readonly setAtMs?: number;
  /** When the repository was set and had no backup of this cluster, so earlier ones are elsewhere. */
  readonly emptyAtMs?: number;
}

/** Scheduled backups of the cluster's state. */
export interface StateBackups {
  readonly schedule: BackupSchedule;
  readonly retention: BackupRetention;
  /** Encrypts the file before it leaves the leader. Unlike the repository's password, no worker receives it. */
  readonly passphraseSecretId: string;
  readonly status?: BackupScheduleStatus;
  /** Unset before the first successful backup. */
  readonly succeededAtMs?: number;
  /** The latest runs, newest first. */
  readonly runs: readonly StateBackupRun[];
  /** The repository that has the last successful backup, if another was set since. */
  readonly succeededIn?: string;
  /** As in VolumeBackupStatus. */
  readonly repositorySinceMs?: number;
}

export interface StateBackupRun {
  readonly endedAtMs: number;
  /** Empty if the run failed. */
  readonly snapshotId: string;
  /** Empty if the run succeeded. */
  readonly error: string;
  /** The images and sent files that a successful run could not save, and why. Only for admins. */
  readonly unsaved?: string;
}

export interface BackupSchedule {
  /** As in JobSchedule. */
  readonly cron: string;
  /** An IANA time zone. Default: UTC. */
  readonly timeZone: string;
}

/** Where a schedule stands. */
export interface BackupScheduleStatus {
  /** The schedule that the times belong to. */
  readonly schedule: BackupSchedule;
  /** When that schedule took effect. */
  readonly sinceMs: number;
  /** Scheduled times up to this one have been dealt with. */
  readonly handledUntilMs: number;
}

/** How many snapshots to keep: the last ones, and the last of each of so many hours, days, weeks, months and years. */
export interface BackupRetention {
  readonly last: number;
  readonly hourly: number;
  readonly daily: number;
  readonly weekly: number;
  readonly monthly: number;
  readonly yearly: number;
}

export type BackupMethod =
  /** Copies the files while the volume's users are stopped. */
  | 'stop'
  /** Copies the files while the volume's users are frozen. */
  | 'pause'
  /** Copies the files while they are in use. Not safe for a database. */
  | 'live'
  /** Saves the output of a command that runs in the service's task. */
  | 'dump';

/** How and when a service's volumes are backed up. */
export interface VolumeBackupPolicies {
  readonly items: readonly VolumeBackupPolicy[];
}

export interface VolumeBackupPolicy {
  /** The source of one of the service's mounts, with its templates. */
  readonly volume: string;
  readonly method: BackupMethod;
  /** Unset if backups are only taken on request. */
  readonly schedule?: BackupSchedule;
  readonly retention: BackupRetention;
  /** Writes a dump to its standard output. Empty for none. */
  readonly dumpCommand: readonly string[];
  /** Loads a dump from its standard input, in a task that has started on an empty volume. Empty for none. */
  readonly restoreCommand: readonly string[];
  /** Unset if there is neither a schedule nor a check. */
  readonly verification?: VerificationPolicy;
  /** A built-in recipe in place of both commands: postgres, mariadb or mysql. It also adds a check. */
  readonly database?: string;
  /** The stack's top-level x-backup. Each of its volumes that has a policy has the same. */
  readonly stack?: StackBackupPolicy;
  /** Backups of the whole stack leave the volume out. */
  readonly excluded?: boolean;
}

/** When all pinned volumes of a stack are saved as one backup, and how many of those are kept. */
export interface StackBackupPolicy {
  /** Unset if backups are only taken on request. */
  readonly schedule?: BackupSchedule;
  readonly retention: BackupRetention;
  /** When the latest one is verified. Unset if only on request. */
  readonly verifySchedule?: BackupSchedule;
}

/** A volume's own record of its policy, which outlives the service that declared it. */
export interface StoredBackupPolicy {
  /** Without commands: those may run only in the service that they were written for, and viewers can list pins. */
  readonly policy: VolumeBackupPolicy;
  /** The service that declares it. Empty once that is removed, or no longer mounts the volume. */
  readonly serviceId: string;
  /** That service's stack. Empty for none. */
  readonly stack: string;
  /** The declaration has a dump, restore or check command. */
  readonly hasCommands: boolean;
}

/** What a repository had of a volume when it was set. */
export interface FoundBackups {
  readonly checkedAtMs: number;
  /** When the newest backup was taken. Unset if none was found. */
  readonly takenAtMs?: number;
  /** It had the volume's verified backup. */
  readonly hasVerified: boolean;
}

export interface VerificationPolicy {
  /** Unset if backups are only verified on request. */
  readonly schedule?: BackupSchedule;
  /** Runs in a copy of the service that has the restored data, and must exit with 0. Empty for none. */
  readonly checkCommand: readonly string[];
}

export interface VolumeBackupStatus {
  /** Unset before the first successful backup. */
  readonly succeededAtMs?: number;
  /** Why the latest backup failed. Unset if it succeeded. */
  readonly error?: string;
  /** Unset without a schedule. */
  readonly schedule?: BackupScheduleStatus;
  /** Unset if the volume has never been restored in this cluster. */
  readonly restoredAtMs?: number;
  /** The node that took the latest successful backup. */
  readonly nodeId?: string;
  /** The repository was in use when a backup ended, so the leader has yet to tag its snapshots. */
  readonly untidy?: boolean;
  /** Retention has yet to be applied for the same reason. */
  readonly retentionDue?: boolean;
  readonly verification?: VerificationStatus;
  /** That of the copy which was last backed up. */
  readonly generation?: number;
  /**
   * When the repository had last been set or found empty, as of that backup. Unlike the backup's date, it tells on any
   * clock whether the repository has changed since.
   */
  readonly repositorySinceMs?: number;
  /**
   * How far that node's clock was ahead of the leader's, which dated the backup. Unset if they differed by less than
   * five minutes.
   */
  readonly clockSkewMs?: number;
  /** For the schedule of the volume's stack. Unset without one. */
  readonly stackSchedule?: BackupScheduleStatus;
  /** What `error` quotes. */
  readonly quoted?: QuotedOutput;
  /**
   * The time that the repository has for the latest successful backup, which is by its node's clock. Unset if the
   * repository could not be listed then.
   */
  readonly takenAtMs?: number;
}

export interface VerificationStatus {
  /** The newest backup that has passed. Retention keeps it. */
  readonly verified?: VerifiedBackup;
  /** Why the latest verification failed. Unset if it succeeded, unless a newer backup than its own is rejected. */
  readonly error?: string;
  /** Unset without a schedule. */
  readonly schedule?: BackupScheduleStatus;
  /** Unset before the first successful verification. */
  readonly succeededAtMs?: number;
  /** The backup whose data last failed a verification, until that backup passes one. */
  readonly failedSnapshotId?: string;
  /** Its earlier values, in case the repository has no record of them. */
  readonly rejected?: RejectedBackups;
  /** The name of the service whose copy last failed. */
  readonly rejectedBy?: string;
  /** What `error` quotes. */
  readonly quoted?: QuotedOutput;
}

export interface RejectedBackups {
  /** The latest first. */
  readonly snapshotIds: readonly string[];
}

export interface VerifiedBackup {
  readonly snapshotId: string;
  readonly takenAtMs: number;
  readonly verifiedAtMs: number;
  /** A copy of the service passed its health check on the restored data. */
  readonly passedHealthCheck: boolean;
  /** The policy's check command succeeded in that copy. */
  readonly passedCheckCommand: boolean;
  /** As in VolumeBackupStatus. */
  readonly repositorySinceMs?: number;
}

/** A complete backup of a volume. */
export interface VolumeSnapshot {
  /** restic's ID. */
  readonly id: string;
  readonly volume: string;
  readonly takenAtMs: number;
  readonly method: BackupMethod;
  readonly sizeBytes: number;
  readonly fileCount: number;
  /** The cluster that took it. */
  readonly clusterId: string;
  /** Unset for a volume outside any stack. */
  readonly stack?: string;
  /** The volume's labels. */
  readonly labels: Readonly<Record<string, string>>;
  /** Those of the copy that it was taken of. Unset for a volume whose backups began before 0.3.0. */
  readonly identity?: string;
  readonly generation?: number;
  /** The same in the snapshots of volumes that were saved in one stop. */
  readonly setId?: string;
  /** The ID that it had before it was tagged as good. It is accepted wherever `id` is. */
  readonly formerId?: string;
  /** The disk space that the files took, which is less than their size if they are sparse. */
  readonly allocatedBytes?: number;
  /** Whether its data passed its latest verification. Unset if it has had none. */
  readonly verified?: boolean;
  /** For each one-shot service of its stack, the last run that the data includes. Unset in backups of older releases. */
  readonly runs?: CompletedRuns;
  /** Set if it is a part of a stack's backup. */
  readonly partOf?: StackBackupPart;
}

/** What each snapshot of a stack's backup records. StackBackup describes the fields that it shares. */
export interface StackBackupPart {
  readonly id: string;
  /** The number of volumes in the backup. */
  readonly count: number;
  /** The volume's key or path in the stack's file. */
  readonly key: string;
  readonly revision: number;
  /** Tells that revision from another with its number, as after the stack was removed and deployed again. */
  readonly revisionDigest: string;
  readonly commit: string;
  readonly beforeRelease?: number;
}

export interface CompletedRuns {
  readonly items: readonly CompletedRun[];
}

/** A successful run of a one-shot service or a job, such as a migration. */
export interface CompletedRun {
  readonly serviceId: string;
  /** A job's iteration, or the spec version of a service's task. */
  readonly number: number;
  readonly endedAtMs: number;
}

/** Unset fields keep their values. Secrets are given by name or ID. */
export interface UpdateBackupSettingsRequest {
  /** Empty: no repository. Another repository does not inherit the secrets of the present one. */
  readonly repository?: string;
  readonly passwordSecret?: string;
  /** Empty for none. */
  readonly credentialsSecret?: string;
  /** When the cluster's state is backed up, as a cron expression. Empty for never. */
  readonly stateCron?: string;
  readonly stateTimeZone?: string;
  readonly stateRetention?: BackupRetention;
  readonly statePassphraseSecret?: string;
}

export interface UpdateBackupSettingsResponse {
  readonly warnings: readonly string[];
}

export type BackUpArtifactsRequest = Readonly<Record<never, never>>;

/** One for each image, and for each mount's sent files. */
export interface BackUpArtifactsResponse {
  /** For people, such as "the image of service web". */
  readonly subject: string;
  /** Why it could not be saved. Empty if the repository has it. */
  readonly error: string;
}

export interface BackUpVolumeRequest {
  readonly name: string;
  /** Default: that of the volume's policy, or else pause. */
  readonly method?: BackupMethod;
  /** Accepts an empty volume although its previous backup had files. */
  readonly allowEmpty: boolean;
}

export interface BackUpVolumeResponse {
  /** When it has succeeded, its parameter `snapshot` is the snapshot's ID. */
  readonly operation: VolumeOperation;
  readonly warnings: readonly string[];
}

export interface ListVolumeBackupsRequest {
  /** Empty for all volumes. */
  readonly name: string;
  /** 1 to 1000; 0 means 1000. Without it the answer is the whole list, and fails if that exceeds 2 MiB. */
  readonly pageSize?: number;
  /** From the previous response. Empty for the first page. OUT_OF_RANGE after a minute, or a change of leader. */
  readonly pageToken?: string;
}

export interface ListVolumeBackupsResponse {
  /** Oldest first. Only those of the caller's stacks. */
  readonly snapshots: readonly VolumeSnapshot[];
  /** The named volume's backups that have failed since its last success, newest first. On the first page only. */
  readonly failures: readonly VolumeOperation[];
  /** Unset on the last page. All pages are from one reading of the repository. */
  readonly nextPageToken?: string;
}

export interface RestoreVolumeRequest {
  readonly name: string;
  /**
   * An ID, its start, or "latest". Default: the newest that this cluster took, or else the newest of the only cluster
   * that has any. The default is refused if it has failed its verification, or if the volume's node is lost and
   * another node has newer data.
   */
  readonly snapshot: string;
  /** Where the volume will be. Default: its node if that is available, or else one that suits its services. */
  readonly node: string;
  /** The volume that the snapshot was taken of. Default: `name`. */
  readonly source: string;
  /** Accepts a database's errors from a restore command that exits with 0, and a failed check. The notes name them. */
  readonly allowIncomplete?: boolean;
}

export interface RestoreVolumeResponse {
  readonly operation: VolumeOperation;
  readonly snapshot: VolumeSnapshot;
  readonly warnings: readonly string[];
}

export interface UndoVolumeRestoreRequest {
  readonly name: string;
  /** Undo the last successful restore, although a later one did not succeed, or it was a part of a stack's. */
  readonly force?: boolean;
}

export interface UndoVolumeRestoreResponse {
  /** Its kind is RESTORE. */
  readonly operation: VolumeOperation;
  /** The volumes return to what they held at this time. */
  readonly replacedAtMs?: number;
  readonly warnings: readonly string[];
}

export interface VerifyVolumeRequest {
  readonly name: string;
  /** As in RestoreVolumeRequest. */
  readonly snapshot: string;
}

export interface VerifyVolumeResponse {
  /** When it has succeeded, its notes say what it proved. */
  readonly operation: VolumeOperation;
  readonly snapshot: VolumeSnapshot;
}

export interface FetchBackupFilesRequest {
  readonly name: string;
  /** As in RestoreVolumeRequest. */
  readonly snapshot: string;
  /** Relative to the volume's root, which is "/". A dump has one file, named "dump". */
  readonly path: string;
}

export interface FetchBackupFilesResponse {
  /** Only in the first message. */
  readonly found?: FetchedPath;
  /** The next part of a file's contents, or of a directory's tar archive. */
  readonly data: Uint8Array;
  /** Only in the last message. Without it, the data is incomplete. */
  readonly end: boolean;
}

export interface FetchedPath {
  readonly snapshot: VolumeSnapshot;
  /** Its path in the snapshot, without the leading slash. The names in a directory's archive start with it. */
  readonly path: string;
  /** The last part of the path, or the volume's name for its root. */
  readonly name: string;
  readonly directory: boolean;
  /** The permission bits. */
  readonly mode: number;
  readonly modifiedAtMs: number;
  /** 0 for a directory. */
  readonly sizeBytes: number;
}
