import { inSteps, type Steps } from '@skep/base';
import type { JobRun, JobStatus, Task } from '@skep/contracts';
import { deepEqual, FINISHED_AFTER_STOP, hostnameIn, isOneOff, isTerminal } from '@skep/objects';
import { ChangeDraft, PlanBuilder, type ServicePlan } from '../plan.ts';
import { isOrderedToStop, isUnassigned, type ServiceContext } from '../task-condition.ts';
import { stepSchedule } from './due-run.ts';
import {
  activeRuns,
  endRun,
  holdRun,
  isActive,
  isSuccess,
  latestRun,
  NO_RUNS,
  pruneRuns,
  type RunEnd,
  reopenRun,
  startRun,
} from './job-status.ts';
import { mayRun, type RunSummary, summariseRun } from './run-summary.ts';
import { stepRun } from './step-run.ts';
import { stuckTaskOf } from './stuck-run.ts';
import { describeUnresolvedRun, isUnresolved } from '../node-loss/unknown-outcome.ts';

/**
 * The longest requeue delay for a scheduled job. It bounds the effect of a clock change, and avoids timers that are set
 * for years.
 */
const REQUEUE_MS_MAX = 60_000;

/**
 * Computes which runs of a job start and end, and which tasks the active runs need.
 *
 * ```
 *   (due, requested, spec changed) ──► running ──► succeeded   every desired task has completed
 *                                         ├──────► failed      the rest have no more attempts, or block the next run
 *                                         └──────► replaced    a newer run replaces it
 * ```
 *
 * A change to the runs is committed on its own, and their tasks follow in the next reconciliation, so no task is ever
 * created for a run that is not in the store. Each task carries its run's number. Tasks of runs that are no longer
 * retained are stopped and deleted.
 */
export function* computeJob(context: ServiceContext): Steps<ServicePlan> {
  const plan = new PlanBuilder();
  const { service } = context;
  const before = service.jobStatus ?? NO_RUNS;
  const summaries = yield* summariseRuns(context, before);
  const status = stepStatus(context, summaries, plan);
  if (!deepEqual(status, service.jobStatus)) {
    plan.add(new ChangeDraft().updateService(service, { ...service, jobStatus: status }, describeStep(before, status)));
    return plan.build();
  }
  const removeAtMs = removalTime(context, status);
  if (removeAtMs !== undefined && removeAtMs <= context.now) {
    plan.add(new ChangeDraft().removeService(service, 'its retention period after the last run has expired'));
    return plan.build();
  }
  if (removeAtMs !== undefined) plan.requeueAt(removeAtMs);
  const isHeldUp = waitsForFormerRuns(context, status);
  for (const summary of summaries) {
    const mayStart = !isHeldUp && !isHeldBack(context, summary);
    if (isActive(summary.run)) yield* stepRun(context, summary, { mayStart }, plan);
  }
  yield* retireRuns(context, status, plan);
  return plan.build();
}

/** When the finished job is to be removed automatically. Undefined while it runs, or if it is to be kept. */
function removalTime({ view, service }: ServiceContext, status: JobStatus): number | undefined {
  const { removeAfterMs, schedule } = service.spec;
  // A one-off run that finds no node would otherwise stay for ever if its client has gone.
  if (isOneOff(service) && view.tasksOfService(service.id).every(isUnassigned)) {
    return service.meta.createdAtMs + (removeAfterMs ?? 0);
  }
  if (removeAfterMs === undefined || schedule !== undefined || activeRuns(status).length > 0) return undefined;
  const endedAtMs = latestRun(status)?.endedAtMs;
  return endedAtMs === undefined ? undefined : endedAtMs + removeAfterMs;
}

/** Summarises the active runs and the latest run, which may be reopened after it has ended. */
function* summariseRuns(context: ServiceContext, status: JobStatus): Steps<readonly RunSummary[]> {
  const latest = latestRun(status);
  const summaries: RunSummary[] = [];
  for (const run of status.runs) {
    if (isActive(run) || (run === latest && run.state !== 'replaced'))
      summaries.push(yield* summariseRun(context, run));
  }
  return summaries;
}

/** The job's next status: runs are ended, reopened or started as needed, and old ones are pruned. */
function stepStatus(context: ServiceContext, summaries: readonly RunSummary[], plan: PlanBuilder): JobStatus {
  const { service, now } = context;
  let status = service.jobStatus ?? NO_RUNS;
  for (const summary of summaries) status = settleRun(context, status, summary);
  const { schedule } = service.spec;
  if (schedule === undefined) {
    status = withoutSchedule(status);
    if (latestRun(status)?.specVersion !== service.specVersion) {
      const started = startRun({ ...service, jobStatus: status }, { kind: 'spec' }, now);
      if (started.kind === 'started') status = started.status;
    }
  } else {
    const own = service.jobStatus === undefined ? service : { ...service, jobStatus: status };
    const makeRoom = (held: JobStatus): JobStatus => endStuckRuns(context, held, summaries);
    const step = stepSchedule(own, schedule, now, makeRoom, describeUnresolvedRun(context));
    status = step.status;
    if (!schedule.suspend) plan.requeueAt(Math.min(step.nextAtMs ?? Number.POSITIVE_INFINITY, now + REQUEUE_MS_MAX));
  }
  const pruned = pruneRuns(status, service);
  if (schedule !== undefined) return pruned;
  // A restore must know of a migration's last success, also after a failed run or a rollback.
  const success = status.runs.findLast(isSuccess);
  return success === undefined || pruned.runs.includes(success) ? pruned : { ...pruned, formerSuccess: success };
}

