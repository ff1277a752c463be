import { computeTimeRepairs } from '@skep/orchestration';
import { KeyedJobs, type LoopDependencies } from './keyed-jobs.ts';
import { proposeChanges } from './propose-changes.ts';
import { STEP_HOLD_MS, type SteadyClock } from './steady-clock.ts';
import { timeSliced } from './time-slice.ts';

const REPAIR_PERIOD_MS = 10_000;

type Dependencies = LoopDependencies & { readonly clock: SteadyClock };

/** Moves back the stored times that a wrong clock put in the future, so that nothing waits for them. */
export class TimeRepairer extends KeyedJobs<Dependencies> {
  readonly name = 'time-repairer';

  constructor(dependencies: Dependencies) {
    // A new leader may have just booted, with a clock that is behind and about to be set.
    super(dependencies, { delayMs: STEP_HOLD_MS });
  }

  /** A change that conflicts is found again in the next round. */
  protected async runJob(_key: string, signal: AbortSignal): Promise<number> {
    const { store, clock, logger } = this.dependencies;
    const nowMs = clock.undisputedTimeMs();
    if (nowMs === undefined) return REPAIR_PERIOD_MS;
    const changes = (await timeSliced(computeTimeRepairs(store.view, nowMs), { clock, signal })) ?? [];
    if (changes.length > 0 && (await proposeChanges(store, changes, logger))) {
      logger.warn('future-times-repaired', { objectCount: changes.length });
    }
    return REPAIR_PERIOD_MS;
  }
}
