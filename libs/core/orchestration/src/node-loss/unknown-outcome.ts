/**
 * Work that runs once gets no stand-in, because a silent node may still be doing it.
 *
 *   node down ──► waits ──the node returns──► goes on, or reports how it ended
 *                   └─────the deadline passes, or the node is removed──► failed: outcome unknown
 *
 * Whatever was queued behind the task fails with it. While the node stays down, no deploy or schedule starts the work
 * again. When it returns, it gets the time to stop its copy.
 */
import type { Node, Service, Task } from '@skep/contracts';
import {
  durationText,
  hostnameIn,
  isJob,
  isTerminal,
  mayContinue,
  resolveJobSchedule,
  resolveReplicas,
  resolveRestartPolicy,
  resolveStopGracePeriodMs,
  runsOnce,
  runsOneTask,
} from '@skep/objects';
import type { StoreView } from '@skep/store';
import { hasUnknownOutcome, holdReason } from '../hold.ts';
import { activeRuns, endRun, NO_RUNS } from '../jobs/job-status.ts';
import { NODE_DOWN } from './lost-node.ts';
import { ChangeDraft, type Failure, PlanBuilder, type ServicePlan, toFailed } from '../plan.ts';
import { isOnDownNode, isOrderedToStop, isUnassigned, ServiceContext, wasReplaced } from '../task-condition.ts';
import { makeTask } from '../slots/new-task.ts';
import type { Moment } from '../time-repair/timeline.ts';
import { isSameVersion } from '../updates/service-versions.ts';
import { canRerun, OUTCOME_WAIT_MS, rerunRemedy } from './run-once.ts';

/** Time beyond the grace period for a returned node to get its assignments, and for its engine to kill a container. */
const STOP_MARGIN_MS = 5_000;

/** The service's tasks that are waited for, although their node is down or removed. */
export function silentTasks(context: ServiceContext): readonly Task[] {
  if (!context.runsOnce) return [];
  const { view, service } = context;
  return view
    .tasksOfService(service.id)
    .filter((task) => context.awaitsOutcome(task) && (isOnDownNode(view, task) || !context.nodeOf(task)));
}

export function awaitsSilentNode(view: StoreView, service: Service, now: number): boolean {
  return silentTasks(new ServiceContext(view, service, now, () => '')).length > 0;
}

export function tasksOnDownNodes(view: StoreView): readonly Task[] {
  return view.list('node').flatMap(({ id, status }) => (status.state === 'down' ? view.tasksOnNode(id) : []));
}

/**
 * The service's tasks. Until one is placed, also tasks with its service name on down nodes, because a rollback may have
 * re-created the service.
 */
export function tasksUnderNameOf(view: StoreView, { id, spec }: Service): readonly Task[] {
  const own = view.tasksOfService(id);
  if (own.some(({ nodeId }) => nodeId !== '')) return own;
  return [...own, ...tasksOnDownNodes(view).filter(({ serviceName }) => serviceName === spec.annotations.name)];
}

/** A task that may still be running on a down node, and beside which a change of its service would start another. */
export function findForgottenRun(view: StoreView, before: Service, after: Service, now: number): Task | undefined {
  const contextOf = (service: Service): ServiceContext => new ServiceContext(view, service, now, () => '');
  if (isJob(after.spec.mode) || (after.spec.onNodeDown ?? before.spec.onNodeDown) !== undefined) return undefined;
  // Somebody who declares that it does not run once allows a second copy.
  if (after.spec.runOnce === false) return undefined;
  const addsCopies = runsOneTask(before.spec) && !runsOneTask(after.spec) && contextOf(before).runsOnce;
  if (!addsCopies && isSameVersion(before.spec, after.spec)) return undefined;
  const lost = tasksUnderNameOf(view, before).find((task) => isUnresolved(view, task));
  const task = lost ?? silentTasks(contextOf(before)).find((one) => isOnDownNode(view, one) && !wasNeverReleased(one));
  return task !== undefined && (addsCopies || !contextOf(after).runsOnce) ? task : undefined;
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
    return node === undefined || context.hasBeenDownFor(node, OUTCOME_WAIT_MS);
  };
  const due = unstarted.length > 0 ? unstarted : [...silent.filter(isOverdue), ...lostAtStart(context)];
  if (due.length === 0) return undefined;
  const plan = new PlanBuilder();
  for (const task of due) {
    const draft = new ChangeDraft().requireService(service).requireNode(task.nodeId, context.nodeOf(task));
    if (wasNeverReleased(task)) draft.orphan(task, NODE_DOWN, now, {});
    else giveUp(context, task, draft);
    plan.add(draft);
    // This draft changes other objects too. The next could change the same ones, and a plan writes each only once.
    if (draft.actionCount > 1) break;
  }
  return plan.build();
}

/**
 * Marks a removed service's task on a down node as failed with an unknown outcome, if it may be work that runs once.
 * Tasks that wait for it, in a new service of the same name, fail too. Returns false if none of this applies.
 */
