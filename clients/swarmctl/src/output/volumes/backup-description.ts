import type { BackupRetention, BackupSchedule, Cluster, ServiceSpec, VolumeBackupPolicy } from '@skep/contracts';
import { isStateBackupElsewhere, RETENTION_PERIODS } from '@skep/objects';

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
  return backups?.items
    .map((one) => {
      const method = one.database === undefined ? one.method : `${one.method} of ${one.database}`;
      return `${one.volume}: ${method}, ${describePlan(one.schedule, one.retention)}${describeVerification(one)}`;
    })
    .join('; ');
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
