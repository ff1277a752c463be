// A Compose file's `x-upgrade` is stored as labels of its services, which every client keeps and can set.
import type { BackupSchedule, ServiceSpec } from '@skep/contracts';
import type { ProblemList } from '../validation/spec-problem.ts';
import { findScheduleProblem } from './job-schedule.ts';

export const UPGRADE_LABELS = {
  /** "false" leaves the service out of upgrades that do not name it. */
  isIncluded: 'com.skep.upgrade',
  cron: 'com.skep.upgrade.schedule',
  timeZone: 'com.skep.upgrade.time-zone',
  restoresOnFailure: 'com.skep.upgrade.restore-on-failure',
} as const;

export interface UpgradePolicy {
  readonly schedule: BackupSchedule;
  readonly restoresOnFailure: boolean;
}

export function isLeftOutOfUpgrades({ annotations }: ServiceSpec): boolean {
  return annotations.labels[UPGRADE_LABELS.isIncluded] === 'false';
}

/** Undefined without a schedule. */
export function upgradePolicyOf({ annotations: { labels } }: ServiceSpec): UpgradePolicy | undefined {
  const cron = labels[UPGRADE_LABELS.cron];
  if (cron === undefined) return undefined;
  const schedule = { cron, timeZone: labels[UPGRADE_LABELS.timeZone] ?? '' };
  return { schedule, restoresOnFailure: labels[UPGRADE_LABELS.restoresOnFailure] === 'true' };
}

export function checkUpgradeSchedule(list: ProblemList, spec: ServiceSpec): void {
  const schedule = upgradePolicyOf(spec)?.schedule;
  const problem = schedule && findScheduleProblem(schedule);
  if (schedule === undefined || problem === undefined) return;
  const { field, wanted } = problem;
  list.add('annotations.labels', schedule[field], `${wanted} as the value of ${UPGRADE_LABELS[field]}`);
}