export function failRemovedTask(view: StoreView, task: Task, draft: ChangeDraft, { now, timeline }: Moment): boolean {
  if (!isSilentRun(view, task)) return false;
  const namesake = view.byName('service', task.serviceName);
  const awaits = (service: Service): boolean =>
    new ServiceContext(view, service, now, () => '', { timeline }).awaitsOutcome(task);
  const isAwaited = namesake !== undefined && awaits(namesake);
  if (!isAwaited && !isAbandoned(view, task) && !newServicesAfter(view, task).some(awaits)) return false;
  const failure = failureOf(view, task, 'is down');
  const waiting = isAwaited ? view.tasksOfService(namesake.id).filter(isUnassigned) : [];
  for (const one of [task, ...waiting.filter(({ slot }) => slot === task.slot)])
    draft.fail({ ...one, nodeId: task.nodeId }, failure, givenUpAtMs(view, task, now));
  return true;
}

/** Whether the task's service is removed, and `failRemovedTask` is certain to fail it. */
export function isAbandoned(view: StoreView, task: Task): boolean {
  if (view.get('service', task.serviceId) !== undefined || !isSilentRun(view, task)) return false;
  // A server's task would have been stranded or stopped.
  return resolveRestartPolicy(task.spec).condition === 'none' || task.desiredState === 'running';
}

/** Whether the task is on a down node, where it may be doing work that ends, and has no replacement. */
function isSilentRun(view: StoreView, task: Task): boolean {
  const { condition } = resolveRestartPolicy(task.spec);
  if (condition === 'any' || task.slot === 0) return false;
  if (!isOnDownNode(view, task) || isTerminal(task.status.state)) return false;
  return !isUnassigned(task) && !wasNeverReleased(task) && task.stranded !== true && !wasReplaced(view, task);
}

/** The services that have yet to start, and may be the task's removed service under another name. */
function newServicesAfter(view: StoreView, task: Task): readonly Service[] {
  const waits = ({ id, runOrder }: Service): boolean =>
    runOrder?.afterServiceIds.includes(task.serviceId) === true || view.tasksOfService(id).every(isUnassigned);
  const services = view.list('service');
  return services.filter((one) => runsOnce(one, services) && mayContinue(one, task) && waits(one));
}

/** Whether the task's outcome is unknown, its node has not been back since, and nobody has run its service again. */
export function isUnresolved(view: StoreView, task: Task): boolean {
  if (!hasUnknownOutcome(task) || task.slot === 0 || !isOnDownNode(view, task)) return false;
  if ((view.get('node', task.nodeId)?.status.sinceAtMs ?? 0) > task.status.timestampMs) return false;
  const runOf = ({ jobIteration, specVersion }: Task): number => jobIteration ?? specVersion;
  return !view.tasksOfService(task.serviceId).some((other) => runOf(other) > runOf(task) && isRerun(other));
}

/**
 * A new task, which is failed at once if its slot's work may still be running. The API refuses the updates that lead
 * here, but a stack's rollback must not be refused. Only "job run" overrides this.
 */
export function failedIfUnresolved(context: ServiceContext, next: Task): Task {
  const { view, service, now } = context;
  if (!context.runsOnce || service.spec.onNodeDown !== undefined) return next;
  const isRival = (task: Task): boolean =>
    (task.slot === next.slot || resolveReplicas(service.spec.mode) === 1) &&
    task.specVersion >= (service.requestedSpecVersion ?? 0);
  const lost = view.tasksOfService(service.id).find((task) => isRival(task) && isUnresolved(view, task));
  return lost === undefined ? next : toFailed(next, failureOf(view, lost, 'is down'), now);
}

/** Whether the task has run or will. One that was queued behind a silent task, and then superseded, has not. */
function isRerun(task: Task): boolean {
  const { state, runningSinceMs } = task.status;
  if (hasUnknownOutcome(task) || state === 'rejected') return false;
  return !isOrderedToStop(task) || runningSinceMs !== undefined || state === 'complete' || state === 'failed';
}

/**
 * Records that a task with an unknown outcome has completed after all. It stays failed, since a state never goes back.
 * Undefined if there is nothing to record.
 */
export function withLateCompletion(task: Task): Task | undefined {
  if (!hasUnknownOutcome(task) || task.completedLate === true) return undefined;
  const error = 'it was given up, but had completed on its silent node';
  return { ...task, completedLate: true, status: { ...task.status, error } };
}

/**
 * The time by which a returned or removed node must have stopped a task with an unknown outcome; 0 if it is still down.
 * This is an estimate, because a task that is already failed gets no further status.
 */
