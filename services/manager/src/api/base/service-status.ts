import type { Service, ServiceStatus } from '@skep/contracts';
import { isJob, resolveReplicas } from '@skep/objects';
import { jobProgress, nextRunAtMs, updatedTasks } from '@skep/orchestration';
import type { StoreView } from '@skep/store';

/** How much of a service, or of a job's latest run, is there. `nowMs` is for when a job runs next. */
export function serviceStatus(view: StoreView, service: Service, nowMs: number): ServiceStatus {
  const counts = taskCounts(view, service);
  if (!isJob(service.spec.mode)) {
    const state = service.updateStatus?.state ?? 'completed';
    const isFinished = state === 'completed' || state === 'rollback-completed';
    return isFinished ? counts : { ...counts, updatedTasks: updatedTasks(view, service).length };
  }
  const nextAtMs = nextRunAtMs(service, nowMs);
  return {
    ...counts,
    ...jobProgress(view, service, nowMs),
    ...(nextAtMs === undefined ? {} : { nextRunAtMs: nextAtMs }),
  };
}

/** Tasks that are to run and do. A global service wants as many as the orchestrator found nodes for. */
export function taskCounts(view: StoreView, service: Service): ServiceStatus {
  const desired = view.tasksOfService(service.id).filter((task) => task.desiredState === 'running');
  return {
    serviceId: service.id,
    runningTasks: desired.filter((task) => task.status.state === 'running').length,
    desiredTasks: resolveReplicas(service.spec.mode) ?? desired.length,
  };
}
