import type { Service, ServiceStatus, Task } from '@skep/contracts';
import { isJob, resolveReplicas } from '@skep/objects';
import { completedReplicas, hasCompleted, jobProgress, nextRunAtMs, updatedTasks } from '@skep/orchestration';
import type { StoreView } from '@skep/store';

/** How much of a service, or of a job's latest run, is there. `nowMs` is for when a job runs next. */
export function serviceStatus(view: StoreView, service: Service, nowMs: number): ServiceStatus {
  const counts = taskCounts(view, service);
  const completed = hasCompleted(view, service);
  if (!isJob(service.spec.mode)) {
    if (completed) {
      const completedTasks = completedReplicas(view, service);
      return { ...counts, desiredTasks: completedTasks, completedTasks, completed };
    }
    const state = service.updateStatus?.state ?? 'completed';
    const isFinished = state === 'completed' || state === 'rollback-completed';
    return isFinished ? counts : { ...counts, updatedTasks: updatedTasks(view, service).length };
  }
  const nextAtMs = nextRunAtMs(service, nowMs);
  return {
    ...counts,
    ...jobProgress(view, service, nowMs),
    ...(completed ? { completed } : {}),
    ...(nextAtMs === undefined ? {} : { nextRunAtMs: nextAtMs }),
  };
}

/** The store gives the same list of a service's tasks until one of them changes. */
const COUNTS = new WeakMap<readonly Task[], { readonly desired: number; readonly running: number }>();

/** Tasks that are to run and do. A global service wants as many as the orchestrator found nodes for. */
export function taskCounts(view: StoreView, service: Service): ServiceStatus {
  const tasks = view.tasksOfService(service.id);
  let counts = COUNTS.get(tasks);
  if (counts === undefined) {
    const desired = tasks.filter((task) => task.desiredState === 'running');
    counts = { desired: desired.length, running: desired.filter((task) => task.status.state === 'running').length };
    COUNTS.set(tasks, counts);
  }
  return {
    serviceId: service.id,
    runningTasks: counts.running,
    desiredTasks: resolveReplicas(service.spec.mode) ?? counts.desired,
  };
}