export function stoppedAtMs(view: StoreView, task: Task, moment: Moment): number {
  if (!hasUnknownOutcome(task) || task.nodeId === '' || isOnDownNode(view, task)) return 0;
  const node = view.get('node', task.nodeId);
  const sinceMs = node ? moment.nodeStateSinceMs(node) : moment.timeOf(task, ({ status }) => status.timestampMs);
  return sinceMs + resolveStopGracePeriodMs(task.spec) + STOP_MARGIN_MS;
}

/**
 * Whether a node may still be stopping a task with an unknown outcome: one of this service, or of a service that may
 * be the same work, under its name or a former one.
 */
export function awaitsStoppingCopy(context: ServiceContext): boolean {
  const { view, service, now } = context;
  if (!context.runsOnce) return false;
  const sinceMs = now - resolveStopGracePeriodMs(service.spec.task) - STOP_MARGIN_MS;
  const ids = [service.id, ...(service.runOrder?.afterServiceIds ?? [])];
  const returned = view
    .list('node')
    .flatMap((node) => (context.nodeStateSinceMs(node) > sinceMs ? view.tasksOnNode(node.id) : []))
    .filter(({ serviceId, serviceName }) => serviceName === service.spec.annotations.name || ids.includes(serviceId));
  const removed = ids.flatMap((id) =>
    view.tasksOfService(id).filter((task) => task.slot !== 0 && !context.nodeOf(task)),
  );
  return [...returned, ...removed].some((task) => !context.hasPassed(stoppedAtMs(view, task, context)));
}

/** The names of the work that runs once, and may be running on a node whose reports cannot be awaited any longer. */
export function unfinishedWorkOn(view: StoreView, nodeId: string, now: number): readonly string[] {
  const mayRun = (task: Task): boolean => {
    if (isUnresolved(view, task)) return true;
    const service = view.get('service', task.serviceId);
    if (service === undefined || task.slot === 0 || wasNeverReleased(task)) return false;
    return new ServiceContext(view, service, now, () => '').awaitsOutcome(task);
  };
  return [...new Set(view.tasksOnNode(nodeId).flatMap((task) => (mayRun(task) ? task.serviceName : [])))];
}

/** Why a schedule whose runs may not overlap must skip its times. Undefined if it may go on. */
export function describeUnresolvedRun({ view, service }: ServiceContext): string | undefined {
  const { schedule, onNodeDown, runOnce } = service.spec;
  if (!schedule || onNodeDown || !(runOnce ?? resolveJobSchedule(schedule).concurrency !== 'allow')) return undefined;
  const task = view.tasksOfService(service.id).find((one) => isUnresolved(view, one));
  return task && `an earlier run may still be running on node ${hostnameIn(view, task.nodeId)}`;
}

/** Tasks that a worker failed because its engine never confirmed their start. Their containers may be running. */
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

/**
 * The time to record for giving a task up. It is never before its node went down, even after a step of the clock,
 * because `isUnresolved` would conclude that the node has returned since.
 */
function givenUpAtMs(view: StoreView, { nodeId }: Task, now: number): number {
  return Math.max(now, view.get('node', nodeId)?.status.sinceAtMs ?? 0);
}

function fateOf(node: Node | undefined): string {
  if (node === undefined) return 'was removed';
  return node.status.state === 'down' ? `was down for ${durationText(OUTCOME_WAIT_MS)}` : 'lost its engine';
}

/**
 * Whether the managers never allowed the task to start. Its reported state cannot tell, because a silent node may have
 * started it since. A hold can, because it is cleared when a task is allowed to start.
 */
function wasNeverReleased(task: Task): boolean {
  return task.desiredState === 'ready' || task.holdReason !== undefined;
}

/** Whether an update has yet to replace the lost task, as while it pulls or awaits a dependency. It must fail too. */
function awaitsUpdate(context: ServiceContext, lost: Task): boolean {
  const { service } = context;
  const isReplica = service.spec.mode.kind === 'replicated' && context.historyAmong([lost]).length > 0;
  return isReplica && context.isOutdated(lost);
}

function failureOf(view: StoreView, lost: Task, fate: string): Failure {
  const repeat = canRerun(view, lost) ? `. ${rerunRemedy(lost)}` : '';
  const error =
    `outcome unknown: node ${hostnameIn(view, lost.nodeId)} ${fate}, and task ${lost.id} may have gone on. ` +
    `Make sure that it has stopped, and check its work${repeat}`;
  return { error, hold: holdReason('outcome-unknown', 'it is not retried automatically') };
}

function giveUp(context: ServiceContext, lost: Task, draft: ChangeDraft): void {
  const { view, service, now } = context;
  const failure = failureOf(view, lost, fateOf(context.nodeOf(lost)));
  const tasks = view.tasksOfService(service.id);
  const isQueued = ({ slot, desiredState, status }: Task): boolean =>
    slot !== 0 && slot === lost.slot && desiredState === 'ready' && !isTerminal(status.state);
  const queued = tasks.filter(isQueued);
  for (const task of [lost, ...queued]) draft.fail(task, failure, givenUpAtMs(view, lost, now));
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
