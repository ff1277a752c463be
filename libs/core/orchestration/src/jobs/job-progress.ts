import { atOnce } from '@skep/base';
import type { Service } from '@skep/contracts';
import { resolveReplicatedJob } from '@skep/objects';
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
  // Slots above the last one with a task are all open, and there can be 100,000 of them.
  const lastSlot = view.tasksOfService(service.id).reduce((last, { slot }) => Math.max(last, slot), 0);
  const emptySlots = Math.max(0, (resolveReplicatedJob(service.spec.mode)?.totalCompletions ?? 0) - lastSlot);
  // Summarising creates no tasks, so it needs no ID generator.
  const summary = atOnce(summariseRun(new ServiceContext(view, service, now, () => ''), run, lastSlot));
  return { completedTasks: summary.completedTasks, desiredTasks: summary.desiredTasks + emptySlots };
}
