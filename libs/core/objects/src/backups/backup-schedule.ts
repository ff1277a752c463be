import type { BackupSchedule, BackupScheduleStatus } from '@skep/contracts';
import { DEFAULT_MISSED_RUN_WINDOW_MS, parseJobSchedule } from '../services/job-schedule.ts';
import { deepEqual } from '../specs/spec-equality.ts';

/** How long after its scheduled time a backup may still be queued or running without counting as overdue. */
const OVERDUE_AFTER_MS = 6 * 60 * 60 * 1000;

/**
 * What a schedule asks for now. `status` is to be stored.
 * - begin: the schedule is new or has changed. Its earlier times are not made up for.
 * - run: a backup is due.
 * - miss: one was due too long ago. It would now stop a service at a time that nobody chose.
 */
export type ScheduleStep =
  | { readonly kind: 'wait'; readonly untilMs: number | undefined }
  | { readonly kind: 'begin' | 'run'; readonly status: BackupScheduleStatus }
  | { readonly kind: 'miss'; readonly status: BackupScheduleStatus; readonly error: string };

export function computeScheduleStep(
  schedule: BackupSchedule,
  before: BackupScheduleStatus | undefined,
  nowMs: number,
): ScheduleStep {
  if (before === undefined || !deepEqual(before.schedule, schedule)) {
    return { kind: 'begin', status: { schedule, sinceMs: nowMs, handledUntilMs: nowMs } };
  }
  const untilMs = firstAfter(schedule, before.handledUntilMs);
  if (untilMs === undefined || untilMs > nowMs) return { kind: 'wait', untilMs };
  const status = { ...before, handledUntilMs: nowMs };
  const windowStartMs = Math.max(before.handledUntilMs, nowMs - DEFAULT_MISSED_RUN_WINDOW_MS);
  if ((firstAfter(schedule, windowStartMs) ?? Number.POSITIVE_INFINITY) <= nowMs) return { kind: 'run', status };
  const error =
    `The backup that was due at ${new Date(untilMs).toISOString()} was skipped, because it could not start within ` +
    'an hour. Check that the nodes are ready, and take one by hand.';
  return { kind: 'miss', status, error };
}

/** `sinceMs` is the time of the last success, or else when the schedule took effect. */
export function isBackupOverdue(schedule: BackupSchedule, sinceMs: number, nowMs: number): boolean {
  return (firstAfter(schedule, sinceMs) ?? nowMs) + OVERDUE_AFTER_MS < nowMs;
}

function firstAfter(schedule: BackupSchedule, atMs: number): number | undefined {
  const parsed = parseJobSchedule(schedule);
  return parsed.kind === 'times' ? parsed.times.firstAfter(atMs) : undefined;
}
