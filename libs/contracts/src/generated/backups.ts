// Generated from proto/ by `npm run contracts`. Do not edit.

import type { Rpc } from '../rpc.ts';

/** Callers: operators. */
export interface BackupsMethods {
  /** Sets the repository, and the schedule for the cluster's own state. Callers: admins. */
  readonly updateBackupSettings: Rpc<'one-one', UpdateBackupSettingsRequest, UpdateBackupSettingsResponse>;
  /** Starts a backup of a volume. */
  readonly backUpVolume: Rpc<'one-one', BackUpVolumeRequest, BackUpVolumeResponse>;
  /** Lists a volume's snapshots in the repository. */
  readonly listVolumeBackups: Rpc<'one-one', ListVolumeBackupsRequest, ListVolumeBackupsResponse>;
  /** Starts to restore a volume. */
  readonly restoreVolume: Rpc<'one-one', RestoreVolumeRequest, RestoreVolumeResponse>;
}

export interface BackupSettings {
  readonly repository: string;
}

/** How and when a service's volumes are backed up. */
export type VolumeBackupPolicies = Readonly<Record<never, never>>;

export interface VolumeBackupStatus {
  /** Unset before the first successful backup. */
  readonly succeededAtMs?: number;
}

export type UpdateBackupSettingsRequest = Readonly<Record<never, never>>;

export type UpdateBackupSettingsResponse = Readonly<Record<never, never>>;

export interface BackUpVolumeRequest {
  readonly name: string;
}

export type BackUpVolumeResponse = Readonly<Record<never, never>>;

export interface ListVolumeBackupsRequest {
  readonly name: string;
}

export type ListVolumeBackupsResponse = Readonly<Record<never, never>>;

export interface RestoreVolumeRequest {
  readonly name: string;
}

export type RestoreVolumeResponse = Readonly<Record<never, never>>;
