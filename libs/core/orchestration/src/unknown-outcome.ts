/**
 * Work that runs once gets no stand-in, because a silent node may still be doing it.
 *
 *   node down ──► waits ──the node returns──► goes on, or reports how it ended
 *                   └─────the deadline passes, or the node is removed──► failed: outcome unknown
 *
 * Whatever was queued behind the task fails with it. While the node stays down, no deploy starts the work again.
 */
import type { Node, Service, Task } from '@skep/contracts';
import { hostnameIn, isTerminal, resolveRestartPolicy } from '@skep/objects';
import { featureLevelOf, LEVEL_OF_SINGLE_RUNS, type StoreView } from '@skep/store';
import { durationText } from './duration-text.ts';
import { hasUnknownOutcome, holdReason } from './hold.ts';
import { activeRuns, endRun, NO_RUNS } from './jobs/job-status.ts';
import { NODE_DOWN } from './lost-node.ts';
import { ChangeDraft, type Failure, PlanBuilder, type ServicePlan, toFailed } from './plan.ts';
import { isOnDownNode, isUnassigned, type ServiceContext } from './task-condition.ts';
import { makeTask } from './new-task.ts';

/** Long enough for a reboot, and short enough that a lost machine costs a schedule few runs. */
export const OUTCOME_WAIT_MS = 5 * 60_000;

/** The service's tasks that are waited for, although their node is down or removed. */
export function silentTasks(context: ServiceContext): readonly Task[] {
  if (!context.runsOnce) return [];
  const { view, service } = context;
  return view
    .tasksOfService(service.id)
    .filter((task) => context.awaitsOutcome(task) && (isOnDownNode(view, task) || !context.nodeOf(task)));
}

export function describeSilence({ view }: ServiceContext, { nodeId }: Task): string {
  return (
    `a task may still be running on node ${hostnameIn(view, nodeId)}, which is down; ` +
    `waiting up to ${durationText(OUTCOME_WAIT_MS)} for the node, so that it does not run twice`
  );
}

/** Ends the silent tasks whose wait is over. Undefined if there are none. The rest of the service must wait for it. */
export function computeUnknownOutcomes(context: ServiceContext): ServicePlan | undefined {
  const { service, now } = context;
  const silent = silentTasks(context);
  const unstarted = silent.filter(wasNeverReleased);
  const isOverdue = (task: Task): boolean => {
    const node = context.nodeOf(task);
    return node === undefined || context.hasPassed(node.status.sinceAtMs + OUTCOME_WAIT_MS);
  };
  const due = unstarted.length > 0 ? unstarted : [...silent.filter(isOverdue), ...lostAtStart(context)];
  if (due.length === 0) return undefined;
  const plan = new PlanBuilder();
  for (const task of due) {
    const draft = new ChangeDraft().requireService(service).requireNode(task.nodeId, context.nodeOf(task));
    if (wasNeverReleased(task)) draft.orphan(task, NODE_DOWN, now, {});
    else giveUp(context, task, draft);
    plan.add(draft);
    // The next task may have the same queue behind it, and a plan writes each object once.
    if (draft.actionCount > 1) break;
  }
  return plan.build();
}

/**
 * Until when a removed service's task on a down node stays in the store, so that a new service of the same name waits
 * for it. Its service no longer says whether it must run once. 0 if it can go now.
 */
export function rememberedUntilMs(view: StoreView, task: Task): number {
  const node = view.get('node', task.nodeId);
  if (node === undefined || featureLevelOf(view.cluster()) < LEVEL_OF_SINGLE_RUNS) return 0;
  const mayRun = !isUnassigned(task) && !wasNeverReleased(task) && task.stranded !== true;
  return mayRun && resolveRestartPolicy(task.spec).condition !== 'any' ? node.status.sinceAtMs + OUTCOME_WAIT_MS : 0;
}

/** Fails the tasks that have waited for a removed namesake's task. They take its node, since that task is deleted. */
export function failSuccessors(context: ServiceContext, lost: Task, draft: ChangeDraft): void {
  const { view, service, now } = context;
  if (!context.awaitsOutcome(lost) || lost.slot === 0) return;
  for (const task of view.tasksOfService(service.id)) {
    if (task.slot !== lost.slot || !isUnassigned(task)) continue;
    draft.fail({ ...task, nodeId: lost.nodeId }, failureOf(context, lost), now);
  }
}

