// Reads `x-upgrade` and `x-release`, which become labels of the services.
import { findScheduleProblem, UPGRADE_LABELS } from '@skep/objects';
import { invalidValue } from '../document-path.ts';
import { present } from '../values/parsed.ts';
import type { StackReleaseDocument, StackUpgradeDocument } from './stack-document.ts';
import type { Report } from './stack-report.ts';

/** The labels that every service gets. */
export function toUpgradeLabels(
  document: StackUpgradeDocument | undefined,
  release: StackReleaseDocument | undefined,
  report: Report,
): Readonly<Record<string, string>> {
  const wayBack = present(UPGRADE_LABELS.onFailure, release?.on_failure);
  if (document === undefined) return wayBack;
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
    ...present(UPGRADE_LABELS.restoresOnFailure, document.restore_on_failure?.toString()),
    ...wayBack,
  };
}
