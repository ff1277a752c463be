import type { BackupRetention, BackupSchedule, Cluster, ServiceSpec, VolumeBackupPolicy } from '@skep/contracts';
import { isDefaultPolicy, isStateBackupElsewhere, RETENTION_PERIODS } from '@skep/objects';

type Pair = readonly [string, string | undefined];

/** The lines on backups in a cluster's description. */
export function describeBackupSettings(cluster: Cluster): readonly Pair[] {
  const { backups } = cluster;
  const state = backups?.state;
  const [run] = state?.runs ?? [];
  const atMs = state?.succeededAtMs;
  const place = isStateBackupElsewhere(cluster) ? ', to a former repository' : '';
  return [
    ['Backups', backups?.repository],
    ['Prune error', backups?.pruneError],
    ['State backups', state && describePlan(state.schedule, state.retention)],
    ['Last state backup', state && (atMs === undefined ? 'never' : `${new Date(atMs).toISOString()}${place}`)],
    ['State backup error', run?.unsaved ?? run?.error],
  ];
}

export function describeBackupPolicies({ backups }: ServiceSpec): string | undefined {
  return backups?.items.map((one) => `${one.volume}: ${describePolicy(one)}`).join('; ');
}

function describePolicy(policy: VolumeBackupPolicy): string {
  const { method, database, schedule, retention, stack, excluded } = policy;
  const own = isDefaultPolicy(policy) ? '' : `, ${describePlan(schedule, retention)}${describeVerification(policy)}`;
  const head = `${database === undefined ? method : `${method} of ${database}`}${own}`;
  if (excluded === true) return own === '' ? 'excluded' : `${head}, excluded from its stack's backups`;
  if (stack === undefined) return head;
  const verified = stack.verifySchedule === undefined ? '' : `, verified ${describeSchedule(stack.verifySchedule)}`;
  return `${head}, with its stack ${describePlan(stack.schedule, stack.retention)}${verified}`;
}

function describePlan(schedule: BackupSchedule | undefined, retention: BackupRetention): string {
  const counts = RETENTION_PERIODS.filter((period) => retention[period] > 0).map(
    (period) => `${period}=${retention[period]}`,
  );
  return `${describeSchedule(schedule)}, keeping ${counts.join(',')}`;
}

function describeVerification({ verification }: VolumeBackupPolicy): string {
  if (verification === undefined) return '';
  const check = verification.checkCommand.length > 0 ? ' with a check command' : '';
  return `, verified ${describeSchedule(verification.schedule)}${check}`;
}

function describeSchedule(schedule: BackupSchedule | undefined): string {
  return schedule === undefined ? 'on request' : `"${schedule.cron}" (${schedule.timeZone || 'UTC'})`;
}
