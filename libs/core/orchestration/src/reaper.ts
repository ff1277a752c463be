import type { Task } from '@skep/contracts';
import { DEFAULT_TASK_HISTORY_LIMIT, isTerminal } from '@skep/objects';
import type { Slot } from './slot.ts';
import { ChangeDraft, NEW_TASKS_PER_CHANGE_MAX, type PlanBuilder } from './plan.ts';
import { restartHistoryNeeded } from './restart.ts';
import { isOrderedToStop, isUnassigned, type ServiceContext } from './task-condition.ts';
import { isFailure } from './rollout.ts';

/**
 * Removes tasks that are of no more use: those to be forgotten once nothing of them can run, and ended ones beyond the
 * history limit of their place.
 *
 * Kept beyond the limit: the youngest ended task of a place with nothing else, by which its restart is judged, or whose
 * next task has no node yet, since the scheduler chooses by where that one failed; as many as the restart policy
 * counts; and one failure of the update under way.
 */
export function reap(
  context: ServiceContext,
  places: readonly Slot[],
  touched: ReadonlySet<string>,
  plan: PlanBuilder,
): void {
  let draft = new ChangeDraft();
  for (const place of places) {
    for (const { task, reason } of reapable(context, place)) {
      if (touched.has(task.id)) continue;
      draft.delete(task, reason);
      if (draft.actionCount < NEW_TASKS_PER_CHANGE_MAX) continue;
      plan.add(draft);
      draft = new ChangeDraft();
    }
  }
  plan.add(draft);
}

function reapable(context: ServiceContext, place: Slot): { readonly task: Task; readonly reason: string }[] {
  const found: { readonly task: Task; readonly reason: string }[] = [];
  const history: Task[] = [];
  for (const task of place.tasks) {
    const ended = isTerminal(task.status.state);
    if (isOrderedToStop(task) && isUnassigned(task)) {
      found.push({ task, reason: 'it was stopped before it was scheduled' });
    } else if (task.desiredState === 'remove') {
      if (ended || context.hasLostNode(task)) found.push({ task, reason: 'it was marked for removal' });
    } else if (ended && isOrderedToStop(task)) {
      history.push(task);
    }
  }
  const limit = context.view.cluster()?.spec.taskHistoryLimit ?? DEFAULT_TASK_HISTORY_LIMIT;
  const youngest = place.tasks.find((task) => task.desiredState !== 'remove');
  const isNeeded = youngest === history[0] || (youngest !== undefined && isUnassigned(youngest));
  const kept = Math.max(limit, restartHistoryNeeded(context), isNeeded ? 1 : 0);
  const failure = history.find((task) => isFailure(context, task));
  for (const task of history.slice(kept)) {
    if (task !== failure) found.push({ task, reason: 'its slot exceeds the task history limit' });
  }
  return found;
}
