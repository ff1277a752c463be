// Restored cluster state may name a copy that has been replaced since. The nodes' stamps decide.
import type { VolumePin } from '@skep/contracts';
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
  const pinned = copies.find(({ nodeId }) => nodeId === pin.nodeId);
  const retiredAtMs = pinned?.stamp?.retiredAtMs;
  const wasReplaced = retiredAtMs !== undefined && retiredAtMs >= (currentCopyOf(pin)?.generation ?? 0);
  const rivals = copies.filter((copy) => copy !== pinned && mayBeNewer(pin, copy, doubt.sinceMs));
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
    return isComplete && (pinned !== undefined || doubt.conflict === '') ? withStampOf(settled, pinned) : pin;
  const wasRemoved = pinned === undefined && answeredNodeIds.includes(pin.nodeId);
  const successor = rivals.length === 1 ? rival.stamp : undefined;
  if (successor !== undefined && (wasRemoved || (wasReplaced && successor.generation >= retiredAtMs))) {
    const former = pinned?.stamp && { nodeId: pin.nodeId, name: pin.id, ...pinned.stamp, stamped: true };
    const moved = pinAt(view, pin.id, rival.nodeId, { created: true });
    return withStampOf(withCopyRecords(moved, [...(former ? [former] : []), ...formerCopiesOf(pin)]), rival);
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

/** A restore in place changes the stamp, and not the node. */
function withStampOf(pin: VolumePin, copy: FoundCopy | undefined): VolumePin {
  const stamp = copy?.stamp;
  const isLater = stamp !== undefined && stamp.generation > (currentCopyOf(pin)?.generation ?? 0);
  if (!isLater || stamp.retiredAtMs !== undefined) return pin;
  return withCopyRecords(pin, [{ nodeId: pin.nodeId, name: pin.id, ...stamp, stamped: true }, ...formerCopiesOf(pin)]);
}
