import type { Cluster, VerifiedBackup, VolumeBackupStatus, VolumePin, VolumeSnapshot } from '@skep/contracts';
import type { BackupPoint } from '../volumes/volume-copies.ts';
import { isSnapshot } from './volume-snapshots.ts';

interface LastBackup extends BackupPoint {
  /** Its date by the clock of its node, if that contradicts the leader's. */
  readonly nodeAtMs: number | undefined;
  /** Its date in the repository, if the leader has read that. `atMs` is then when it ended. */
  readonly takenAtMs: number | undefined;
  /** The newest one in the present repository that has passed a verification. */
  readonly verified: VerifiedBackup | undefined;
  /** The volume has been backed up, but only to former repositories. */
  readonly isElsewhere: boolean;
}

/** A volume's last backup that a restore can find. The pin's own status also counts those in former repositories. */
export function lastBackupOf(cluster: Cluster | undefined, pin: VolumePin | undefined): LastBackup {
  const { succeededAtMs, takenAtMs, generation, clockSkewMs, verification: { verified } = {} } = pin?.backup ?? {};
  const found = cluster?.backups && pin?.foundBackups;
  const isRecent = (atMs: number): boolean => isInRepository(cluster, atMs) && atMs > (found?.checkedAtMs ?? -1);
  // A backup that is running when the repository changes still goes to the former one.
  const operation = pin?.history?.items.find(({ endedAtMs }) => endedAtMs === succeededAtMs);
  const startedAtMs = operation?.startedAtMs ?? succeededAtMs;
  const isHere = startedAtMs !== undefined && isRecent(positionOfSuccess(pin?.backup, startedAtMs));
  const isVerifiedHere =
    verified && (found?.hasVerified === true || isRecent(positionOfSuccess(verified, verified.verifiedAtMs)));
  const atMs = isHere ? succeededAtMs : found?.takenAtMs;
  return {
    atMs,
    takenAtMs: isHere ? takenAtMs : undefined,
    nodeAtMs: isHere && atMs !== undefined && clockSkewMs !== undefined ? atMs + clockSkewMs : undefined,
    generation: isHere ? generation : undefined,
    verified: isVerifiedHere ? verified : undefined,
    isElsewhere: succeededAtMs !== undefined && atMs === undefined,
  };
}

/** Whether the last backup of the cluster's state is in a former repository. */
export function isStateBackupElsewhere(cluster: Cluster): boolean {
  const { repository, state } = cluster.backups ?? {};
  if (state?.succeededAtMs === undefined) return false;
  return (state.succeededIn ?? repository) !== repository || !isInRepository(cluster, positionOfSuccess(state));
}

/** When the repository was last set or found empty. Each such change is dated after the one before. */
export function repositorySinceMs(cluster: Cluster | undefined): number {
  return Math.max(cluster?.backups?.setAtMs ?? 0, cluster?.backups?.emptyAtMs ?? 0);
}

/**
 * The time by which a backup or a verification is compared with changes of the repository: just after the last change
 * that it knew of. For the record of an older release, it is `atMs`.
 */
export function positionOfSuccess(
  success: Pick<VolumeBackupStatus, 'succeededAtMs' | 'repositorySinceMs'> | undefined,
  atMs = success?.succeededAtMs ?? 0,
): number {
  return success?.repositorySinceMs === undefined ? atMs : success.repositorySinceMs + 1;
}

/** Whether a backup of this time can be in the present repository. */
function isInRepository(cluster: Cluster | undefined, atMs: number): boolean {
  return cluster?.backups !== undefined && atMs > (cluster.backups.emptyAtMs ?? -1);
}

/** Notes what a repository that has just been set has of the volume. `snapshots` are this cluster's, oldest first. */
export function withFoundBackups(pin: VolumePin, snapshots: readonly VolumeSnapshot[], checkedAtMs: number): VolumePin {
  const own = snapshots.filter(({ volume, stack }) => volume === pin.id && stack === pin.stack);
  const hasVerified = own.some((one) => isSnapshot(one, pin.backup?.verification?.verified?.snapshotId));
  const newest = own.at(-1);
  return { ...pin, foundBackups: { checkedAtMs, hasVerified, ...(newest && { takenAtMs: newest.takenAtMs }) } };
}
