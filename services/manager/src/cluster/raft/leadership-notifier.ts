import type { Logger } from '@skep/ports';
import type { Leadership } from '../../state/replicated-store.ts';

/** Notifies listeners when this manager's view of the leadership changes. */
export class LeadershipNotifier {
  /** As it was last published. */
  latest: Leadership;
  private readonly logger: Logger;
  private readonly listeners = new Set<(leadership: Leadership) => void>();

  constructor(first: Leadership, logger: Logger) {
    this.latest = first;
    this.logger = logger;
  }

  subscribe(listener: (leadership: Leadership) => void): () => void {
    this.listeners.add(listener);
    return () => this.listeners.delete(listener);
  }

  /** Tells everyone, if anything has changed. */
  publish(now: Leadership): void {
    const before = this.latest;
    const isWorthALine =
      now.leaderRaftId !== before.leaderRaftId ||
      now.isReadyLeader !== before.isReadyLeader ||
      now.isQuorumLost !== before.isQuorumLost;
    const isRestAsBefore =
      now.role === before.role && now.term === before.term && now.leaderAddress === before.leaderAddress;
    if (!isWorthALine && isRestAsBefore) return;
    this.latest = now;
    if (isWorthALine) this.logger.info('leadership', { ...now });
    for (const listener of [...this.listeners]) listener(now);
  }
}