/** A task with an unknown outcome whose node has not been back since, unless somebody has run the service again. */
export function findUnresolvedTask(view: StoreView, { id, spec }: Service): Task | undefined {
  if (spec.schedule !== undefined || spec.onNodeDown !== undefined) return undefined;
  const tasks = view.tasksOfService(id);
  const runOf = ({ jobIteration, specVersion }: Task): number => jobIteration ?? specVersion;
  return tasks.find((task) => {
    if (!hasUnknownOutcome(task) || task.slot === 0 || !isOnDownNode(view, task)) return false;
    const isRerun = (other: Task): boolean => !hasUnknownOutcome(other) && runOf(other) > runOf(task);
    return (view.get('node', task.nodeId)?.status.sinceAtMs ?? 0) <= task.status.timestampMs && !tasks.some(isRerun);
  });
}

/** A worker fails a task whose start its engine never confirms, although the container may be running. */
function lostAtStart(context: ServiceContext): readonly Task[] {
  if (!context.runsOnce) return [];
  return context.view.tasksOfService(context.service.id).filter((task) => {
    const { state, causedByNode, runningSinceMs } = task.status;
    const isUnconfirmed = state === 'failed' && causedByNode === true && runningSinceMs === undefined;
    return (
      isUnconfirmed &&
      task.desiredState === 'running' &&
      context.nodeOf(task)?.description?.engine.problem !== undefined
    );
  });
}

function fateOf(node: Node | undefined): string {
  if (node === undefined) return 'was removed';
  return node.status.state === 'down' ? `was down for ${durationText(OUTCOME_WAIT_MS)}` : 'lost its engine';
}

/** The last reported state proves nothing, since the node may have started the task since. Promotion clears a hold. */
function wasNeverReleased(task: Task): boolean {
  return task.desiredState === 'ready' || task.holdReason !== undefined;
}

/** An update that still pulls its image or waits for a dependency has no task yet, and must fail as well. */
function awaitsUpdate(context: ServiceContext, lost: Task): boolean {
  const { service } = context;
  const isReplica = service.spec.mode.kind === 'replicated' && context.historyAmong([lost]).length > 0;
  return isReplica && context.isOutdated(lost);
}

function failureOf(context: ServiceContext, lost: Task): Failure {
  const cause = `node ${hostnameIn(context.view, lost.nodeId)} ${fateOf(context.nodeOf(lost))}`;
  const error =
    `outcome unknown: ${cause}, and task ${lost.id} may still run there. ` +
    `Make sure that it has stopped, and check its work. To repeat it, run "swarmctl job run ${lost.serviceName}"`;
  return { error, hold: holdReason('outcome-unknown', 'it is not retried automatically') };
}

function giveUp(context: ServiceContext, lost: Task, draft: ChangeDraft): void {
  const { view, service, now } = context;
  const failure = failureOf(context, lost);
  const tasks = view.tasksOfService(service.id);
  const isQueued = ({ slot, desiredState, status }: Task): boolean =>
    slot !== 0 && slot === lost.slot && desiredState === 'ready' && !isTerminal(status.state);
  const queued = tasks.filter(isQueued);
  for (const task of [lost, ...queued]) draft.fail(task, failure, now);
  if (queued.length === 0 && awaitsUpdate(context, lost)) {
    const slot = { number: lost.slot, nodeId: '', tasks: [lost] };
    const next = makeTask(context, { slot, desiredState: 'ready', replaces: lost });
    draft.create(toFailed(next, failure, now), failure.error);
  }

  const { jobStatus = NO_RUNS } = service;
  const [run] = activeRuns(jobStatus);
  if (run === undefined || tasks.some(({ jobIteration }) => jobIteration === run.iteration)) return;
  const end = { state: 'failed', message: failure.error, completedTasks: 0, desiredTasks: 0, abandoned: true } as const;
  draft.updateService(service, { ...service, jobStatus: endRun(jobStatus, run.iteration, end, now) }, end.message);
}
