// Restored cluster state may name a copy that has been replaced since. The nodes' stamps decide.
import type { VolumeCopyRecord, VolumePin } from '@skep/contracts';
import {
  type CopyStamp,
  currentCopyOf,
  formerCopiesOf,
  hasDriverSettings,
  hostnameIn,
  minuteOf,
  withCopyRecords,
} from '@skep/objects';
import type { StoreView } from '@skep/store';
import { pinAt, placeOfPin } from './pin-changes.ts';

/** A node's copy of a volume. */
export interface FoundCopy {
  readonly nodeId: string;
  /** Data that was set aside has a name of its own. */
  readonly name: string;
  readonly stamp: CopyStamp | undefined;
  readonly createdAtMs: number;
}

/** The pin of a restored state, in doubt if it names the only copy of some data. */
export function withDoubt(pin: VolumePin, sinceMs: number): VolumePin {
  const isSettled = pin.hostname !== undefined && pin.nodeId !== '' && pin.perNode !== true;
  return isSettled && !hasDriverSettings(pin.definition) ? { ...pin, doubt: { sinceMs, conflict: '' } } : pin;
}

/**
 * The pin after a look at the copies of the nodes that answered. `isComplete`: no further node is waited for. The pin
 * changes its node only if every other copy was removed or says that it was replaced. Two that claim to be current are
 * for a user.
 */
export function resolveDoubt(
  view: StoreView,
  pin: VolumePin,
  copies: readonly FoundCopy[],
  { answeredNodeIds, isComplete }: { readonly answeredNodeIds: readonly string[]; readonly isComplete: boolean },
): VolumePin {
  const { doubt, ...settled } = pin;
  if (doubt === undefined) return pin;
  const named = copies.filter(({ name }) => name === pin.id);
  const pinned = named.find(({ nodeId }) => nodeId === pin.nodeId);
  const retiredAtMs = pinned?.stamp?.retiredAtMs;
  const wasReplaced = retiredAtMs !== undefined && retiredAtMs >= (currentCopyOf(pin)?.generation ?? 0);
  const rivals = named.filter((copy) => copy !== pinned && mayBeNewer(pin, copy, doubt.sinceMs));
  const [rival] = rivals;
  const adopt = `"swarmctl volume adopt ${pin.id} NODE"`;
  const inConflict = (conflict: string): VolumePin => ({ ...pin, doubt: { ...doubt, conflict } });
  if (rival === undefined && wasReplaced) {
    return inConflict(
      `The copy on node ${placeOfPin(view, pin)} was replaced at ${minuteOf(retiredAtMs)}, by one on a node that ` +
        `does not answer. Wait for that node, or choose a copy (${adopt}).`,
    );
  }
  if (rival === undefined)
    return isComplete && (pinned !== undefined || doubt.conflict === '') ? withStamps(settled, copies) : pin;
  const wasRemoved = pinned === undefined && answeredNodeIds.includes(pin.nodeId);
  const successor = rivals.length === 1 ? rival.stamp : undefined;
  if (successor !== undefined && (wasRemoved || (wasReplaced && successor.generation >= retiredAtMs))) {
    return withStamps(pinAt(view, pin.id, rival.nodeId, { created: true }), copies);
  }
  if (pinned === undefined && rivals.length === 1 && hostnameIn(view, rival.nodeId) === pin.hostname) {
    return inConflict(
      `Its node ${pin.hostname} has joined again as a new node. To use the copy there, run ` +
        `"swarmctl volume adopt ${pin.id} ${rival.nodeId}".`,
    );
  }
  const places = rivals.map(
    ({ nodeId, stamp, createdAtMs }) =>
      `${hostnameIn(view, nodeId)} since ${minuteOf(stamp?.generation ?? createdAtMs)}`,
  );
  return inConflict(
    `The restored state names the copy on node ${placeOfPin(view, pin)}, but there is a newer one on node ` +
      `${places.join(', and on node ')}. Choose the one with the current data (${adopt}).`,
  );
}

function mayBeNewer(pin: VolumePin, { stamp, createdAtMs }: FoundCopy, sinceMs: number): boolean {
  if (stamp === undefined) return createdAtMs > sinceMs;
  return stamp.retiredAtMs === undefined && stamp.generation > (currentCopyOf(pin)?.generation ?? 0);
}

/** The pin with the records that the stamps have added to, or changed since. */
function withStamps(pin: VolumePin, copies: readonly FoundCopy[]): VolumePin {
  const stamped = copies.flatMap(({ nodeId, name, stamp }) =>
    stamp ? [{ nodeId, name, ...stamp, stamped: true }] : [],
  );
  const isPinned = ({ nodeId, name }: VolumeCopyRecord): boolean => nodeId === pin.nodeId && name === pin.id;
  const known = currentCopyOf(pin);
  const later = stamped.find(
    (one) => isPinned(one) && one.retiredAtMs === undefined && one.generation > (known?.generation ?? 0),
  );
  const current = later ?? known;
  const retired = stamped.filter((one) => !isPinned(one) && one.retiredAtMs !== undefined);
  const others = formerCopiesOf(pin).filter(
    (one) => !retired.some(({ nodeId, name }) => nodeId === one.nodeId && name === one.name),
  );
  const former = [...retired, ...others].sort((a, b) => (b.retiredAtMs ?? 0) - (a.retiredAtMs ?? 0));
  if (stamped.length === 0) return pin;
  // A later copy may stem from a restore that the state has never heard of.
  const { lastRestore: _, ...outdated } = pin;
  return withCopyRecords(later === undefined ? pin : outdated, [...(current ? [current] : []), ...former]);
}
