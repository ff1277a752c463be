import type { Service, Task } from '@skep/contracts';
import { isJob, resolveReplicas, resolveReplicatedJob, resolveRestartPolicy } from '@skep/objects';
import type { StoreView } from '@skep/store';
import { globalSlots } from '../slots/global.ts';
import { latestRun, NO_RUNS } from '../jobs/job-status.ts';
import { computeRestart } from '../slots/restart.ts';
import { hasUnknownOutcome } from '../hold.ts';
import { compareNewestFirst, hasBegunWork, isOrderedToStop, isSkipped, ServiceContext } from '../task-condition.ts';

/** Whether the service can end for good: a job without a schedule, or one that is not restarted after a success. */
export function isOneShot({ spec }: Service): boolean {
  return isJob(spec.mode) ? spec.schedule === undefined : resolveRestartPolicy(spec.task).condition !== 'any';
}

/** Whether a one-shot service or a job without a schedule has run to completion with its current spec. */
export function hasCompleted(view: StoreView, service: Service): boolean {
  if (!isOneShot(service)) return false;
  return isJob(service.spec.mode) ? hasRunEnded(service, 'succeeded') : haveSlotsCompleted(view, service);
}

/** Whether a one-shot service or a job without a schedule has failed with its current spec, and is not retried. */
export function hasFailed(view: StoreView, service: Service): boolean {
  if (!isOneShot(service)) return false;
  if (isJob(service.spec.mode)) return hasRunEnded(service, 'failed');
  const context = contextOf(view, service);
  const slots = slotHistories(context);
  return slots.every((tasks) => hasEnded(context, tasks)) && slots.some((tasks) => isFailed(context, tasks));
}

/** The number of nodes on which a global one-shot service has failed, and is not retried. */
export function failedNodeCount(view: StoreView, service: Service): number {
  if (service.spec.mode.kind !== 'global' || !isOneShot(service)) return 0;
  const context = contextOf(view, service);
  const isRetired = (tasks: readonly Task[]): boolean => tasks.every(isOrderedToStop) && isFailed(context, tasks);
  return slotHistories(context).filter(isRetired).length;
}

/** Whether a one-shot service or a job has started its work with its current spec, and has not completed it. */
export function hasUnfinishedRun(view: StoreView, service: Service): boolean {
  if (!isOneShot(service) || hasCompleted(view, service)) return false;
  const context = contextOf(view, service);
  return context
    .historyAmong(view.tasksOfService(service.id))
    .some((task) => !context.isOutdated(task) && (hasBegunWork(task) || hasUnknownOutcome(task)));
}

/** Whether the last run has failed only because a node reported its completion too late. */
export function hasCompletedLate(view: StoreView, service: Service): boolean {
  const { mode } = service.spec;
  const iteration = latestRun(service.jobStatus ?? NO_RUNS)?.iteration;
  const tasks = view
    .tasksOfService(service.id)
    .filter((one) => one.specVersion === service.specVersion && one.jobIteration === iteration);
  const isDone = ({ status, completedLate }: Task): boolean => completedLate ?? status.state === 'complete';
  const slots = [...Map.groupBy(tasks, ({ slot, nodeId }) => slot || nodeId).values()];
  const wanted = resolveReplicatedJob(mode)?.totalCompletions ?? resolveReplicas(mode) ?? 1;
  return tasks.some((one) => one.completedLate) && slots.length >= wanted && slots.every((slot) => slot.some(isDone));
}

/** Whether the newest task of every slot has the current spec and has exited with 0. Not for jobs. */
export function haveSlotsCompleted(view: StoreView, service: Service): boolean {
  if (isSkipped(service)) return true;
  const { completed, wanted } = countSlots(view, service);
  return completed > 0 && completed >= wanted;
}

/** The number of a one-shot service's replicas that have completed. Not for jobs. */
export function completedReplicas(view: StoreView, service: Service): number {
  if (!isOneShot(service)) return 0;
  const { completed, wanted } = countSlots(view, service);
  return isSkipped(service) ? wanted : Math.min(completed, wanted);
}

function hasRunEnded(job: Service, state: 'succeeded' | 'failed'): boolean {
  const run = latestRun(job.jobStatus ?? NO_RUNS);
  return run?.state === state && run.specVersion === job.specVersion;
}

function countSlots(view: StoreView, service: Service): { readonly completed: number; readonly wanted: number } {
  const replicas = resolveReplicas(service.spec.mode);
  // Spares a large service that keeps running from being sorted.
  if (replicas !== undefined && !view.tasksOfService(service.id).some(({ status }) => status.state === 'complete')) {
    return { completed: 0, wanted: replicas };
  }
  const context = contextOf(view, service);
  const slots = slotHistories(context);
  return { completed: slots.filter((tasks) => isComplete(context, tasks)).length, wanted: replicas ?? slots.length };
}

function hasEnded(context: ServiceContext, tasks: readonly Task[]): boolean {
  if (tasks.some((task) => context.isLive(task))) return false;
  return computeRestart(context, tasks, context.service.specVersion).kind === 'rest';
}

function isFailed(context: ServiceContext, tasks: readonly Task[]): boolean {
  const [newest] = tasks;
  if (newest === undefined || newest.status.state === 'complete' || context.isOutdated(newest)) return false;
  return hasEnded(context, tasks);
}

function isComplete(context: ServiceContext, [newest]: readonly Task[]): boolean {
  return newest?.status.state === 'complete' && !context.isOutdated(newest);
}

/**
 * Each slot's tasks, newest first. In a global service, a node that is not to get a task counts only if it has one that
 * is live, complete, of unknown outcome or failed for good.
 */
function slotHistories(context: ServiceContext): readonly (readonly Task[])[] {
  const { view, service } = context;
  if (service.spec.mode.kind !== 'global') {
    const bySlot = Map.groupBy(context.historyAmong(view.tasksOfService(service.id)), ({ slot }) => slot);
    return [...bySlot.values()].map((tasks) => tasks.sort(compareNewestFirst));
  }
  return globalSlots(context).flatMap((slot) => {
    const tasks = context.historyAmong(slot.tasks);
    const counts = slot.purpose === 'fill' || isComplete(context, tasks) || tasks.some((task) => context.isLive(task));
    const isUnknown = tasks.some((task) => hasUnknownOutcome(task) && !context.isOutdated(task));
    return counts || isUnknown || (tasks[0]?.status.state === 'failed' && isFailed(context, tasks)) ? [tasks] : [];
  });
}

/** For reading only. Its time is after every deadline, so the answers depend on the store alone. */
export function contextOf(view: StoreView, service: Service): ServiceContext {
  return new ServiceContext(view, service, Number.MAX_SAFE_INTEGER, () => '');
}
