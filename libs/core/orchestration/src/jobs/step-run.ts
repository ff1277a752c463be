import type { Task } from '@skep/contracts';
import { DEFAULT_TASK_HISTORY_LIMIT, isTerminal } from '@skep/objects';
import { makeTask, type NewTaskOptions } from '../new-task.ts';
import { ChangeDraft, NEW_TASKS_PER_CHANGE_MAX, type PlanBuilder } from '../plan.ts';
import { restartHistoryNeeded } from '../restart.ts';
import { isOrderedToStop, isUnassigned, type ServiceContext } from '../task-condition.ts';
import type { SlotState, RunSlot, RunSummary } from './run-summary.ts';

/**
 * What the tasks of a run under way need: ended ones are settled, those that may not stay are stopped, and open places
 * get a task, in their order, as far as the number of tasks at a time allows.
 *
 * A task is never prepared ahead: it would hold a node's resources while the restart delay runs, and a place is open
 * only once nothing runs in it.
 */
export function stepRun(
  context: ServiceContext,
  survey: RunSummary,
  options: { readonly mayStart: boolean },
  plan: PlanBuilder,
): void {
  for (const place of survey.slots) tend(context, place, plan);
  startOpen(context, survey, options.mayStart ? survey.maxConcurrent - survey.busyTasks : 0, plan);
}

function tend(context: ServiceContext, { place, standing, live }: RunSlot, plan: PlanBuilder): void {
  const history: Task[] = [];
  for (const task of place.tasks) {
    const draft = new ChangeDraft();
    if (standing.kind === 'surplus') dismiss(context, task, place.reason, draft);
    else if (task.desiredState === 'remove' || isUnassigned(task)) tendUnstarted(context, task, live, draft);
    else if (isTerminal(task.status.state)) {
      if (isOrderedToStop(task)) history.push(task);
      else if (task.status.state === 'complete') draft.complete(task, 'it has completed');
      else retire(task, standing, draft);
    } else if (!isOrderedToStop(task) && task !== live) {
      const eviction = place.purpose === 'stop' ? place.reason : context.evictionReason(task);
      draft.restsOnNode(task.nodeId, context.nodeOf(task)).stop(task, eviction ?? 'another task occupies its slot');
    }
    // The service may have been told to do otherwise meanwhile.
    if (!draft.isEmpty) plan.add(draft.restsOnService(context.service));
  }
  reapAttempts(context, history, plan);
}

/** An ended task says why its successor is yet to come, if that waits longer than the restart delay. */
function retire(task: Task, standing: SlotState, draft: ChangeDraft): void {
  const hold = standing.kind === 'open' ? standing.verdict.holdReason : undefined;
  if (hold === undefined) draft.stop(task, `it is ${task.status.state}`);
  else draft.stopWithHold(task, `it is ${task.status.state}`, hold);
}

/** A task that nobody has, or that is to be forgotten. */
function tendUnstarted(context: ServiceContext, task: Task, live: Task | undefined, draft: ChangeDraft): void {
  if (task === live) return;
  const isGone = isTerminal(task.status.state) || isUnassigned(task) || context.hasLostNode(task);
  if (isGone) draft.delete(task, 'it is no longer needed');
}

function dismiss(context: ServiceContext, task: Task, reason: string, draft: ChangeDraft): void {
  if (isTerminal(task.status.state) || context.hasLostNode(task)) draft.delete(task, reason);
  else if (task.desiredState !== 'remove') draft.forget(task, reason);
}

/**
 * Of the attempts of a place that did not complete, as many are kept as the cluster's history and its restarts want.
 */
function reapAttempts(context: ServiceContext, history: readonly Task[], plan: PlanBuilder): void {
  const limit = context.view.cluster()?.spec.taskHistoryLimit ?? DEFAULT_TASK_HISTORY_LIMIT;
  const kept = Math.max(1, limit, restartHistoryNeeded(context));
  const attempts = history.filter((task) => task.status.state !== 'complete');
  for (const task of attempts.slice(kept)) {
    plan.add(new ChangeDraft().delete(task, 'its slot exceeds the task history limit'));
  }
}

function startOpen(context: ServiceContext, survey: RunSummary, free: number, plan: PlanBuilder): void {
  let draft = new ChangeDraft();
  let started = 0;
  const spec = specOf(context, survey);
  for (const { place, standing } of survey.slots) {
    if (standing.kind !== 'open') continue;
    const { verdict } = standing;
    if (verdict.notBeforeMs > context.now) {
      plan.requeueAt(verdict.notBeforeMs);
      continue;
    }
    if (started >= free) continue;
    const [youngest] = place.tasks;
    const options: NewTaskOptions = { place, desiredState: 'running', spec, restarts: verdict.restarts };
    const task = makeTask(context, youngest === undefined ? options : { ...options, replaces: youngest });
    draft.restsOnService(context.service);
    // One that counts as lost with its node must still be lost when the new one is made.
    for (const lost of place.tasks.filter((other) => context.hasLostNode(other) && !isTerminal(other.status.state))) {
      draft.restsOnNode(lost.nodeId, context.nodeOf(lost));
    }
    if (place.nodeId !== '') draft.restsOnNode(place.nodeId, context.view.get('node', place.nodeId));
    draft.create({ ...task, jobIteration: survey.run.iteration }, verdict.reason);
    started += 1;
    if (draft.actionCount < NEW_TASKS_PER_CHANGE_MAX) continue;
    plan.add(draft);
    draft = new ChangeDraft();
  }
  plan.add(draft);
}

/** All tasks of a run are made from one spec, though the service may have been given another since it began. */
function specOf(context: ServiceContext, { slots: places }: RunSummary): NonNullable<NewTaskOptions['spec']> {
  const { service } = context;
  const [task] = places.flatMap(({ place }) => place.tasks);
  return task === undefined
    ? { task: service.spec.task, version: service.specVersion }
    : { task: task.spec, version: task.specVersion };
}
