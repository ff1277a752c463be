/**
 * A task on a down node is given up only for something better. It is marked as stranded instead of being told to stop,
 * and its slot gets a stand-in at once.
 *
 *   node down ──► stranded ──the stand-in serves, or another reason to evict it──► told to stop
 *                     └──────its node returns first──► kept; the stand-in is removed
 *
 * A stranded task is not live, so the rest of the orchestrator treats it like any other evicted task.
 */
import type { Task } from '@skep/contracts';
import { compareTaskStates, isJob, isTerminal, positionOfTask, resolveRestartPolicy } from '@skep/objects';
import { hasReturned } from '@skep/scheduling';
import { NODE_DOWN } from './lost-node.ts';
import { isAwaitedToComplete } from '../dependencies/migrations.ts';
import { startsFirst } from '../updates/old-version.ts';
import { ChangeDraft } from '../plan.ts';
import { servingSinceMs } from '../serving.ts';
import type { Slot } from '../slots/slot.ts';
import { endedByItself, isRunning, isUnassigned, type ServiceContext } from '../task-condition.ts';

/** How long a node that has returned gets to report the tasks that ended while it was away. */
export const RETURN_REPORT_MS = 1_000;

/** How long a stand-in must have served. Without a health check, one that is about to crash counts as serving too. */
export const STAND_IN_TRIAL_MS = 5_000;

/** Marks an evicted task as stranded. Returns false if it must be told to stop instead. */
export function maybeStrand(context: ServiceContext, slot: Slot, task: Task, draft: ChangeDraft): boolean {
  if ((slot.purpose === 'stop' && slot.reason !== NODE_DOWN) || !context.mayBeStranded(task)) return false;
  const hasProvedItself = (other: Task): boolean =>
    isTerminal(other.status.state) || context.hasPassed(servingSinceMs(other) + STAND_IN_TRIAL_MS);
  if (slot.tasks.some((other) => relieves(context, other, task) && hasProvedItself(other))) return false;
  if (task.stranded !== true) draft.requireNode(task.nodeId, context.nodeOf(task)).strand(task);
  return true;
}

/** Whether `other` does, or has done, what the task did. A job or a migration does so only by completing. */
function relieves(context: ServiceContext, other: Task, task: Task): boolean {
  if (other === task || other.desiredState === 'remove') return false;
  if (other.standsInFor !== undefined && isDone(context, other)) return positionOfTask(other) >= positionOfTask(task);
  if (!isRunning(other) || worksToCompletion(context)) return false;
  // Of two that have returned together, the one that runs is better than the one that is starting.
  const isPresent = context.isLive(other) || (hasReturned(context.view, other) && !isRunning(task));
  return isPresent && context.worthOf(other) >= context.worthOf(task);
}

/** The outcome of a node's return for one slot. */
export interface SlotReturn {
  /** The tasks that go on. */
  readonly kept: readonly Task[];
  readonly draft: ChangeDraft;
}

/**
 * Takes back the slot's stranded tasks whose node has returned, and removes their stand-ins. Undefined if the slot has
 * nothing of that kind to do now.
 */
export function settleReturn(context: ServiceContext, slot: Slot): SlotReturn | undefined {
  const returned = slot.tasks.filter((task) => hasReturned(context.view, task));
  const oldest = returned.at(-1);
  if (oldest === undefined) return undefined;
  const standIns = slot.tasks
    .slice(0, slot.tasks.indexOf(oldest))
    .filter((task) => task.standsInFor !== undefined && task.desiredState !== 'remove');
  const draft = new ChangeDraft().requireTask(oldest).requireNode(oldest.nodeId, context.nodeOf(oldest));
  if (isTerminal(oldest.status.state)) {
    for (const task of needlessAfterEnd(context, oldest, standIns))
      draft.forget(task, 'the task it replaces has ended');
    return draft.isEmpty ? undefined : { kept: [], draft };
  }
  if (!context.mayBeStranded(oldest) || slot.tasks.some((other) => relieves(context, other, oldest))) return undefined;
  const live = standIns.filter((task) => context.isLive(task));
  const returnedAtMs = context.nodeOf(oldest)?.usableSinceAtMs ?? 0;
  if (live.length > 0 && !context.hasPassed(returnedAtMs + RETURN_REPORT_MS)) return undefined;
  if (!hasStarted(oldest) && live.some(hasStarted)) {
    return { kept: live, draft: draft.stop(oldest, 'its replacement has started first') };
  }
  const updated = context.isOutdated(oldest) ? live.filter((task) => isUpdateUnderWay(context, task)) : [];
  if (updated.length > 0 && !startsFirst(context.service)) {
    return { kept: live, draft: draft.stop(oldest, 'the service was updated') };
  }
  const kept = returned.filter((task) => !standIns.includes(task) && context.mayBeStranded(task));
  for (const task of kept) draft.takeBack(task);
  // Stand-ins are removed from the history, because the restart policy judges a slot by its newest task.
  for (const task of standIns) if (!updated.includes(task)) draft.forget(task, 'the task it replaces is back');
  return { kept: [...kept, ...updated], draft };
}

/** Whether the stand-in is the slot's next version, and on its way. The update goes on with it. */
function isUpdateUnderWay(context: ServiceContext, standIn: Task): boolean {
  return !isJob(context.service.spec.mode) && !context.isOutdated(standIn) && !isUnassigned(standIn);
}

/**
 * The stand-ins to remove when the stranded task turns out to have ended. If it completed, all unfinished ones go. If
 * it failed by itself, the unscheduled ones go, so that the restart policy decides.
 */
function needlessAfterEnd(context: ServiceContext, ended: Task, standIns: readonly Task[]): readonly Task[] {
  if (isDone(context, ended)) return standIns.filter((task) => !isDone(context, task));
  return endedByItself(ended) && ended.status.causedByNode !== true ? standIns.filter(isUnassigned) : [];
}

function worksToCompletion({ view, service }: ServiceContext): boolean {
  return isJob(service.spec.mode) || isAwaitedToComplete(view, service);
}

function isDone({ service: { spec } }: ServiceContext, { status }: Task): boolean {
  return status.state === 'complete' && (isJob(spec.mode) || resolveRestartPolicy(spec.task).condition !== 'any');
}

function hasStarted({ status }: Task): boolean {
  return compareTaskStates(status.state, 'starting') >= 0;
}
