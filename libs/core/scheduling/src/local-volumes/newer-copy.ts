import type { Node, VolumeCopyRecord, VolumePin } from '@skep/contracts';
import { type BackupPoint, copiesNewerThan, formerCopiesOf, hostnameIn, lastBackupOf, minuteOf } from '@skep/objects';
import type { StoreView } from '@skep/store';
import { holdersOf } from './volume-site.ts';

/** The latest copy on a ready node that has newer data than a backup. By default that is the volume's last one. */
export function findNewerCopy(
  view: StoreView,
  pin: VolumePin | undefined,
  backup: BackupPoint = lastBackupOf(view.cluster(), pin),
): VolumeCopyRecord | undefined {
  return copiesNewerThan(pin, backup).find(({ nodeId, name }) =>
    holdersOf(view, name).some(({ id, status }) => id === nodeId && status.state === 'ready'),
  );
}

/** For a volume whose pinned copy is lost: sentences that offer such a copy, and a space. Empty if there is none. */
export function newerCopyOffer(view: StoreView, pin: VolumePin | undefined, backup?: BackupPoint): string {
  const copy = findNewerCopy(view, pin, backup);
  if (copy === undefined) return '';
  const node = hostnameIn(view, copy.nodeId);
  return (
    `Node ${node} has the data as of ${minuteOf(copy.retiredAtMs ?? 0)}, which is newer than any backup. ` +
    `To use it, run "swarmctl volume adopt ${copy.name} ${node}". `
  );
}

/** The other nodes on which a container changed a project's file before it was pinned, as during a partition. */
export function divergedNodesOf(view: StoreView, pin: VolumePin): readonly Node[] {
  const known = [
    pin.nodeId,
    pin.formerNodeId,
    pin.operation?.targetNodeId,
    ...formerCopiesOf(pin).map(({ nodeId }) => nodeId),
  ];
  return holdersOf(view, pin.id).filter(
    ({ id, description }) => description?.writtenVolumes?.names.includes(pin.id) && !known.includes(id),
  );
}
