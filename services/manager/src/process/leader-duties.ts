import { RunnableGroup, until } from '@skep/adapter-system';
import type { Clock, Logger, Runnable } from '@skep/ports';
import { migrate } from '../state/migrations/migrate.ts';
import type { ReplicatedStore } from '../state/replicated-store.ts';

/** After a part failed: time for another manager to take over before this one would try again. */
const PAUSE_AFTER_FAILURE_MS = 1_000;

export interface LeaderDutiesOptions {
  readonly store: ReplicatedStore;
  readonly clock: Clock;
  readonly logger: Logger;
  /** Creates new components for one term of leadership; nothing is kept from the previous one. */
  readonly createComponents: () => readonly Runnable[];
  /** Hands leadership to another manager, when there is one to take it. */
  readonly giveUpLeadership: () => Promise<void>;
}

/**
 * Runs what only the leader does, for as long as this manager leads. The parts start once everything committed before
 * is applied and migrated, are stopped the moment leadership is lost, and when one of them fails leadership is given
 * up: a leader that does half its work is worse than an election.
 */
export class LeaderDuties implements Runnable {
  readonly name = 'leader-duties';
  private readonly options: LeaderDutiesOptions;

  constructor(options: LeaderDutiesOptions) {
    this.options = options;
  }

  async run(signal: AbortSignal): Promise<void> {
    const { store, clock, logger } = this.options;
    while (!signal.aborted) {
      await untilLeading(store, true, signal);
      if (signal.aborted) return;
      const spell = new AbortController();
      const lost = untilLeading(store, false, AbortSignal.any([signal, spell.signal])).then(() => spell.abort());
      try {
        logger.info('leader-duties-started');
        const leading = AbortSignal.any([signal, spell.signal]);
        await migrate(this.options, leading);
        if (!leading.aborted) await new RunnableGroup('leader', this.options.createComponents(), logger).run(leading);
      } catch (error) {
        // Losing leadership in the middle of a proposal looks like a failure of the part that made it; it is none.
        if (!spell.signal.aborted && store.leadership().isReadyLeader) {
          logger.error('leader-duties-failed', { error });
          await this.options.giveUpLeadership();
          await clock.sleep(PAUSE_AFTER_FAILURE_MS, signal);
        }
      } finally {
        spell.abort();
        await lost;
        logger.info('leader-duties-ended');
      }
    }
  }
}

/** Resolves when this manager is, or is not, the ready leader; or when the signal aborts. */
export function untilLeading(store: ReplicatedStore, wanted: boolean, signal: AbortSignal): Promise<void> {
  const holds = (): boolean => store.leadership().isReadyLeader === wanted;
  return until(holds, (listener) => store.onLeadershipChange(listener), signal);
}
