// Generated from proto/ by `npm run contracts`. Do not edit.

import type { Rpc } from '../rpc.ts';

export interface ArchiveSettingsMethods {
  /**
   * Switches between the embedded archive and Redis, or changes the settings for Redis. FAILED_PRECONDITION, with
   * nothing changed, if the leader cannot write to Redis with new connection settings. Callers: admins.
   */
  readonly updateArchive: Rpc<'one-one', UpdateArchiveRequest, UpdateArchiveResponse>;
  /** Tests whether the manager that answers can write to the archive in Redis. */
  readonly checkArchive: Rpc<'one-one', CheckArchiveRequest, CheckArchiveResponse>;
}

/** The settings of an archive in Redis. */
export interface RedisArchiveSettings {
  /** It never contains a password. */
  readonly url: string;
  /** The secret with the password. Empty for none. */
  readonly passwordSecretId: string;
  /** The secret with the password of the sentinels. Empty for none. */
  readonly sentinelPasswordSecretId: string;
  /** The config with the PEM certificates to trust. Empty for the public authorities. */
  readonly caConfigId: string;
  readonly maxAgeMs: number;
  readonly maxSizeBytes: number;
}

/** A field that is absent keeps its value, except that a `url` also resets the secrets and the config. */
export interface UpdateArchiveRequest {
  /** A Redis URL, or "embedded". */
  readonly url?: string;
  /** These three are names or IDs. Empty removes the setting. */
  readonly passwordSecret?: string;
  readonly sentinelPasswordSecret?: string;
  readonly caConfig?: string;
  /** Default: 30 days. */
  readonly maxAgeMs?: number;
  /** Default: 1 GiB. */
  readonly maxSizeBytes?: number;
}

export interface UpdateArchiveResponse {
  /** Unset for the embedded archive. */
  readonly redis?: RedisArchiveSettings;
}

export type CheckArchiveRequest = Readonly<Record<never, never>>;

export interface CheckArchiveResponse {
  /** Why Redis cannot be used. Empty if it can, and for the embedded archive. */
  readonly problem: string;
}
