import { computeTimeRepairs } from '@skep/orchestration';
import type { Logger, Runnable } from '@skep/ports';
import type { ReplicatedStore } from '../replicated-store.ts';
import { proposeChanges } from './propose-changes.ts';
import { STEP_HOLD_MS, type SteadyClock } from './steady-clock.ts';
import { timeSliced } from './time-slice.ts';

const REPAIR_PERIOD_MS = 10_000;

export interface TimeRepairerDependencies {
  readonly store: ReplicatedStore;
  readonly clock: SteadyClock;
  readonly logger: Logger;
}

/** Moves back the stored times that a wrong clock put in the future, so that nothing waits for them. */
export class TimeRepairer implements Runnable {
  readonly name = 'time-repairer';
  private readonly dependencies: TimeRepairerDependencies;

  constructor(dependencies: TimeRepairerDependencies) {
    this.dependencies = dependencies;
  }

  async run(signal: AbortSignal): Promise<void> {
    const { clock } = this.dependencies;
    // A new leader may have just booted, with a clock that is behind and about to be set.
    await clock.sleep(STEP_HOLD_MS, signal);
    while (!signal.aborted) {
      await this.repair(signal);
      await clock.sleep(REPAIR_PERIOD_MS, signal);
    }
  }

  /** A change that conflicts is found again in the next round. */
  private async repair(signal: AbortSignal): Promise<void> {
    const { store, clock, logger } = this.dependencies;
    const nowMs = clock.undisputedTimeMs();
    if (nowMs === undefined) return;
    const changes = (await timeSliced(computeTimeRepairs(store.view, nowMs), { clock, signal })) ?? [];
    if (changes.length === 0) return;
    const isComplete = await proposeChanges(store, changes, logger);
    if (isComplete) logger.warn('future-times-repaired', { objectCount: changes.length });
  }
}
