import { type CallContext, type Clock, RpcError } from '@skep/ports';
import { HAND_OVER_TIMEOUT_MS, PROPOSALS_MAX } from '../../cluster/raft/limits.ts';
import type { Leadership, ReplicatedStore } from '../../state/replicated-store.ts';
import { withMissing } from './base/errors.ts';
import { StoreAccess } from './base/store-access.ts';

/**
 * How long a write waits for a leader to be elected. An election after a crash takes 1 to 2 s, and a second one may be
 * needed. Once the quorum is known to be lost it does not wait at all.
 */
export const LEADER_WAIT_MS_MAX = 5_000;

/** They all go to the new leader at once, which would take no more of them. */
export const WAITING_WRITES_MAX = PROPOSALS_MAX;

/** Where writes wait while there is no leader to take them. */
export class LeaderWait {
  private readonly store: ReplicatedStore;
  private readonly clock: Clock;
  private readonly access: StoreAccess;
  private waitingCount = 0;

  constructor(store: ReplicatedStore, clock: Clock) {
    this.store = store;
    this.clock = clock;
    this.access = new StoreAccess(store, clock);
  }

  /**
   * Who leads, as soon as anyone does. Throws unavailable when no one does for LEADER_WAIT_MS_MAX, and as soon as no
   * one can.
   */
  async untilKnown(context: CallContext): Promise<Leadership> {
    await this.until((now) => isKnown(now) || now.isQuorumLost, LEADER_WAIT_MS_MAX, context);
    const leadership = this.store.leadership();
    if (!isKnown(leadership)) throw this.noLeader();
    return leadership;
  }

  /** Resolves when the leadership is another than `before`, or the handover must have failed. */
  async untilHandedOver(before: Leadership, context: CallContext): Promise<void> {
    const isOver = ({ term, leaderRaftId }: Leadership): boolean =>
      term !== before.term || leaderRaftId !== before.leaderRaftId;
    await this.until(isOver, HAND_OVER_TIMEOUT_MS, context);
  }

  noLeader(): RpcError {
    return new RpcError(
      'unavailable',
      withMissing(
        'The cluster has no leader. Make sure that a majority of its managers is running and reachable.',
        this.store.members().filter((member) => !member.reachable),
      ),
    );
  }

  /** Resolves when it is so, but also when the time is up or the caller has gone. */
  private async until(isSo: (now: Leadership) => boolean, waitMsMax: number, context: CallContext): Promise<void> {
    const { store, clock } = this;
    if (isSo(store.leadership())) return;
    if (this.waitingCount >= WAITING_WRITES_MAX) {
      throw new RpcError(
        'resource-exhausted',
        `Too many changes are waiting for a leader (${this.waitingCount}). Try again later.`,
      );
    }
    const waitMs = Math.min(waitMsMax, this.access.deadlineMs(context));
    const done = new AbortController();
    const unsubscribe = store.onLeadershipChange((now) => {
      if (isSo(now)) done.abort();
    });
    this.waitingCount += 1;
    await clock.sleep(waitMs, AbortSignal.any([context.signal, done.signal]));
    this.waitingCount -= 1;
    unsubscribe();
  }
}

function isKnown(leadership: Leadership): boolean {
  return leadership.role === 'leader' || leadership.leaderAddress !== '';
}
