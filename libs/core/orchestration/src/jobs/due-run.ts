import type { JobSchedule, JobScheduleStatus, JobStatus, Service } from '@skep/contracts';
import { parseJobSchedule, resolveJobSchedule, type ScheduleTimes } from '@skep/objects';
import { NO_RUNS, startRun } from './job-status.ts';

/** The minimum missed run window. It covers the delay that a leader change causes. */
export const LATENESS_MS = 5_000;

/**
 * After a clock repair, a time that is later than this may have run already, so it is skipped. This must be shorter
 * than the leader's wait before it rewinds a schedule.
 */
const REWOUND_LATENESS_MS = 30_000;

const UNREADABLE = 'the leader does not recognise its cron expression or time zone';
const MAY_HAVE_RUN = 'it was late, and may have run before the clock was set back';

/** The job's status after evaluating its schedule, and when to evaluate it again. */
export interface ScheduleStep {
  readonly status: JobStatus;
  /** Absent if the schedule has no future time or is suspended. */
  readonly nextAtMs?: number;
}

/**
 * Starts the run that is due, if any. The change that starts it also records all scheduled times up to now as
 * evaluated. No time therefore runs twice, whichever manager leads and whatever its clock says, and a new leader finds
 * the times that are left. If several times were missed, only the latest runs.
 *
 * Times before the service was created, or before this schedule was first seen, do not count as missed.
 *
 * If active runs are in the way of the due one, `makeRoom` may end some of them. With an `obstacle`, it is skipped.
 */
export function stepSchedule(
  service: Service,
  schedule: JobSchedule,
  now: number,
  makeRoom: (status: JobStatus) => JobStatus = (same) => same,
  obstacle?: string,
): ScheduleStep {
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
  // The schedule may have been rewound for a clock that was itself wrong, in which case this time ran already.
  const mayHaveRun = dueAtMs <= (settled.rewoundFromMs ?? 0) && now - dueAtMs > REWOUND_LATENESS_MS;
  if (obstacle !== undefined || mayHaveRun || now - dueAtMs > windowMs) {
    const skipReason = obstacle ?? (mayHaveRun ? MAY_HAVE_RUN : 'it was later than the missed run window allows');
    return { status: withSchedule(status, { ...done, skippedAtMs: dueAtMs, skipReason }), ...next };
  }
  const cause = { kind: 'schedule', scheduledAtMs: dueAtMs } as const;
  let started = startRun(service, cause, now);
  if (started.kind === 'refused') started = startRun({ ...service, jobStatus: makeRoom(status) }, cause, now);
  if (started.kind === 'refused') {
    const skipped = { ...done, skippedAtMs: dueAtMs, skipReason: started.reason };
    return { status: withSchedule(status, skipped), ...next };
  }
  return { status: withSchedule(started.status, done), ...next };
}

/** The job's next scheduled time. Undefined if it has no schedule, is suspended, or has no future time. */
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
  // A new job counts from its creation, so that its first time is not lost while there is no leader. A changed schedule
  // counts from now, because the time of the change is unknown.
  const settledUntilMs = service.jobStatus === undefined ? Math.min(now, service.meta.createdAtMs) : now;
  return { schedule: text, settledUntilMs, skipReason: '' };
}

function describe({ cron, timeZone, suspend }: JobSchedule): string {
  return `${cron} ${timeZone}${suspend ? ' (suspended)' : ''}`;
}

function withSchedule(status: JobStatus, schedule: JobScheduleStatus): JobStatus {
  return status.schedule === schedule ? status : { ...status, schedule };
}

/** Undefined if this manager cannot parse a schedule that another accepted. Its time zone data may be older. */
function timesOf(schedule: JobSchedule): ScheduleTimes | undefined {
  const parsed = parseJobSchedule(schedule);
  return parsed.kind === 'times' ? parsed.times : undefined;
}
