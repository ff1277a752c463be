// A Compose file's `x-upgrade` and `x-release` are labels of its services, which every client keeps and can set.
import type { BackupSchedule, ServiceSpec, WayBack } from '@skep/contracts';
import type { ProblemList } from '../validation/spec-problem.ts';
import { findScheduleProblem } from './job-schedule.ts';

export const UPGRADE_LABELS = {
  /** "false" leaves the service out of upgrades that do not name it. */
  isIncluded: 'com.skep.upgrade',
  cron: 'com.skep.upgrade.schedule',
  timeZone: 'com.skep.upgrade.time-zone',
  restoresOnFailure: 'com.skep.upgrade.restore-on-failure',
  onFailure: 'com.skep.release.on-failure',
} as const;

export const WAYS_BACK: readonly WayBack[] = ['rollback', 'restore'];

export interface UpgradePolicy {
  readonly schedule: BackupSchedule;
  /** Undefined if the file does not say. */
  readonly restoresOnFailure: boolean | undefined;
}

export function isLeftOutOfUpgrades({ annotations }: ServiceSpec): boolean {
  return annotations.labels[UPGRADE_LABELS.isIncluded] === 'false';
}

/** Undefined without a schedule. */
export function upgradePolicyOf({ annotations: { labels } }: ServiceSpec): UpgradePolicy | undefined {
  const cron = labels[UPGRADE_LABELS.cron];
  if (cron === undefined) return undefined;
  const schedule = { cron, timeZone: labels[UPGRADE_LABELS.timeZone] ?? '' };
  const restores = labels[UPGRADE_LABELS.restoresOnFailure];
  return { schedule, restoresOnFailure: restores === undefined ? undefined : restores === 'true' };
}

/** What the first of the specs that has a way back declares. */
export function declaredWayBackOf(specs: readonly ServiceSpec[]): WayBack | undefined {
  const declared = specs.map(({ annotations }) => annotations.labels[UPGRADE_LABELS.onFailure]).find(Boolean);
  return WAYS_BACK.find((one) => one === declared);
}

export function checkUpgradePolicy(list: ProblemList, spec: ServiceSpec): void {
  const wayBack = spec.annotations.labels[UPGRADE_LABELS.onFailure];
  if (wayBack !== undefined && declaredWayBackOf([spec]) === undefined)
    list.add('annotations.labels', wayBack, `"rollback" or "restore" as the value of ${UPGRADE_LABELS.onFailure}`);
  const schedule = upgradePolicyOf(spec)?.schedule;
  const problem = schedule && findScheduleProblem(schedule);
  if (schedule === undefined || problem === undefined) return;
  const { field, wanted } = problem;
  list.add('annotations.labels', schedule[field], `${wanted} as the value of ${UPGRADE_LABELS[field]}`);
}
