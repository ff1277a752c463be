import type { Clock } from '@skep/ports';

/** The burst size: how many registrations of one node are admitted without delay. */
const AT_ONCE_MAX = 3;
/**
 * After the burst, one registration is admitted per period. Swarm admits three in 8 s and rejects the rest. Here they
 * wait instead, because a node is marked down after 4 s, and a crash-looping worker's containers still run.
 */
const PERIOD_MS = 2_000;

/** A per-node token bucket for registrations. Each one costs a Raft log entry and a full network state. */
export class RegistrationPace {
  private readonly clock: Clock;
  /** By node ID, when its bucket is full again. Ordered by last registration, and pruned from the front. */
  private readonly refilledAtMs = new Map<string, number>();

  constructor(clock: Clock) {
    this.clock = clock;
  }

  /** Resolves when the node may register, or when the signal aborts. An aborted wait uses no token. */
  async turn(nodeId: string, signal: AbortSignal): Promise<void> {
    for (;;) {
      const nowMs = this.clock.monotonicMs();
      const refilledAtMs = Math.max(nowMs, this.refilledAtMs.get(nodeId) ?? 0);
      const waitMs = refilledAtMs - nowMs - (AT_ONCE_MAX - 1) * PERIOD_MS;
      if (signal.aborted) return;
      if (waitMs <= 0) {
        this.pruneRefilled(nowMs);
        this.refilledAtMs.delete(nodeId);
        this.refilledAtMs.set(nodeId, refilledAtMs + PERIOD_MS);
        return;
      }
      await this.clock.sleep(waitMs, signal);
    }
  }

  private pruneRefilled(nowMs: number): void {
    for (const [nodeId, refilledAtMs] of this.refilledAtMs) {
      if (refilledAtMs > nowMs) return;
      this.refilledAtMs.delete(nodeId);
    }
  }
}
