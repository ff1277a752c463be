// Reads `x-upgrade`, which becomes labels of the services.
import { findScheduleProblem, UPGRADE_LABELS } from '@skep/objects';
import { invalidValue } from '../document-path.ts';
import { present } from '../values/parsed.ts';
import type { StackUpgradeDocument } from './stack-document.ts';
import type { Report } from './stack-report.ts';

/** The labels that every service gets. */
export function toUpgradeLabels(
  document: StackUpgradeDocument | undefined,
  report: Report,
): Readonly<Record<string, string>> {
  if (document === undefined) return {};
  const schedule = { cron: document.schedule, timeZone: document.time_zone ?? '' };
  const problem = findScheduleProblem(schedule);
  if (problem !== undefined) {
    const key = problem.field === 'cron' ? 'schedule' : 'time_zone';
    report.problem(['x-upgrade', key], invalidValue(schedule[problem.field], problem.wanted));
    return {};
  }
  return {
    [UPGRADE_LABELS.cron]: schedule.cron,
    ...present(UPGRADE_LABELS.timeZone, document.time_zone),
    ...(document.restore_on_failure === true && { [UPGRADE_LABELS.restoresOnFailure]: 'true' }),
  };
}
