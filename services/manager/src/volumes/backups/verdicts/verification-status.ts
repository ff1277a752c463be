// What a pin knows about verifications. It has the rejections too, because the repository may not have taken them.
import type { VerificationStatus, VolumeOperation, VolumePin, VolumeSnapshot } from '@skep/contracts';
import { isSnapshot, shortSnapshotId } from '@skep/objects';
import type { StoreView } from '@skep/store';
import { VERIFICATION_STATE } from '../../local-volumes/operations/operation-state.ts';

const EARLIER_REJECTIONS_MAX = 20;

type Identified = Pick<VolumeSnapshot, 'id' | 'formerId'>;

/** The snapshot as the repository lists it, unless its volume's pin has it as rejected. */
export function withVerdict(view: StoreView, snapshot: VolumeSnapshot): VolumeSnapshot {
  const isRejected = rejectedIdsOf(view.get('pin', snapshot.volume)).some((id) => isSnapshot(snapshot, id));
  return isRejected ? { ...snapshot, verified: false } : snapshot;
}

export function withRejection(pin: VolumePin, snapshot: Identified): VolumePin {
  const { verified, ...status } = pin.backup?.verification ?? {};
  const unproven = isSnapshot(snapshot, verified?.snapshotId) ? withVerification(pin, status) : pin;
  return withRejectedIds(unproven, [snapshot.id, ...rejectedIdsOf(withoutRejection(pin, snapshot))]);
}

export function withoutRejection(pin: VolumePin, snapshot: Identified): VolumePin {
  return withRejectedIds(
    pin,
    rejectedIdsOf(pin).filter((id) => !isSnapshot(snapshot, id)),
  );
}

/** Notes an ended verification in the volume's status. A cancelled one changes nothing. */
export function withVerificationResult(pin: VolumePin, operation: VolumeOperation): VolumePin {
  const { state, error, quoted, endedAtMs, volumes } = operation;
  const { volume, snapshotIds, verified: results, newerRejected, newerVerified } = VERIFICATION_STATE.read(operation);
  const { error: _, quoted: __, ...status } = pin.backup?.verification ?? {};
  const wasStaged = Boolean(snapshotIds[volumes.indexOf(pin.id)]);
  if (state === 'failed' && (wasStaged || volume === pin.id))
    return withVerification(pin, { ...status, error, ...(quoted && { quoted }) });
  const result = new Map(results).get(pin.id);
  if (state !== 'succeeded' || result === undefined) return pin;
  const verified = status.verified && newerVerified.includes(pin.id) ? status.verified : result;
  const rejectedId = new Map(newerRejected).get(pin.id);
  const standing = rejectedId !== undefined && { error: describeNewerRejection(rejectedId) };
  return withVerification(pin, { ...status, verified, succeededAtMs: endedAtMs, ...standing });
}

function describeNewerRejection(id: string): string {
  return (
    `The backup ${shortSnapshotId(id)} has failed its verification, and only an older one has passed since. ` +
    'Check the live data, take another backup, and verify that.'
  );
}

/** The IDs of the snapshots that failed a verification, the latest first. */
function rejectedIdsOf(pin: VolumePin | undefined): readonly string[] {
  const { failedSnapshotId, rejected } = pin?.backup?.verification ?? {};
  return [...(failedSnapshotId === undefined ? [] : [failedSnapshotId]), ...(rejected?.snapshotIds ?? [])];
}

function withRejectedIds(pin: VolumePin, [failedSnapshotId, ...earlier]: readonly string[]): VolumePin {
  const { failedSnapshotId: _, rejected: __, ...status } = pin.backup?.verification ?? {};
  return withVerification(pin, {
    ...status,
    ...(failedSnapshotId !== undefined && { failedSnapshotId }),
    ...(earlier.length > 0 && { rejected: { snapshotIds: earlier.slice(0, EARLIER_REJECTIONS_MAX) } }),
  });
}

export function withVerification(pin: VolumePin, verification: VerificationStatus): VolumePin {
  return { ...pin, backup: { ...pin.backup, verification } };
}
