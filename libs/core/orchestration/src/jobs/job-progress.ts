import { atOnce } from '@skep/base';
import type { Service } from '@skep/contracts';
import type { StoreView } from '@skep/store';
import { ServiceContext } from '../task-condition.ts';
import { isActive, latestRun, NO_RUNS } from './job-status.ts';
import { summariseRun } from './run-summary.ts';

/** The progress of a job's latest run, or 0 of 0 before the first run. */
export function jobProgress(
  view: StoreView,
  service: Service,
  now: number,
): { readonly completedTasks: number; readonly desiredTasks: number } {
  const run = latestRun(service.jobStatus ?? NO_RUNS);
  if (run === undefined) return { completedTasks: 0, desiredTasks: 0 };
  if (!isActive(run)) return { completedTasks: run.completedTasks, desiredTasks: run.desiredTasks };
  // Summarising creates no tasks, so it needs no ID generator.
  const { completedTasks, desiredTasks } = atOnce(summariseRun(new ServiceContext(view, service, now, () => ''), run));
  return { completedTasks, desiredTasks };
}
