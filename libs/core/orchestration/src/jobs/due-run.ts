import type { JobSchedule, JobScheduleStatus, JobStatus, Service } from '@skep/contracts';
import { parseJobSchedule, resolveJobSchedule, type ScheduleTimes } from '@skep/objects';
import { NO_RUNS, startRun } from './job-status.ts';

/**
 * A scheduled time that is met within this span counts as met in time whatever the window for missed ones, since a
 * change of leaders takes about as long.
 */
export const LATENESS_MS = 5_000;

/** Shorter than the leader waits before it moves a schedule back, so that a time that ran before is later than this. */
const REWOUND_LATENESS_MS = 30_000;

const UNREADABLE = 'the leader does not recognise its cron expression or time zone';
const MAY_HAVE_RUN = 'it was late, and may have run before the clock was set back';

/** What the schedule wants done now, and when it is to be asked again. */
export interface ScheduleStep {
  readonly status: JobStatus;
  /** Absent when no time is to come, or the schedule is suspended. */
  readonly nextAtMs?: number;
}

/**
 * Starts the run that is due, if one is. All scheduled times up to now are settled in the same change of the service
 * that starts the run: so none is run twice, whoever leads and wherever its clock stands, and the next leader finds
 * those that were not settled. Of several that were missed only the latest is made up for.
 *
 * Counting begins when the service was made, or when this schedule was first seen: times before that are not missed.
 */
export function stepSchedule(service: Service, schedule: JobSchedule, now: number): ScheduleStep {
  const status = service.jobStatus ?? NO_RUNS;
  const settled = settledStatus(service, schedule, now);
  if (schedule.suspend) return { status: withSchedule(status, settled) };
  const times = timesOf(schedule);
  if (times === undefined) return { status: withSchedule(status, { ...settled, skipReason: UNREADABLE }) };
  const nextAtMs = times.firstAfter(Math.max(now, settled.settledUntilMs));
  const next = nextAtMs === undefined ? {} : { nextAtMs };
  const dueAtMs = times.lastUntil(now);
  if (dueAtMs === undefined || dueAtMs <= settled.settledUntilMs) {
    return { status: withSchedule(status, settled), ...next };
  }
  const done = { ...settled, settledUntilMs: dueAtMs };
  const windowMs = Math.max(LATENESS_MS, resolveJobSchedule(schedule).missedRunWindowMs);
  // The clock that the schedule was moved back for may have been the wrong one.
  const mayHaveRun = dueAtMs <= (settled.rewoundFromMs ?? 0) && now - dueAtMs > REWOUND_LATENESS_MS;
  if (mayHaveRun || now - dueAtMs > windowMs) {
    const skipReason = mayHaveRun ? MAY_HAVE_RUN : 'it was later than the missed run window allows';
    return { status: withSchedule(status, { ...done, skippedAtMs: dueAtMs, skipReason }), ...next };
  }
  const started = startRun(service, { kind: 'schedule', scheduledAtMs: dueAtMs }, now);
  if (started.kind === 'refused') {
    const skipped = { ...done, skippedAtMs: dueAtMs, skipReason: started.reason };
    return { status: withSchedule(status, skipped), ...next };
  }
  return { status: withSchedule(started.status, done), ...next };
}

/** When the job runs next by its schedule; undefined when it has none, it is suspended, or no time is to come. */
export function nextRunAtMs(service: Service, now: number): number | undefined {
  const { schedule } = service.spec;
  if (schedule === undefined || schedule.suspend) return undefined;
  const { settledUntilMs } = settledStatus(service, schedule, now);
  return timesOf(schedule)?.firstAfter(Math.max(now, settledUntilMs));
}

function settledStatus(service: Service, schedule: JobSchedule, now: number): JobScheduleStatus {
  const text = describe(schedule);
  const before = service.jobStatus?.schedule;
  if (before?.schedule === text) return before;
  // A new job's first time must not be lost while there is no leader; of a change it is not known when it was made.
  const settledUntilMs = service.jobStatus === undefined ? Math.min(now, service.meta.createdAtMs) : now;
  return { schedule: text, settledUntilMs, skipReason: '' };
}

function describe({ cron, timeZone, suspend }: JobSchedule): string {
  return `${cron} ${timeZone}${suspend ? ' (suspended)' : ''}`;
}

function withSchedule(status: JobStatus, schedule: JobScheduleStatus): JobStatus {
  return status.schedule === schedule ? status : { ...status, schedule };
}

/** Undefined when this program can't read what another manager could: its time zones may be older. */
function timesOf(schedule: JobSchedule): ScheduleTimes | undefined {
  const parsed = parseJobSchedule(schedule);
  return parsed.kind === 'times' ? parsed.times : undefined;
}
