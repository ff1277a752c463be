import type { KeySlot } from '../model/data-plane-names.ts';
import type { OwnKey } from './key-store.ts';

/** As often as Docker Swarm changes the keys of its networks. */
export const KEY_AGE_MAX_MS = 12 * 3_600_000;

/**
 * How long a withdrawn key still accepts packets. This covers packets in flight, and the time for the withdrawal to
 * reach every node through the managers.
 */
export const WITHDRAWN_KEPT_MS = 60_000;

export interface KeyContext {
  /** The newest first: one or two, or none yet. */
  readonly keys: readonly Pick<OwnKey, 'slot' | 'createdAtMs'>[];
  /** An operator has requested a rotation. */
  readonly isAsked: boolean;
  /** Every live peer is reached with the newest key. */
  readonly isNewestInUse: boolean;
  /** When the older key was withdrawn. Undefined while it is still announced. */
  readonly withdrawnAtMs: number | undefined;
  readonly nowMs: number;
}

export type KeyStep =
  | { readonly kind: 'stay' }
  /** Generate a key in this key slot. It is announced once its device is up. */
  | { readonly kind: 'add'; readonly slot: KeySlot }
  /** Announce only the newest key. */
  | { readonly kind: 'withdraw' }
  /** Stop accepting packets for the older key. */
  | { readonly kind: 'remove' };

/**
 * The next step of key rotation: add a key, wait until every peer uses it, withdraw the old key, then remove it. No
 * packet is lost, because each end always accepts every key that the other may use.
 */
export function planKeys(situation: KeyContext): KeyStep {
  const { keys, nowMs, withdrawnAtMs } = situation;
  const [newest, older] = keys;
  if (newest === undefined) return { kind: 'add', slot: 0 };
  if (older === undefined) {
    const isOld = nowMs - newest.createdAtMs >= KEY_AGE_MAX_MS;
    return situation.isAsked || isOld ? { kind: 'add', slot: newest.slot === 0 ? 1 : 0 } : { kind: 'stay' };
  }
  if (withdrawnAtMs === undefined) return situation.isNewestInUse ? { kind: 'withdraw' } : { kind: 'stay' };
  return nowMs - withdrawnAtMs >= WITHDRAWN_KEPT_MS ? { kind: 'remove' } : { kind: 'stay' };
}
