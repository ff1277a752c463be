// Records which backups have passed or failed a verification, in the repository and in the pins.
import type { VerifiedBackup, VolumeSnapshot } from '@skep/contracts';
import {
  isSnapshot,
  repositorySinceMs,
  type RepositorySnapshot,
  toVolumeSnapshots,
  type VerdictKind,
} from '@skep/objects';
import type { OperationRun } from '../../local-volumes/operations/operation-run.ts';
import { VERIFICATION_STATE } from '../../local-volumes/operations/operation-state.ts';
import type { RepositoryTurns } from '../restic/repository-turns.ts';
import { resticOf } from '../restic/operation-restic.ts';
import { ResticFailure } from '../restic/restic.ts';
import { SnapshotWriter } from '../restic/snapshot-writer.ts';
import { withoutRejection, withRejection, withVerdict, withVerification } from './verification-status.ts';

export type Proof = Pick<VerifiedBackup, 'passedHealthCheck' | 'passedCheckCommand'>;

export async function recordProof(
  run: OperationRun,
  turns: RepositoryTurns,
  passed: readonly VolumeSnapshot[],
  proof: Proof,
): Promise<void> {
  const listed = await list(run);
  const unproven = passed.filter(({ verified }) => verified !== true);
  await write(run, turns, 'proof', unproven, listed);
  const backups = toVolumeSnapshots(listed).map((one) => withVerdict(run.view, one));
  const newerThan = ({ id, volume }: VolumeSnapshot): readonly VolumeSnapshot[] =>
    backups.slice(backups.findLastIndex((one) => isSnapshot(one, id)) + 1).filter((one) => one.volume === volume);
  const newerRejected = passed.flatMap((own) => {
    const newest = newerThan(own).findLast((one) => one.clusterId === own.clusterId && one.verified !== undefined);
    return newest?.verified === false ? [[own.volume, newest.id] as const] : [];
  });
  const newerVerified = passed.flatMap((own) => {
    const id = run.view.get('pin', own.volume)?.backup?.verification?.verified?.snapshotId;
    return newerThan(own).some((one) => isSnapshot(one, id)) ? [own.volume] : [];
  });
  const origin = { repositorySinceMs: repositorySinceMs(run.view.cluster()) };
  const result = { ...proof, ...origin, verifiedAtMs: run.context.clock.wallTimeMs() };
  const verified = passed.map(
    ({ id, volume, takenAtMs }) => [volume, { snapshotId: id, takenAtMs, ...result }] as const,
  );
  await run.save({ parameters: VERIFICATION_STATE.write({ verified, newerRejected, newerVerified }) }, (pin) => {
    const own = passed.find(({ volume }) => volume === pin.id);
    return own === undefined ? pin : withoutRejection(pin, own);
  });
}

/** Rejects the backups that were staged. A failure of the repository must not hide that of the data. */
export async function recordRejection(run: OperationRun, turns: RepositoryTurns, rejectedBy = ''): Promise<void> {
  const { operation } = run;
  const { snapshotIds } = VERIFICATION_STATE.read(operation);
  const noteFailure = async (error: unknown): Promise<readonly never[]> => {
    if (!(error instanceof ResticFailure)) throw error;
    await run.save({ notes: [`Only this cluster knows that the backup has failed. ${error.message}`] });
    return [];
  };
  const listed = await list(run).catch(noteFailure);
  const failed = toVolumeSnapshots(listed).filter((one) => snapshotIds.some((id) => isSnapshot(one, id)));
  await run.save({ parameters: VERIFICATION_STATE.write({ isRejected: true }) }, (pin) => {
    const id = snapshotIds[operation.volumes.indexOf(pin.id)];
    if (!id) return pin;
    const signed = withVerification(pin, { ...pin.backup?.verification, rejectedBy });
    return withRejection(signed, failed.find((one) => isSnapshot(one, id)) ?? { id });
  });
  const unrejected = failed.filter(({ verified }) => verified !== false);
  await write(run, turns, 'rejection', unrejected, listed).catch(noteFailure);
}

async function list(run: OperationRun): Promise<readonly RepositorySnapshot[]> {
  return resticOf(run, run.operation.targetNodeId).snapshots();
}

async function write(
  run: OperationRun,
  turns: RepositoryTurns,
  kind: VerdictKind,
  snapshots: readonly VolumeSnapshot[],
  earlier: readonly RepositorySnapshot[],
): Promise<void> {
  if (snapshots.length === 0) return;
  const restic = resticOf(run, run.operation.targetNodeId);
  const writer = new SnapshotWriter({ ...run.context, turns }, restic, earlier, (awaited) => run.reportWait(awaited));
  await turns.share(run.signal, () => writer.recordVerdict(run.view.cluster()?.id ?? '', kind, snapshots));
}
