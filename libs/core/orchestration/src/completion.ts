import type { Service, Task } from '@skep/contracts';
import { isJob, resolveReplicas, sameApartFromPlacement } from '@skep/objects';
import type { StoreView } from '@skep/store';
import { compareNewestFirst } from './task-condition.ts';

/** Whether a job or a one-shot service has run to completion with its current spec. */
export function hasCompleted(view: StoreView, service: Service): boolean {
  if (isJob(service.spec.mode)) return hasSucceeded(service);
  const present = view.tasksOfService(service.id).filter((task) => isPresent(service, task));
  return haveAllCompleted(service, present);
}

/** Whether a task is of the service's current spec. Older ones will be replaced. */
export function isPresent(service: Service, task: Task): boolean {
  return task.specVersion === service.specVersion || sameApartFromPlacement(task.spec, service.spec.task);
}

/** Whether the job's most recently started run that has ended used the current spec and succeeded. */
function hasSucceeded(job: Service): boolean {
  const latest = job.jobStatus?.runs.findLast((run) => run.endedAtMs !== undefined);
  return latest?.state === 'succeeded' && latest.specVersion === job.specVersion;
}

/** Whether the newest task of every slot has ended with exit code 0. */
function haveAllCompleted(service: Service, present: readonly Task[]): boolean {
  const newest = new Map<string, Task>();
  for (const task of [...present].sort(compareNewestFirst)) {
    const slotKey = task.slot === 0 ? task.nodeId : String(task.slot);
    if (!newest.has(slotKey)) newest.set(slotKey, task);
  }
  const completed = [...newest.values()].filter((task) => task.status.state === 'complete').length;
  const wanted = resolveReplicas(service.spec.mode) ?? newest.size;
  return completed >= wanted && completed > 0;
}
