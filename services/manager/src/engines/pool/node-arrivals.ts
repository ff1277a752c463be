import type { Node } from '@skep/contracts';
import type { Clock } from '@skep/ports';
import { type ReplicatedStore, ReplicationError } from '../../state/replicated-store.ts';

/** How long after a join, the end of its session or an election a worker is expected to register. */
const ARRIVAL_MS = 10_000;
const BARRIER_DEADLINE_MS = 2_000;
const POLL_PERIOD_MS = 100;

/** Bridges the moments in which a working node looks unusable to this manager. */
export class NodeArrivals {
  private readonly store: ReplicatedStore;
  private readonly clock: Clock;

  constructor(store: ReplicatedStore, clock: Clock) {
    this.store = store;
    this.clock = clock;
  }

  /**
   * Waits until this manager's replica has what the leader knows of the nodes. Unless `isUsable` holds by then, it also
   * waits for workers that are about to register. Without a quorum, the replica must do as it is.
   */
  async catchUp(isUsable: () => boolean, signal: AbortSignal): Promise<void> {
    const { store, clock } = this;
    const endsAtMs = clock.monotonicMs() + ARRIVAL_MS;
    while (!signal.aborted && clock.monotonicMs() < endsAtMs && !store.leadership().isQuorumLost) {
      const isCurrent = await this.synchronise();
      if (isUsable() || (isCurrent && !store.view.list('node').some((node) => this.isArriving(node)))) return;
      await clock.sleep(POLL_PERIOD_MS, signal);
    }
  }

  /**
   * Whether a tunnel that failed to open is worth another try: the node counts as usable, or looks for a new leader.
   */
  isExpected(nodeId: string): boolean {
    const node = this.store.view.get('node', nodeId);
    if (node === undefined || node.description?.engine.problem !== undefined) return false;
    if (this.store.leadership().isQuorumLost) return false;
    return node.status.state === 'ready' || (node.status.state === 'unknown' && this.isArriving(node));
  }

  private isArriving({ status, meta }: Node): boolean {
    const ageMs = this.clock.wallTimeMs() - Math.max(status.sinceAtMs, meta.createdAtMs);
    return (status.state === 'unknown' || status.state === 'disconnected') && Math.abs(ageMs) < ARRIVAL_MS;
  }

  /** False if the replica may still be behind. */
  private async synchronise(): Promise<boolean> {
    try {
      if (!this.store.leadership().isReadyLeader) await this.store.readBarrier({ deadlineMs: BARRIER_DEADLINE_MS });
      return true;
    } catch (error) {
      if (error instanceof ReplicationError) return false;
      throw error;
    }
  }
}
