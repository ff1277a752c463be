// A backup counts for the present repository if it is dated after that was set. A repair must keep that order.
import type { Cluster, VolumePin } from '@skep/contracts';
import { isStateBackupElsewhere, lastBackupOf } from '@skep/objects';
import { isInFuture, withPastTimes, withRepaired } from './future-times.ts';

/** When the repository was set, and when the cluster's state was last saved. */
export function repairRepositoryTimes(cluster: Cluster, now: number): Cluster {
  return withRepaired(cluster, 'backups', (backups) =>
    withRepaired(withPastTimes(backups, now, 'setAtMs', 'emptyAtMs'), 'state', (state) =>
      withRepaired(state, 'succeededAtMs', successRepair(now, !isStateBackupElsewhere(cluster))),
    ),
  );
}

/** When a volume was last backed up and verified. A future date would also hide that the next one is overdue. */
export function repairBackupTimes(pin: VolumePin, cluster: Cluster | undefined, now: number): VolumePin {
  const last = lastBackupOf(cluster, pin);
  const repairVerified = successRepair(now, last.verified !== undefined);
  const checked = withRepaired(pin, 'foundBackups', (found) => withPastTimes(found, now, 'checkedAtMs'));
  return withRepaired(checked, 'backup', (before) => {
    const backup = withRepaired(before, 'succeededAtMs', successRepair(now, last.atMs === before.succeededAtMs));
    return withRepaired(backup, 'verification', (status) =>
      withRepaired(withRepaired(status, 'succeededAtMs', repairVerified), 'verified', (verified) =>
        withRepaired(verified, 'verifiedAtMs', repairVerified),
      ),
    );
  });
}

/** The repository's own future times become `now`, so a success that counts must stay just after that. */
function successRepair(now: number, counts: boolean): (atMs: number) => number {
  return (atMs) => (isInFuture(atMs, now) ? now + Number(counts) : atMs);
}
