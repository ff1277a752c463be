import { inSteps, type Steps } from '@skep/base';
import type { Task } from '@skep/contracts';
import { DEFAULT_TASK_HISTORY_LIMIT, isTerminal } from '@skep/objects';
import type { Slot } from './slot.ts';
import { isOneShot } from '../dependencies/completion.ts';
import { isUnresolved } from '../node-loss/unknown-outcome.ts';
import { ChangeDraft, NEW_TASKS_PER_CHANGE_MAX, type PlanBuilder } from '../plan.ts';
import { restartHistoryNeeded } from './restart.ts';
import { isOrderedToStop, isUnassigned, type ServiceContext } from '../task-condition.ts';
import { isFailure } from '../updates/rollout.ts';

/**
 * Deletes tasks that are no longer needed: those marked for removal once they cannot be running, and ended tasks beyond
 * their slot's history limit.
 *
 * These are kept even beyond the limit:
 * - The newest ended task of a slot that has no later task, because the restart decision depends on it.
 * - The same task while its replacement is unassigned, because the scheduler avoids nodes where tasks failed.
 * - As many tasks as the restart policy needs to count attempts.
 * - One task that failed in the current update.
 * - The last task that ran, until a later one runs, because it records when an outage began.
 * - A task that may still be running on a down node, because it keeps deploys from starting its work again.
 * - A one-shot service's last completed task, because a restore says whether the data includes its work.
 */
export function* reap(
  context: ServiceContext,
  slots: readonly Slot[],
  touched: ReadonlySet<string>,
  plan: PlanBuilder,
): Steps<void> {
  let draft = new ChangeDraft();
  yield* inSteps(slots, (slot) => {
    for (const { task, reason } of reapable(context, slot)) {
      if (touched.has(task.id) || isUnresolved(context.view, task)) continue;
      draft.delete(task, reason);
      if (draft.actionCount < NEW_TASKS_PER_CHANGE_MAX) continue;
      plan.add(draft);
      draft = new ChangeDraft();
    }
  });
  plan.add(draft);
}

function reapable(context: ServiceContext, slot: Slot): { readonly task: Task; readonly reason: string }[] {
  const found: { readonly task: Task; readonly reason: string }[] = [];
  const history: Task[] = [];
  for (const task of slot.tasks) {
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
  const newest = slot.tasks.find((task) => task.desiredState !== 'remove');
  const isNeeded = newest === history[0] || (newest !== undefined && isUnassigned(newest));
  const kept = Math.max(limit, restartHistoryNeeded(context), isNeeded ? 1 : 0);
  const failure = history.find((task) => isFailure(context, task));
  const lastRun = slot.tasks.find(({ status }) => status.runningSinceMs !== undefined);
  const lastSuccess = isOneShot(context.service) && history.find(({ status }) => status.state === 'complete');
  for (const task of history.slice(kept)) {
    if (task === failure || task === lastRun || task === lastSuccess) continue;
    found.push({ task, reason: 'its slot exceeds the task history limit' });
  }
  return found;
}
