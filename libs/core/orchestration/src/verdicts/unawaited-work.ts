// Work that runs once, and whose completion no service awaits. The release that starts it waits for it, and so do
// later deploys until one has succeeded.
import type { Service, StackRevision, Task } from '@skep/contracts';
import { isJob, isTerminal, runsOnce, stackOfSpec } from '@skep/objects';
import type { StoreView } from '@skep/store';
import { contextOf, isOneShot } from '../dependencies/completion.ts';
import { isAwaitedToComplete, runningTaskOf } from '../dependencies/migrations.ts';
import { servingSinceMs } from '../serving.ts';
import { compareNewestFirst, hasBegunWork } from '../task-condition.ts';
import type { Timeline } from '../time-repair/timeline.ts';
import { changedAtMs } from './census.ts';

/**
 * `own` work must complete for the stack's newest release to succeed. `earlier` work was running before, and does not
 * count. Undefined for any other service, and for work that had ended by then.
 */
export function classifyWork(view: StoreView, service: Service, timeline: Timeline): 'own' | 'earlier' | undefined {
  const revisions = revisionsAwaiting(view, service);
  const [release] = revisions;
  if (release === undefined) return undefined;
  const first = (release.cause === 'deploy' && oldestUnsettled(revisions)) || release;
  const begunAtMs = timeline.convert(first).meta.createdAtMs;
  const task = findBegunTask(view, service);
  const timed = task && timeline.convert(task);
  if (timed !== undefined && servingSinceMs(timed) < begunAtMs) {
    return isTerminal(timed.status.state) && changedAtMs(timed) < begunAtMs ? undefined : 'earlier';
  }
  // A rollback skips what had completed. The rest was still running when its revision succeeded, and may never end.
  const restored = revisions.find(({ number }) => number === release.restoredNumber);
  return release.cause === 'deploy' || restored?.state === 'failed' ? 'own' : undefined;
}

/** Whether it runs work that was started since the stack's last success, which is therefore no success yet. */
export function hasOpenWork(view: StoreView, service: Service, timeline: Timeline): boolean {
  const first = oldestUnsettled(revisionsAwaiting(view, service));
  const task = first && runningTaskOf(view, service);
  if (first === undefined || task === undefined) return false;
  return servingSinceMs(timeline.convert(task)) >= timeline.convert(first).meta.createdAtMs;
}

/** The stack's revisions, newest first. None unless the service is such work. */
function revisionsAwaiting(view: StoreView, service: Service): readonly StackRevision[] {
  if (!isOneShot(service) || !runsOnce(service, view.list('service')) || isAwaitedToComplete(view, service)) return [];
  const revisions = view.list('revision').filter(({ stack }) => stack === stackOfSpec(service.spec));
  return revisions.sort((a, b) => b.number - a.number);
}

/** The first deploy since the last revision that has succeeded. */
function oldestUnsettled(revisions: readonly StackRevision[]): StackRevision | undefined {
  const { number: settled = 0 } = revisions.find(({ state }) => state === 'succeeded') ?? {};
  return revisions.findLast(({ number, cause }) => number > settled && cause === 'deploy');
}

/** Whether a task of the service is running, and has been for the whole timeout. A timeout of 0 never passes. */
export function hasOutlasted(view: StoreView, service: Service, timeline: Timeline, timeoutMs: number): boolean {
  const task = runningTaskOf(view, service);
  if (task === undefined || isOutdated(view, service, task)) return false;
  return timeoutMs > 0 && timeline.nowMs() - servingSinceMs(timeline.convert(task)) >= timeoutMs;
}

export function describeUnfinished({ spec }: Service): string {
  const problem = `${spec.annotations.name} runs once, and has not ended within the timeout. It keeps running.`;
  return isJob(spec.mode) ? `Job ${problem}` : `Service ${problem} If it is not meant to end, set "x-run-once: false".`;
}

/** The newest task that has begun the work of the present spec. Undefined while a later one is about to begin. */
function findBegunTask(view: StoreView, service: Service): Task | undefined {
  const [task] = view.tasksOfService(service.id).toSorted(compareNewestFirst);
  if (task === undefined || !(hasBegunWork(task) || task.status.state === 'starting')) return undefined;
  return isOutdated(view, service, task) ? undefined : task;
}

/** A job runs again for each new spec version, and a service only if its tasks differ. */
function isOutdated(view: StoreView, service: Service, task: Task): boolean {
  return isJob(service.spec.mode)
    ? task.specVersion !== service.specVersion
    : contextOf(view, service).isOutdated(task);
}
