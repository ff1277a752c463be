import type { JobRun, JobRunCause, JobRunState, JobStatus, Service } from '@skep/contracts';
import { resolveJobSchedule } from '@skep/objects';

/** The limit of concurrent runs under the policy `allow`. More runs would not help a job that is this far behind. */
export const RUNS_AT_ONCE_MAX = 10;

/** The status of a job that has never run. */
export const NO_RUNS: JobStatus = { iteration: 0, runs: [] };

/** Why a run is started, and for which time of the schedule. */
export type RunCause =
  | { readonly kind: Exclude<JobRunCause, 'schedule'> }
  | { readonly kind: 'schedule'; readonly scheduledAtMs: number };

/** The status with a new run, or why no run can start now. */
export type StartedRun =
  | { readonly kind: 'started'; readonly status: JobStatus }
  | { readonly kind: 'refused'; readonly reason: string };

export function isActive(run: JobRun): boolean {
  return run.state === 'running';
}

/** Whether the run did its work. A rollback also records runs as succeeded that it has skipped. */
export function isSuccess({ state, skipped }: JobRun): boolean {
  return state === 'succeeded' && skipped !== true;
}

export function activeRuns(status: JobStatus): readonly JobRun[] {
  return status.runs.filter(isActive);
}

/** The run that was started last. */
export function latestRun(status: JobStatus): JobRun | undefined {
  return status.runs.at(-1);
}

/**
 * Starts a run of the service's current spec. If a run is active, the schedule's concurrency policy applies. Without a
 * schedule, a spec change replaces the active run, and a manual request is refused.
 */
export function startRun(service: Service, cause: RunCause, now: number): StartedRun {
  const status = service.jobStatus ?? NO_RUNS;
  const active = activeRuns(status);
  const concurrency = concurrencyOf(service, cause);
  if (active.length > 0 && concurrency === 'forbid') {
    return { kind: 'refused', reason: `run ${active[0]?.iteration} is in progress` };
  }
  if (active.length >= RUNS_AT_ONCE_MAX && concurrency === 'allow') {
    return { kind: 'refused', reason: `${active.length} runs are in progress, which is the limit` };
  }
  const iteration = status.iteration + 1;
  const run: JobRun = {
    iteration,
    cause: cause.kind,
    specVersion: service.specVersion,
    ...(cause.kind === 'schedule' ? { scheduledAtMs: cause.scheduledAtMs } : {}),
    startedAtMs: now,
    state: 'running',
    message: '',
    completedTasks: 0,
    desiredTasks: 0,
  };
  const before = concurrency === 'replace' ? replaceActive(status, iteration, now) : status;
  return { kind: 'started', status: { ...before, iteration, runs: [...before.runs, run] } };
}

function concurrencyOf(service: Service, cause: RunCause): 'allow' | 'forbid' | 'replace' {
  const { schedule } = service.spec;
  if (schedule !== undefined) return resolveJobSchedule(schedule).concurrency;
  return cause.kind === 'spec' ? 'replace' : 'forbid';
}

export function replaceActive(status: JobStatus, by: number, now: number): JobStatus {
  const end: RunEnd = { state: 'replaced', message: `replaced by run ${by}`, completedTasks: 0, desiredTasks: 0 };
  return activeRuns(status).reduce((so, run) => endRun(so, run.iteration, end, now), status);
}

/** How a run ended. */
export interface RunEnd extends Pick<JobRun, 'abandoned'> {
  readonly state: Exclude<JobRunState, 'running'>;
  readonly message: string;
  readonly completedTasks: number;
  readonly desiredTasks: number;
}

export function endRun(status: JobStatus, iteration: number, end: RunEnd, now: number): JobStatus {
  return changeRun(status, iteration, (run) => ({ ...run, ...end, endedAtMs: now }));
}

/** Records what a run is waiting for before it can start tasks. An empty message clears it. */
export function holdRun(status: JobStatus, iteration: number, message: string): JobStatus {
  return changeRun(status, iteration, (run) => (run.message === message ? run : { ...run, message }));
}

/** Reactivates an ended run, because a new node became eligible or the number of completions was raised. */
export function reopenRun(status: JobStatus, iteration: number): JobStatus {
  return changeRun(status, iteration, (run) => ({
    iteration: run.iteration,
    cause: run.cause,
    specVersion: run.specVersion,
    ...(run.scheduledAtMs === undefined ? {} : { scheduledAtMs: run.scheduledAtMs }),
    startedAtMs: run.startedAtMs,
    state: 'running',
    message: '',
    completedTasks: 0,
    desiredTasks: 0,
  }));
}

function changeRun(status: JobStatus, iteration: number, change: (run: JobRun) => JobRun): JobStatus {
  return { ...status, runs: status.runs.map((run) => (run.iteration === iteration ? change(run) : run)) };
}

/**
 * Drops the oldest ended runs beyond the schedule's history limits, which are 0 without a schedule. The latest run is
 * always kept. So is an unfinished one that only skipped runs have followed, because its work may be half done.
 */
export function pruneRuns(status: JobStatus, service: Service): JobStatus {
  const { schedule } = service.spec;
  const left = schedule === undefined ? { succeeded: 0, failed: 0 } : { ...resolveJobSchedule(schedule).history };
  const latest = latestRun(status);
  const lastExecuted = status.runs.findLast(({ skipped }) => skipped !== true);
  const kept = status.runs
    .toReversed()
    .filter((run) => {
      if (run === latest || isActive(run) || (run === lastExecuted && !isSuccess(run))) return true;
      const sort = run.state === 'succeeded' ? 'succeeded' : 'failed';
      left[sort] -= 1;
      return left[sort] >= 0;
    })
    .reverse();
  return kept.length === status.runs.length ? status : { ...status, runs: kept };
}
