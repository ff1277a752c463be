import type { JobRun, JobScheduleStatus, Service, ServiceStatus } from '@skep/contracts';
import { formatDuration, resolveJobSchedule } from '@skep/objects';
import type { ListedService } from '../../client/listing.ts';
import { describeAge, describeComing } from '../formatting/age.ts';
import { shortId } from '../formatting/format.ts';

export const JOB_HEADER = ['ID', 'NAME', 'MODE', 'SCHEDULE', 'LAST RUN', 'NEXT RUN', 'STATE', 'COMPLETED'] as const;
export const RUN_HEADER = ['RUN', 'CAUSE', 'SCHEDULED', 'STARTED', 'TOOK', 'STATE', 'COMPLETED', 'MESSAGE'] as const;

/** What stands in a cell for something that there is not. */
const NONE = '-';

/** A run's state for people. `waiting` comes from `findWaitingRuns`. */
export function describeRunState(run: JobRun, waiting?: ReadonlySet<JobRun>): string {
  return waiting?.has(run) === true ? 'waiting' : run.state;
}

/** Rows of `job ls`. */
export function jobRows(
  listed: readonly ListedService[],
  options: { readonly wholeIds: boolean; readonly nowMs: number; readonly waiting?: ReadonlySet<JobRun> | undefined },
): readonly (readonly string[])[] {
  return listed.map(({ service, status }) => {
    const latest = service.jobStatus?.runs.at(-1);
    return [
      options.wholeIds ? service.id : shortId(service.id),
      service.spec.annotations.name,
      service.spec.mode.kind,
      describeTimes(service) ?? NONE,
      latest === undefined ? NONE : describeAge(latest.startedAtMs, options.nowMs),
      describeNextRun(service, status, options.nowMs) ?? NONE,
      latest === undefined ? NONE : describeRunState(latest, options.waiting),
      `${status.completedTasks ?? 0}/${status.desiredTasks}`,
    ];
  });
}

/**
 * Rows of `job history`, the latest run first. `status` is of the latest one, whose counts are not in the store yet.
 */
export function runRows(
  runs: readonly JobRun[],
  status: ServiceStatus,
  nowMs: number,
  waiting?: ReadonlySet<JobRun>,
): readonly (readonly string[])[] {
  return runs.toReversed().map((run, index) => [
    String(run.iteration),
    run.cause,
    run.scheduledAtMs === undefined ? NONE : formatTime(run.scheduledAtMs),
    formatTime(run.startedAtMs),
    // Whole seconds: a run's times are the leader's, and its tasks' are their nodes'.
    formatDuration(Math.round(((run.endedAtMs ?? nowMs) - run.startedAtMs) / 1000) * 1000),
    describeRunState(run, waiting),
    completedCell(run, index === 0 ? status : undefined),
    run.message,
  ]);
}

function completedCell(run: JobRun, latest: ServiceStatus | undefined): string {
  if (run.state !== 'running') return `${run.completedTasks}/${run.desiredTasks}`;
  return latest === undefined ? NONE : `${latest.completedTasks ?? 0}/${latest.desiredTasks}`;
}

/** The job's pattern, with its time zone unless that is UTC. */
function describeTimes({ spec: { schedule } }: Service): string | undefined {
  if (schedule === undefined) return undefined;
  const { timeZone } = resolveJobSchedule(schedule);
  return timeZone === 'UTC' ? schedule.cron : `${schedule.cron} (${timeZone})`;
}

function describeNextRun({ spec }: Service, status: ServiceStatus, nowMs: number): string | undefined {
  if (spec.schedule === undefined) return undefined;
  if (spec.schedule.suspend) return 'suspended';
  return status.nextRunAtMs === undefined ? 'never' : describeComing(status.nextRunAtMs, nowMs);
}

function formatTime(atMs: number): string {
  return new Date(atMs).toISOString().replace(/\.\d+Z$/, 'Z');
}

/** The lines of `service inspect --pretty` that only a job has. */
export function describeJob(
  service: Service,
  status: ServiceStatus,
  nowMs: number,
  waiting?: ReadonlySet<JobRun>,
): readonly (readonly [string, string | undefined])[] {
  const latest = service.jobStatus?.runs.at(-1);
  const schedule = service.spec.schedule === undefined ? undefined : resolveJobSchedule(service.spec.schedule);
  const kept = schedule?.history;
  return [
    ['Schedule', describeTimes(service)],
    ['Concurrency', schedule?.concurrency],
    [
      'Missed runs',
      schedule === undefined ? undefined : `started up to ${formatDuration(schedule.missedRunWindowMs)} late`,
    ],
    ['History', kept === undefined ? undefined : `${kept.succeeded} succeeded, ${kept.failed} failed`],
    ['Next run', describeNextRun(service, status, nowMs)],
    ['Latest run', latest === undefined ? undefined : describeRun(latest, nowMs, waiting)],
    ['Last skipped', describeSkip(service.jobStatus?.schedule)],
  ];
}

function describeSkip(schedule: JobScheduleStatus | undefined): string | undefined {
  if (schedule?.skippedAtMs === undefined) return schedule?.skipReason;
  return `${formatTime(schedule.skippedAtMs)}: ${schedule.skipReason}`;
}

function describeRun(run: JobRun, nowMs: number, waiting?: ReadonlySet<JobRun>): string {
  const state = describeRunState(run, waiting);
  const message = run.message === '' ? '' : `: ${run.message}`;
  return `${run.iteration}, by ${run.cause}, started ${describeAge(run.startedAtMs, nowMs)}, ${state}${message}`;
}
