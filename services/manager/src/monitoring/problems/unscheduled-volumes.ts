import { type Principal, volumeNameDenial } from '@skep/access';
import type { VolumeBackupPolicy, VolumePin } from '@skep/contracts';
import { isOnNodeDisk, pinningOf } from '@skep/objects';
import { servicesMounting } from '@skep/scheduling';
import type { StoreView } from '@skep/store';
import { policyOf } from '../../volumes/backups/policies/volume-policies.ts';

/** The caller's pinned volumes that a service writes to, and that have no backup schedule. They are not a problem. */
export function countUnscheduledVolumes(view: StoreView, caller: Principal): number {
  return view
    .list('pin')
    .filter((pin) => isWritten(view, pin) && isUnscheduled(policyOf(view, pin.id)?.policy))
    .filter(({ id }) => volumeNameDenial(view, caller, id) === undefined).length;
}

function isUnscheduled(policy: VolumeBackupPolicy | undefined): boolean {
  return policy?.excluded !== true && (policy?.schedule ?? policy?.stack?.schedule) === undefined;
}

function isWritten(view: StoreView, { id, nodeId, definition }: VolumePin): boolean {
  if (nodeId === '' || !isOnNodeDisk(definition)) return false;
  return servicesMounting(view, id).some(
    ({ service, mount }) => !mount.readOnly && pinningOf(service.spec, mount) !== 'ignores',
  );
}
