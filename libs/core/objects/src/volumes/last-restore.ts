// What an undo takes back: one restore, and never an earlier one in its place.
import type { VolumeCopyRecord, VolumePin } from '@skep/contracts';
import { ADOPTION, copyRecordsOf, formerCopiesOf } from './volume-copies.ts';

/** The data that the latest restore replaced. Undefined if there was none, or it is no longer known. */
export function replacedCopyOf(pin: VolumePin | undefined): VolumeCopyRecord | undefined {
  const copies = formerCopiesOf(pin);
  const id = pin?.lastRestore?.operationId;
  if (id !== undefined) return copies.find(({ replacedBy }) => replacedBy === id);
  // Without the record, a later copy that replaced no known one may stem from a restore of an empty volume.
  const latest = copies.find(({ replacedBy }) => replacedBy !== undefined && replacedBy !== ADOPTION);
  const later = copyRecordsOf(pin).filter(({ generation }) => generation > (latest?.retiredAtMs ?? 0));
  return later.every((one) => copies.some((other) => hasReplaced(one, other))) ? latest : undefined;
}

/** The volumes of the pin's latest restore, among all pins. */
export function restoredTogether(pin: VolumePin, pins: readonly VolumePin[]): readonly VolumePin[] {
  const { operationId, volumeCount } = pin.lastRestore ?? {};
  if (volumeCount !== undefined) return pins.filter(({ lastRestore }) => lastRestore?.operationId === operationId);
  const copy = replacedCopyOf(pin);
  const isOfSameSwitch = (one: VolumeCopyRecord): boolean =>
    copy !== undefined && (one.replacedBy === copy.replacedBy || hasReplaced(one, copy));
  const { volumes = [] } = pin.lastRestore ?? pin.history?.items.find(({ id }) => id === copy?.replacedBy) ?? {};
  return pins.filter((one) =>
    volumes.length > 0 ? volumes.includes(one.id) : copyRecordsOf(one).some(isOfSameSwitch),
  );
}

/** A copy's generation is the time at which it became the current one. */
function hasReplaced({ generation }: VolumeCopyRecord, { retiredAtMs = -1 }: VolumeCopyRecord): boolean {
  return generation === Math.floor(retiredAtMs);
}