/** Fails the active runs that must not hold up a scheduled one. */
function endStuckRuns(context: ServiceContext, before: JobStatus, summaries: readonly RunSummary[]): JobStatus {
  let status = before;
  for (const summary of summaries) {
    const failed = isActive(summary.run) && !summary.isOver ? stuckTaskOf(context, summary) : undefined;
    if (failed === undefined) continue;
    const end = endOf(context, { ...summary, failed });
    const message = `given up for the next scheduled run; ${end.message}`;
    status = endRun(status, summary.run.iteration, { ...end, message }, context.now);
  }
  return status;
}

function settleRun(context: ServiceContext, status: JobStatus, summary: RunSummary): JobStatus {
  const { run } = summary;
  if (isActive(run)) {
    if (summary.isOver) return endRun(status, run.iteration, endOf(context, summary), context.now);
    return holdRun(status, run.iteration, isHeldBack(context, summary) ? (context.dependencyHold ?? '') : '');
  }
  // A scheduled job never reopens a run. New nodes or completions wait for the next one.
  const goesOn = context.service.spec.schedule === undefined && run.specVersion === context.service.specVersion;
  if (!goesOn || run.abandoned === true) return status;
  if (run.skipped === true) {
    const { desiredTasks } = summary;
    const end: RunEnd = { state: 'succeeded', message: run.message, completedTasks: desiredTasks, desiredTasks };
    return endRun(status, run.iteration, end, run.endedAtMs ?? context.now);
  }
  if (!summary.isOver) return reopenRun(status, run.iteration);
  // The job was scaled down during the run and up again later, so the added slots may have completed already.
  const isLarger = summary.desiredTasks > run.desiredTasks;
  return isLarger ? endRun(status, run.iteration, endOf(context, summary), run.endedAtMs ?? context.now) : status;
}

/** Whether a run must wait for its service's dependencies. Once it has any task, it no longer waits. */
function isHeldBack(context: ServiceContext, { slots }: RunSummary): boolean {
  return context.dependencyHold !== undefined && slots.every(({ slot }) => slot.tasks.length === 0);
}

function endOf({ view }: ServiceContext, { completedTasks, desiredTasks, failed, cutOff, slots }: RunSummary): RunEnd {
  const counts = { completedTasks, desiredTasks };
  if (failed === undefined && cutOff !== undefined) {
    const host = hostnameIn(view, cutOff.nodeId);
    const message = `task ${cutOff.id} on node ${host} did not finish, and that node no longer runs the job`;
    return { state: completedTasks === 0 ? 'failed' : 'succeeded', message, ...counts };
  }
  if (failed === undefined) {
    const doubtful = slots
      .flatMap(({ slot }) => slot.tasks)
      .find(({ status }) => status.message === FINISHED_AFTER_STOP);
    const doubt = doubtful === undefined ? '' : `; task ${doubtful.id}: ${doubtful.status.warning}`;
    return { state: 'succeeded', message: `all tasks completed${doubt}`, ...counts };
  }
  const location = failed.slot === 0 ? `on node ${hostnameIn(view, failed.nodeId)}` : `in slot ${failed.slot}`;
  const cause = failed.status.error === '' ? failed.status.state : failed.status.error;
  return { state: 'failed', message: `task ${failed.id} ${location}: ${cause}`, ...counts };
}

function withoutSchedule(status: JobStatus): JobStatus {
  return status.schedule === undefined ? status : { iteration: status.iteration, runs: status.runs };
}

/** Whether the only active run must wait because tasks of earlier runs may still be running. */
function waitsForFormerRuns(context: ServiceContext, status: JobStatus): boolean {
  const active = activeRuns(status);
  if (active.length !== 1) return false;
  return context.view
    .tasksOfService(context.service.id)
    .some((task) => task.jobIteration !== active[0]?.iteration && mayRun(context, task));
}

/** Stops the tasks of ended runs. Tasks of runs that are no longer retained are also deleted. */
function* retireRuns(context: ServiceContext, status: JobStatus, plan: PlanBuilder): Steps<void> {
  const runs = new Map<number | undefined, JobRun>(status.runs.map((run) => [run.iteration, run]));
  yield* inSteps(context.view.tasksOfService(context.service.id), (task) => {
    const run = runs.get(task.jobIteration);
    const draft = new ChangeDraft();
    if (run === undefined) forget(context, task, draft);
    else if (!isActive(run)) settle(context, task, draft);
    if (!draft.isEmpty) plan.add(draft.requireService(context.service));
  });
}

function forget(context: ServiceContext, task: Task, draft: ChangeDraft): void {
  if (isUnresolved(context.view, task)) return;
  const reason = 'its run is no longer retained';
  if (isTerminal(task.status.state) || context.hasLostNode(task)) draft.delete(task, reason);
  else if (task.desiredState !== 'remove') draft.forget(task, reason);
}

function settle(context: ServiceContext, task: Task, draft: ChangeDraft): void {
  if (task.desiredState === 'remove') forget(context, task, draft);
  else if (isOrderedToStop(task)) return;
  else if (task.status.state === 'complete') draft.complete(task, 'it has completed');
  else draft.stop(task, 'its run has ended');
}

function describeStep(before: JobStatus, after: JobStatus): string {
  if (after.iteration > before.iteration) return `run ${after.iteration} started`;
  const was = new Map(before.runs.map((run) => [run.iteration, run.state]));
  const changed = after.runs.find((run) => was.get(run.iteration) !== run.state);
  return changed === undefined ? 'runs settled' : `run ${changed.iteration} ${changed.state}`;
}
