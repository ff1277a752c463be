import type { KeySlot } from '../model/data-plane-names.ts';
import type { OwnKey } from './key-store.ts';

/** As often as Docker Swarm changes the keys of its networks. */
export const KEY_AGE_MAX_MS = 12 * 3_600_000;

/**
 * How long packets for a key are taken after it was withdrawn: for those under way, and for the update to reach every
 * node by way of the managers.
 */
export const WITHDRAWN_KEPT_MS = 60_000;

export interface KeyContext {
  /** The newest first: one or two, or none yet. */
  readonly keys: readonly Pick<OwnKey, 'slot' | 'createdAtMs'>[];
  /** An operator wants a new one. */
  readonly isAsked: boolean;
  /** Every peer that is heard is reached with the newest key. */
  readonly isNewestInUse: boolean;
  /** When the older key was last announced; undefined while it still is. */
  readonly withdrawnAtMs: number | undefined;
  readonly nowMs: number;
}

export type KeyStep =
  | { readonly kind: 'stay' }
  /** Make a key in this place; it is announced once its device stands. */
  | { readonly kind: 'add'; readonly slot: KeySlot }
  /** Announce the newest alone. */
  | { readonly kind: 'withdraw' }
  /** Take no more packets for the older key. */
  | { readonly kind: 'remove' };

/**
 * The next step in the life of a node's keys. A change goes: add, until every peer uses the new one; withdraw; remove.
 * No packet is lost in it, since at any time both ends take what the other may send.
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
