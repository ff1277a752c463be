import type { JobConcurrency, JobSchedule } from '@skep/contracts';
// The core's only third-party library. It is pure: it computes with cron patterns and is always given the time.
import { Cron } from 'croner';

/** No real schedule needs a longer pattern, and each is read again for every decision. */
const CRON_LENGTH_MAX = 256;
/** Ended runs of each sort that may be kept: they are part of the service's object, and so are not free. */
export const JOB_HISTORY_MAX = 100;

/** A second run of a job beside the first one is rarely what it was written for. Kubernetes: allow. */
const DEFAULT_JOB_CONCURRENCY: JobConcurrency = 'forbid';
/** An hour: long enough for any change of managers, and a nightly run is still made up for in the same night. */
export const DEFAULT_MISSED_RUN_WINDOW_MS = 60 * 60 * 1000;
/** As Kubernetes keeps them. */
export const DEFAULT_JOB_HISTORY = { succeeded: 3, failed: 1 } as const;

/** A schedule with all defaults filled in. */
export interface ResolvedJobSchedule extends JobSchedule {
  readonly concurrency: JobConcurrency;
  readonly missedRunWindowMs: number;
  readonly history: { readonly succeeded: number; readonly failed: number };
}

export function resolveJobSchedule(schedule: JobSchedule): ResolvedJobSchedule {
  return {
    cron: schedule.cron,
    timeZone: schedule.timeZone === '' ? 'UTC' : schedule.timeZone,
    concurrency: schedule.concurrency ?? DEFAULT_JOB_CONCURRENCY,
    missedRunWindowMs: schedule.missedRunWindowMs ?? DEFAULT_MISSED_RUN_WINDOW_MS,
    history: schedule.history ?? DEFAULT_JOB_HISTORY,
    suspend: schedule.suspend,
  };
}

/** The times of a schedule. All times are milliseconds since the epoch. */
export interface ScheduleTimes {
  /** The first scheduled time after `atMs`; undefined when there is none. */
  firstAfter(atMs: number): number | undefined;
  /** The last scheduled time that is not after `atMs`; undefined when there is none. */
  lastUntil(atMs: number): number | undefined;
}

/** A schedule's times, or the field that cannot be parsed and what is expected there. */
export type ParsedSchedule =
  | { readonly kind: 'times'; readonly times: ScheduleTimes }
  | { readonly kind: 'problem'; readonly field: 'cron' | 'timeZone'; readonly wanted: string };

const WANTED_CRON =
  'a cron expression with five fields (minute, hour, day of month, month, day of week), or six with seconds first, ' +
  'such as "*/5 * * * *"';

/**
 * Reads a cron pattern in a time zone of the IANA database.
 *
 * Where the clock is put forward, a fixed time of day within the gap (no wildcard and no step in seconds, minutes and
 * hours) comes at the end of the gap, and a pattern with one is silent until the clock goes on. Where the clock is put
 * back, a fixed time comes once, at its first occurrence, and a pattern with a wildcard both times.
 */
export function parseJobSchedule(given: Pick<JobSchedule, 'cron' | 'timeZone'>): ParsedSchedule {
  const timeZone = given.timeZone === '' ? 'UTC' : given.timeZone;
  if (!isTimeZone(timeZone)) {
    return {
      kind: 'problem',
      field: 'timeZone',
      wanted: 'an IANA time zone, such as Europe/Berlin',
    };
  }
  // "?" stands for the present time and a colon for a date: a pattern must mean the same whenever it is read.
  if (given.cron.length > CRON_LENGTH_MAX || /[?:]/.test(given.cron)) {
    return { kind: 'problem', field: 'cron', wanted: WANTED_CRON };
  }
  let cron: Cron;
  try {
    cron = new Cron(given.cron, {
      timezone: timeZone,
      paused: true,
      mode: '5-or-6-parts',
      fixedTimeRule: 'no-wildcard',
    });
  } catch {
    return { kind: 'problem', field: 'cron', wanted: WANTED_CRON };
  }
  return {
    kind: 'times',
    times: {
      firstAfter: (atMs) => cron.nextRun(new Date(atMs))?.getTime(),
      // The library searches strictly before the date, so add 1 ms. Scheduled times are whole seconds.
      lastUntil: (atMs) => cron.previousRuns(1, new Date(atMs + 1))[0]?.getTime(),
    },
  };
}

function isTimeZone(name: string): boolean {
  try {
    new Intl.DateTimeFormat('en', { timeZone: name });
    return true;
  } catch {
    return false;
  }
}

/** The field of a schedule that is wrong, and what it should be. */
export function findScheduleProblem(
  schedule: Pick<JobSchedule, 'cron' | 'timeZone'>,
): { readonly field: 'cron' | 'timeZone'; readonly wanted: string } | undefined {
  const parsed = parseJobSchedule(schedule);
  if (parsed.kind === 'problem') return parsed;
  return parsed.times.firstAfter(0) === undefined ? { field: 'cron', wanted: 'a date that exists' } : undefined;
}
