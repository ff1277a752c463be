import { present } from '@skep/compose/values';
import type { JobSchedule, ServiceMode } from '@skep/contracts';
import { isJob, resolveJobSchedule } from '@skep/objects';
import { CliError } from '../cli/cli-error.ts';
import type { FlagReader } from './flag-reader.ts';

const MODES = ['replicated', 'global', 'replicated-job', 'global-job'] as const;

/** Applies the flags for the mode and the number of tasks. */
export function changeMode(before: ServiceMode, flags: FlagReader): ServiceMode {
  const kind = flags.choice('mode', MODES) ?? before.kind;
  const replicas = flags.integer('replicas');
  const maxConcurrent = flags.integer('max-concurrent');
  if (maxConcurrent !== undefined && kind !== 'replicated-job') {
    throw new CliError(
      'usage',
      `--max-concurrent does not apply to a ${kind} service. Use it only with a replicated-job.`,
    );
  }
  switch (kind) {
    case 'global':
    case 'global-job':
      if (replicas === undefined) return { kind };
      throw new CliError(
        'usage',
        `--replicas does not apply to a ${kind} service, which runs one task on every eligible node. Remove the flag.`,
      );
    case 'replicated-job': {
      const old = before.kind === kind ? before : undefined;
      return {
        kind,
        ...present('totalCompletions', replicas ?? old?.totalCompletions),
        ...present('maxConcurrent', maxConcurrent ?? old?.maxConcurrent),
      };
    }
    case 'replicated':
      return { kind, ...present('replicas', replicas ?? (before.kind === kind ? before.replicas : undefined)) };
  }
}

const DETAILS = ['time-zone', 'concurrency', 'missed-run-window', 'history-succeeded', 'history-failed'];

/** Applies the schedule flags; undefined if the job has no schedule. */
export function changeSchedule(
  before: JobSchedule | undefined,
  mode: ServiceMode,
  flags: FlagReader,
): JobSchedule | undefined {
  if (flags.switch('schedule') === false) return undefined;
  const cron = flags.text('schedule') ?? before?.cron;
  if (cron === undefined) {
    const detail = DETAILS.find((name) => flags.hasAny([name]));
    if (detail === undefined) return undefined;
    throw new CliError('usage', `--${detail} requires a schedule. Add --schedule.`);
  }
  if (!isJob(mode)) {
    throw new CliError(
      'usage',
      `--schedule does not apply to a ${mode.kind} service. Use --mode replicated-job or global-job.`,
    );
  }
  const base = before ?? { cron, timeZone: '', suspend: false };
  const { history } = resolveJobSchedule(base);
  const concurrency = flags.choice('concurrency', ['allow', 'forbid', 'replace'] as const) ?? base.concurrency;
  return {
    ...base,
    cron,
    timeZone: flags.text('time-zone') ?? base.timeZone,
    ...present('concurrency', concurrency),
    ...present('missedRunWindowMs', flags.durationMs('missed-run-window') ?? base.missedRunWindowMs),
    history: {
      succeeded: flags.integer('history-succeeded') ?? history.succeeded,
      failed: flags.integer('history-failed') ?? history.failed,
    },
  };
}
