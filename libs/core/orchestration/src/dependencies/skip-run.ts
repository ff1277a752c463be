import { atOnce } from '@skep/base';
import type { JobRun, Service } from '@skep/contracts';
import { deepEqual, isJob } from '@skep/objects';
import type { StoreView } from '@skep/store';
import { hasCompleted, isOneShot } from './completion.ts';
import { NO_RUNS, replaceActive } from '../jobs/job-status.ts';
import { summariseRun } from '../jobs/run-summary.ts';
import { ServiceContext } from '../task-condition.ts';

/**
 * Makes a one-shot service or a job count as completed at its current spec, without a task. The orchestrator stops the
 * tasks that it has. Any other service is returned as it is.
 */
export function withSkippedRun(
  view: StoreView,
  service: Service,
  now: number,
  message = 'restored by a rollback without running',
): Service {
  if (!isOneShot(service)) return service;
  const stored = view.get('service', service.id);
  // A job that is scaled up would go on with its completed run.
  const isCurrent = stored?.specVersion === service.specVersion && deepEqual(stored.spec.mode, service.spec.mode);
  if (isCurrent && hasCompleted(view, service)) return service;
  // No task is replaced, so there is no update to follow.
  const { updateStatus: _, ...rest } = service;
  if (!isJob(service.spec.mode)) return { ...rest, skippedSpecVersion: service.specVersion };
  const before = service.jobStatus ?? NO_RUNS;
  const iteration = before.iteration + 1;
  const run: JobRun = {
    iteration,
    cause: 'spec',
    specVersion: service.specVersion,
    startedAtMs: now,
    endedAtMs: now,
    state: 'succeeded',
    message,
    completedTasks: 0,
    desiredTasks: 0,
    skipped: true,
  };
  const { desiredTasks } = atOnce(summariseRun(new ServiceContext(view, service, now, () => ''), run));
  const runs = [...replaceActive(before, iteration, now).runs, { ...run, completedTasks: desiredTasks, desiredTasks }];
  return { ...rest, jobStatus: { ...before, iteration, runs } };
}
