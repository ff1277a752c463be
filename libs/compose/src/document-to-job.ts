import type { DocumentTrace } from './document-path.ts';
import { toDurationMs } from './document-to-container.ts';
import { present } from './values/parsed.ts';
import type { ScheduleDocument, ServiceDocument } from './service-document.ts';
import type { JobSchedule, ServiceMode } from '@skep/contracts';
import { DEFAULT_JOB_HISTORY } from '@skep/objects';

/** The mode that a document asks for. A job's replicas are the tasks that are to complete, as in Compose. */
export function toMode({ deploy = {} }: ServiceDocument, trace: DocumentTrace): ServiceMode {
  const { mode: kind = 'replicated', replicas, max_concurrent: maxConcurrent } = deploy;
  if (maxConcurrent !== undefined && kind !== 'replicated-job') {
    trace.add(['deploy', 'max_concurrent'], `"${maxConcurrent}" only applies to a replicated-job. Remove the key.`);
  }
  switch (kind) {
    case 'global':
    case 'global-job':
      if (replicas !== undefined) {
        trace.add(
          ['deploy', 'replicas'],
          `"${replicas}" does not apply to a ${kind} service, which runs one task per node. Remove the key.`,
        );
      }
      return { kind };
    case 'replicated-job':
      return { kind, ...present('totalCompletions', replicas), ...present('maxConcurrent', maxConcurrent) };
    case 'replicated':
      return { kind, ...present('replicas', replicas) };
  }
}

/** The schedule that a document gives its job, if it does. */
export function toSchedule({ schedule: given }: ServiceDocument, trace: DocumentTrace): JobSchedule | undefined {
  if (given === undefined) return undefined;
  const schedule: ScheduleDocument = typeof given === 'string' ? { cron: given } : given;
  const missedRunWindowMs = toDurationMs(schedule.missed_run_window, ['schedule', 'missed_run_window'], trace);
  return {
    cron: schedule.cron,
    timeZone: schedule.time_zone ?? '',
    ...present('concurrency', schedule.concurrency),
    ...present('missedRunWindowMs', missedRunWindowMs),
    history: { ...DEFAULT_JOB_HISTORY, ...schedule.history },
    suspend: schedule.suspend ?? false,
  };
}
