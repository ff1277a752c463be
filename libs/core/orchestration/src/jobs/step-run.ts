import { inSteps, type Steps } from '@skep/base';
import type { Task } from '@skep/contracts';
import { DEFAULT_TASK_HISTORY_LIMIT, isTerminal } from '@skep/objects';
import { makeTask, type NewTaskOptions } from '../slots/new-task.ts';
import { ChangeDraft, NEW_TASKS_PER_CHANGE_MAX, type PlanBuilder } from '../plan.ts';
import { restartHistoryNeeded } from '../slots/restart.ts';
import type { Slot } from '../slots/slot.ts';
import { maybeStrand, settleReturn } from '../node-loss/stranded.ts';
import { isUnresolved } from '../node-loss/unknown-outcome.ts';
import { isOrderedToStop, isUnassigned, type ServiceContext } from '../task-condition.ts';
import { mayRun, type RunSlot, type RunSummary, type SlotState } from './run-summary.ts';

/**
 * Reconciles the tasks of an active run. It retires ended tasks, stops evicted ones, and creates tasks for open slots
 * in order, up to the concurrency limit.
 *
 * Tasks are never prepared in advance. They would hold a node's resources during the restart delay, and a slot is open
 * only once nothing runs in it.
 */
export function* stepRun(
  context: ServiceContext,
  summary: RunSummary,
  options: { readonly mayStart: boolean },
  plan: PlanBuilder,
): Steps<void> {
  yield* inSteps(summary.slots, (runSlot) => reconcileTasks(context, runSlot, plan));
  yield* startOpen(context, summary, options.mayStart, plan);
}

function reconcileTasks(context: ServiceContext, { slot, state, live }: RunSlot, plan: PlanBuilder): void {
  const back = state.kind === 'surplus' || slot.purpose === 'stop' ? undefined : settleReturn(context, slot);
  if (back !== undefined) {
    plan.add(back.draft.requireService(context.service));
    return;
  }
  const mayStrand = state.kind !== 'completed';
  const history: Task[] = [];
  for (const task of slot.tasks) {
    if (isUnresolved(context.view, task)) continue;
    const draft = new ChangeDraft();
    if (state.kind === 'surplus') dismiss(context, task, slot.reason, draft);
    else if (task.desiredState === 'remove' || isUnassigned(task)) tendUnstarted(context, task, live, draft);
    else if (isTerminal(task.status.state)) {
      if (isOrderedToStop(task)) history.push(task);
      else if (task.status.state === 'complete') draft.complete(task, 'it has completed');
      else retire(task, state, draft);
    } else if (!isOrderedToStop(task) && task !== live && !(mayStrand && maybeStrand(context, slot, task, draft))) {
      const eviction = slot.purpose === 'stop' ? slot.reason : context.evictionReason(task);
      draft.requireNode(task.nodeId, context.nodeOf(task)).stop(task, eviction ?? 'another task occupies its slot');
    }
    // The precondition rejects the draft if the service has changed in the meantime.
    if (!draft.isEmpty) plan.add(draft.requireService(context.service));
  }
  reapAttempts(context, history, plan);
}

/** Retires an ended task. If its replacement waits longer than the restart delay, the task records why. */
function retire(task: Task, state: SlotState, draft: ChangeDraft): void {
  const hold = state.kind === 'open' ? state.verdict.holdReason : undefined;
  if (hold === undefined) draft.stop(task, `it is ${task.status.state}`);
  else draft.stopWithHold(task, `it is ${task.status.state}`, hold);
}

/** Deletes a task that is unassigned or marked for removal, once it cannot be running. */
function tendUnstarted(context: ServiceContext, task: Task, live: Task | undefined, draft: ChangeDraft): void {
  if (task === live) return;
  const isGone = isTerminal(task.status.state) || isUnassigned(task) || context.hasLostNode(task);
  if (isGone) draft.delete(task, 'it is no longer needed');
}

function dismiss(context: ServiceContext, task: Task, reason: string, draft: ChangeDraft): void {
  if (isTerminal(task.status.state) || context.hasLostNode(task)) draft.delete(task, reason);
  else if (task.desiredState !== 'remove') draft.forget(task, reason);
}

/** Deletes a slot's unsuccessful attempts beyond what the history limit and the restart policy need. */
function reapAttempts(context: ServiceContext, history: readonly Task[], plan: PlanBuilder): void {
  const limit = context.view.cluster()?.spec.taskHistoryLimit ?? DEFAULT_TASK_HISTORY_LIMIT;
  const kept = Math.max(1, limit, restartHistoryNeeded(context));
  const attempts = history.filter((task) => task.status.state !== 'complete');
  for (const task of attempts.slice(kept)) {
    plan.add(new ChangeDraft().delete(task, 'its slot exceeds the task history limit'));
  }
}

function* startOpen(context: ServiceContext, summary: RunSummary, mayStart: boolean, plan: PlanBuilder): Steps<void> {
  // A stranded task may come back, so only its own stand-in takes its place among the concurrent tasks.
  const holdsPlace = ({ tasks }: Slot): boolean =>
    tasks.some((task) => context.mayBeStranded(task)) && !tasks.some((task) => mayRun(context, task));
  let free = summary.maxConcurrent - summary.busyTasks - summary.slots.filter(({ slot }) => holdsPlace(slot)).length;
  let draft = new ChangeDraft();
  const spec = specOf(context, summary);
  yield* inSteps(summary.slots, ({ slot, state }) => {
    if (state.kind !== 'open') return;
    const { verdict } = state;
    if (verdict.notBeforeMs > context.now) {
      plan.requeueAt(verdict.notBeforeMs);
      return;
    }
    const needsPlace = !holdsPlace(slot);
    if (!mayStart || (needsPlace && free <= 0)) return;
    const [newest] = slot.tasks;
    const options: NewTaskOptions = { slot, desiredState: 'running', spec, restarts: verdict.restarts };
    const task = makeTask(context, newest === undefined ? options : { ...options, replaces: newest });
    draft.requireService(context.service);
    // A task that was presumed lost with its node must still be lost when its replacement is committed.
    for (const lost of slot.tasks.filter((other) => context.hasLostNode(other) && !isTerminal(other.status.state))) {
      draft.requireNode(lost.nodeId, context.nodeOf(lost));
    }
    if (slot.nodeId !== '') draft.requireNode(slot.nodeId, context.view.get('node', slot.nodeId));
    draft.create({ ...task, jobIteration: summary.run.iteration }, verdict.reason);
    if (needsPlace) free -= 1;
    if (draft.actionCount < NEW_TASKS_PER_CHANGE_MAX) return;
    plan.add(draft);
    draft = new ChangeDraft();
  });
  plan.add(draft);
}

/** All tasks of a run use the same spec, even if the service's spec has changed since the run started. */
function specOf(context: ServiceContext, { slots }: RunSummary): NonNullable<NewTaskOptions['spec']> {
  const { service } = context;
  const [task] = slots.flatMap(({ slot }) => slot.tasks);
  return task === undefined
    ? { task: service.spec.task, version: service.specVersion }
    : { task: task.spec, version: task.specVersion };
}
