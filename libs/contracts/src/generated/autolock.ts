// Generated from proto/ by `npm run contracts`. Do not edit.

/** The cluster's unlock keys. Both are blank in every answer that contains the cluster. */
export interface Autolock {
  /** The key that managers lock their disks with. Empty until the first key is confirmed. */
  readonly unlockKey: string;
  /** A new key that no caller has confirmed yet. Empty if there is none. */
  readonly pendingUnlockKey: string;
  /** Whether `unlock_key` is set. */
  readonly enabled: boolean;
}

/** A change of autolock. */
export type AutolockAction =
  /** Creates a pending key, unless there is a key already. */
  | 'enable'
  /** Deletes the keys. Managers decrypt their disks. */
  | 'disable'
  /** Creates a pending key that is to replace the current one. */
  | 'rotate';

export interface UpdateAutolockRequest {
  readonly action: AutolockAction;
}

export interface UpdateAutolockResponse {
  /** This field and the next are as in GetUnlockKeyResponse. */
  readonly unlockKey: string;
  readonly pending: boolean;
}

export type GetUnlockKeyRequest = Readonly<Record<never, never>>;

export interface GetUnlockKeyResponse {
  /** The newest key, SWMKEY-1-…. Empty if autolock is off. */
  readonly unlockKey: string;
  /** The key takes effect only with ConfirmUnlockKey. */
  readonly pending: boolean;
}

export interface ConfirmUnlockKeyRequest {
  readonly unlockKey: string;
}

export type ConfirmUnlockKeyResponse = Readonly<Record<never, never>>;

export interface UnlockRequest {
  /** Whitespace is ignored. */
  readonly unlockKey: string;
}

export type UnlockResponse = Readonly<Record<never, never>>;

export type GetNodeKeyRequest = Readonly<Record<never, never>>;

export interface GetNodeKeyResponse {
  /** PEM. */
  readonly privateKey: string;
}
