import type { JobSchedule, ServiceSpec } from '@skep/contracts';
import { isJob } from '../specs/defaults.ts';
import { JOB_HISTORY_MAX, parseJobSchedule } from '../services/job-schedule.ts';
import type { ProblemList } from './spec-problem.ts';

/** As for replicas; the tasks that have completed stay in the store for as long as their run is kept. */
const COMPLETIONS_MAX = 100_000;

/** What only jobs may ask for, and what they may not. */
export function checkJob(list: ProblemList, spec: ServiceSpec): void {
  const { mode, schedule } = spec;
  const { removeAfterMs } = spec;
  list.durationMs('removeAfterMs', removeAfterMs);
  if (removeAfterMs !== undefined && (!isJob(mode) || schedule !== undefined)) {
    list.add(
      'removeAfterMs',
      removeAfterMs,
      'no value, because only a job without a schedule can be removed automatically',
    );
  }
  if (!isJob(mode)) {
    if (schedule !== undefined) {
      list.add('schedule', schedule.cron, `no schedule on a ${mode.kind} service, because only jobs can be scheduled`);
    }
    return;
  }
  if (mode.kind === 'replicated-job') {
    const bounds = { low: 0, high: COMPLETIONS_MAX };
    if (mode.totalCompletions !== undefined) list.integer('mode.totalCompletions', mode.totalCompletions, bounds);
    if (mode.maxConcurrent !== undefined) list.integer('mode.maxConcurrent', mode.maxConcurrent, bounds);
  }
  if (spec.task.restart?.condition === 'any') {
    list.add('task.restart.condition', 'any', 'on-failure or none, because a completed job task is never restarted');
  }
  for (const field of ['update', 'rollback'] as const) {
    if (spec[field] !== undefined)
      list.add(field, `${field} settings`, 'none, because changes to a job apply to its next run');
  }
  if (schedule !== undefined) checkSchedule(list, schedule);
}

function checkSchedule(list: ProblemList, schedule: JobSchedule): void {
  const parsed = parseJobSchedule(schedule);
  if (parsed.kind === 'problem') list.add(`schedule.${parsed.field}`, schedule[parsed.field], parsed.wanted);
  list.durationMs('schedule.missedRunWindowMs', schedule.missedRunWindowMs);
  const bounds = { low: 0, high: JOB_HISTORY_MAX };
  if (schedule.history === undefined) return;
  list.integer('schedule.history.succeeded', schedule.history.succeeded, bounds);
  list.integer('schedule.history.failed', schedule.history.failed, bounds);
}
