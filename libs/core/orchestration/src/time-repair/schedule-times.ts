import type { BackupScheduleStatus, JobStatus } from '@skep/contracts';
import { isInFuture, withPastTimes } from './future-times.ts';

/** After a step back of up to this, a schedule waits for the clock. After a larger one, it follows the clock. */
const SMALL_STEP_MS = 5 * 60_000;
/** Times skipped shortly before a repair still run. This covers the time that a repair can take. */
const CATCH_UP_MS = 90_000;

/** Lets a job's schedule continue from the present. */
export function repairJobSchedule(status: JobStatus, now: number): JobStatus {
  const { schedule, runs } = status;
  if (schedule === undefined || !isInFuture(schedule.settledUntilMs, now)) return status;
  const { settledUntilMs, skippedAtMs } = schedule;
  const lastRunAtMs = runs.findLast((run) => run.scheduledAtMs !== undefined)?.scheduledAtMs ?? 0;
  const ranAtMs = skippedAtMs === settledUntilMs ? lastRunAtMs : settledUntilMs;
  if (ranAtMs > now + SMALL_STEP_MS) {
    const rewound = { schedule: schedule.schedule, settledUntilMs: now, skipReason: '', rewoundFromMs: ranAtMs };
    return { ...status, schedule: rewound };
  }
  if (ranAtMs >= settledUntilMs) return status;
  // The times that the wrong clock skipped as too late are really still in the future.
  const untilMs = Math.max(ranAtMs, now - CATCH_UP_MS);
  return { ...status, schedule: { schedule: schedule.schedule, settledUntilMs: untilMs, skipReason: '' } };
}

/** Lets a schedule of backups continue from the present. */
export function repairBackupSchedule(status: BackupScheduleStatus, now: number): BackupScheduleStatus {
  if (status.handledUntilMs <= now + SMALL_STEP_MS) return status;
  return { ...withPastTimes(status, now, 'sinceMs'), handledUntilMs: now - CATCH_UP_MS };
}
