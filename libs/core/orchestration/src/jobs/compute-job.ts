import type { JobRun, JobStatus, Task } from '@skep/contracts';
import { deepEqual, isTerminal } from '@skep/objects';
import { ChangeDraft, PlanBuilder, type ServicePlan } from '../plan.ts';
import { isOrderedToStop, type ServiceContext } from '../task-condition.ts';
import { stepSchedule } from './due-run.ts';
import {
  activeRuns,
  endRun,
  holdRun,
  isActive,
  latestRun,
  NO_RUNS,
  pruneRuns,
  type RunEnd,
  reopenRun,
  startRun,
} from './job-status.ts';
import { mayRun, type RunSummary, summariseRun } from './run-summary.ts';
import { stepRun } from './step-run.ts';

/**
 * A job with a schedule is looked at again at least this often, so that a clock that is set does no more harm than
 * this, and no timer has to be set for years.
 */
const LOOK_AGAIN_MS = 60_000;

/**
 * What is to be done for a job: which runs begin and end, and which tasks those under way need.
 *
 * ```
 *   (due, asked for, spec changed) ──► running ──► succeeded   every desired task has completed
 *                                         ├──────► failed      the rest has no more attempts
 *                                         └──────► replaced    a newer run takes its place
 * ```
 *
 * A change of the runs goes alone, and their tasks follow in the next reconciliation: no task is ever made for a run
 * that is not in the store. A task carries its run's number; one whose run is no longer kept is stopped and forgotten.
 */
export function computeJob(context: ServiceContext): ServicePlan {
  const plan = new PlanBuilder();
  const { service } = context;
  const before = service.jobStatus ?? NO_RUNS;
  const surveys = surveysOf(context, before);
  const status = stepStatus(context, surveys, plan);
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
  for (const survey of surveys) {
    const mayStart = !isHeldUp && !isHeldBack(context, survey);
    if (isActive(survey.run)) stepRun(context, survey, { mayStart }, plan);
  }
  retireRuns(context, status, plan);
  return plan.build();
}

/** When the service is to go by itself; undefined while it runs, or when it is to stay. */
function removalTime({ service }: ServiceContext, status: JobStatus): number | undefined {
  const { removeAfterMs, schedule } = service.spec;
  if (removeAfterMs === undefined || schedule !== undefined || activeRuns(status).length > 0) return undefined;
  const endedAtMs = latestRun(status)?.endedAtMs;
  return endedAtMs === undefined ? undefined : endedAtMs + removeAfterMs;
}

/** Runs under way, and the latest one, which may go on after its end. */
function surveysOf(context: ServiceContext, status: JobStatus): readonly RunSummary[] {
  const latest = latestRun(status);
  return status.runs
    .filter((run) => isActive(run) || (run === latest && run.state !== 'replaced'))
    .map((run) => summariseRun(context, run));
}

/** The runs as they should be by now: ended, reopened, started, and no more of them than are kept. */
function stepStatus(context: ServiceContext, surveys: readonly RunSummary[], plan: PlanBuilder): JobStatus {
  const { service, now } = context;
  let status = service.jobStatus ?? NO_RUNS;
  for (const survey of surveys) status = settleRun(context, status, survey);
  const { schedule } = service.spec;
  if (schedule === undefined) {
    status = withoutSchedule(status);
    if (latestRun(status)?.specVersion !== service.specVersion) {
      const started = startRun({ ...service, jobStatus: status }, { kind: 'spec' }, now);
      if (started.kind === 'started') status = started.status;
    }
  } else {
    const own = service.jobStatus === undefined ? service : { ...service, jobStatus: status };
    const step = stepSchedule(own, schedule, now);
    status = step.status;
    if (!schedule.suspend) plan.requeueAt(Math.min(step.nextAtMs ?? Number.POSITIVE_INFINITY, now + LOOK_AGAIN_MS));
  }
  return pruneRuns(status, service);
}

function settleRun(context: ServiceContext, status: JobStatus, survey: RunSummary): JobStatus {
  const { run } = survey;
  if (isActive(run)) {
    if (survey.isOver) return endRun(status, run.iteration, endOf(survey), context.now);
    return holdRun(status, run.iteration, isHeldBack(context, survey) ? (context.dependencyHold ?? '') : '');
  }
  // With a schedule, what comes later is for the next run.
  const goesOn = context.service.spec.schedule === undefined && run.specVersion === context.service.specVersion;
  if (!goesOn) return status;
  if (!survey.isOver) return reopenRun(status, run.iteration);
  // Made smaller while it ran, and larger again: what it lacks then may have been done before.
  const isLarger = survey.desiredTasks > run.desiredTasks;
  return isLarger ? endRun(status, run.iteration, endOf(survey), run.endedAtMs ?? context.now) : status;
}

/** A run begins when the services that its own depends on are as far as they must be; once begun, it goes on. */
function isHeldBack(context: ServiceContext, { slots: places }: RunSummary): boolean {
  return context.dependencyHold !== undefined && places.every(({ place }) => place.tasks.length === 0);
}

function endOf({ completedTasks, desiredTasks, failed }: RunSummary): RunEnd {
  const counts = { completedTasks, desiredTasks };
  if (failed === undefined) return { state: 'succeeded', message: 'all tasks completed', ...counts };
  const place = failed.slot === 0 ? `on node ${failed.nodeId}` : `in slot ${failed.slot}`;
  const cause = failed.status.error === '' ? failed.status.state : failed.status.error;
  return { state: 'failed', message: `task ${failed.id} ${place}: ${cause}`, ...counts };
}

function withoutSchedule(status: JobStatus): JobStatus {
  return status.schedule === undefined ? status : { iteration: status.iteration, runs: status.runs };
}

/** Runs that may not overlap wait until nothing of those before them runs any more. */
function waitsForFormerRuns(context: ServiceContext, status: JobStatus): boolean {
  const active = activeRuns(status);
  if (active.length !== 1) return false;
  return context.view
    .tasksOfService(context.service.id)
    .some((task) => task.jobIteration !== active[0]?.iteration && mayRun(context, task));
}

/** Tasks of ended runs are stopped, those of runs that are no longer kept forgotten too. */
function retireRuns(context: ServiceContext, status: JobStatus, plan: PlanBuilder): void {
  const runs = new Map<number | undefined, JobRun>(status.runs.map((run) => [run.iteration, run]));
  for (const task of context.view.tasksOfService(context.service.id)) {
    const run = runs.get(task.jobIteration);
    const draft = new ChangeDraft();
    if (run === undefined) forget(context, task, draft);
    else if (!isActive(run)) settle(context, task, draft);
    if (!draft.isEmpty) plan.add(draft.restsOnService(context.service));
  }
}

function forget(context: ServiceContext, task: Task, draft: ChangeDraft): void {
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
