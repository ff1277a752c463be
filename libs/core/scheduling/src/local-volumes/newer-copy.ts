import type { Node, VolumeCopyRecord, VolumePin } from '@skep/contracts';
import { type BackupPoint, copiesNewerThan, formerCopiesOf, hostnameIn, lastBackupOf, minuteOf } from '@skep/objects';
import type { StoreView } from '@skep/store';
import { placeOfPin } from './pin-changes.ts';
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

/** A machine that joins again is a new node with the same hostname, and still has its volumes. */
export function findRejoinedNode(view: StoreView, pin: VolumePin): Node | undefined {
  if (view.get('node', pin.nodeId)?.status.state === 'ready') return undefined;
  return holdersOf(view, pin.id).find(
    ({ status, description }) => status.state === 'ready' && description?.hostname === placeOfPin(view, pin),
  );
}

/** Like `newerCopyOffer`, but the copy of a machine that has joined again comes first. */
export function lostCopyOffer(view: StoreView, pin: VolumePin | undefined): string {
  const node = pin && findRejoinedNode(view, pin);
  if (pin === undefined || node === undefined) return newerCopyOffer(view, pin);
  return (
    'Another node of that name has a copy. ' +
    `If it is the same machine, run "swarmctl volume adopt ${pin.id} ${node.id}". `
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
