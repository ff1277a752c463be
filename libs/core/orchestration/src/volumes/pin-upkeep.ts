import type { VolumeOptions, VolumePin } from '@skep/contracts';
import { deepEqual, hasDriverSettings, isTerminal, localVolumesOf, STACK_LABEL } from '@skep/objects';
import { holdersOf, pinAt, servicesMounting, tasksMounting } from '@skep/scheduling';
import { type Change, removalOf, type StoreView, writeOf } from '@skep/store';

/** Time for a "volume create" to reach the engine. The pin of a container's volume is held by its record instead. */
const PIN_GRACE_MS = 30_000;

/** The volumes of one engine, by name. */
export type EngineVolumes = ReadonlyMap<string, VolumeOptions>;

/** Makes a node's pins agree with its engine. `pins` must have been read before the engine was asked. */
export function reconcilePins(
  view: StoreView,
  pins: readonly VolumePin[],
  present: EngineVolumes,
  nowMs: number,
): Change[] {
  const idle = pins.filter(({ operation, doubt }) => operation === undefined && doubt === undefined);
  const gone = idle.filter(
    ({ id, unused, meta }) => !present.has(id) && !(unused && nowMs < meta.updatedAtMs + PIN_GRACE_MS),
  );
  return [
    ...idle.flatMap((pin) => noteFound(pin, present.get(pin.id))),
    ...gone.flatMap((pin) => noteAbsent(view, pin)),
  ];
}

function noteFound(pin: VolumePin, definition: VolumeOptions | undefined): Change[] {
  if (definition === undefined) return [];
  const { missing: _, ...rest } = pin;
  const stack = pin.stack ?? definition.labels[STACK_LABEL];
  const found = { ...rest, created: true, definition, ...(stack === undefined ? {} : { stack }) };
  return deepEqual(found, pin) ? [] : [writeOf('pin', found)];
}

/** A volume that goes while no service mounts it was removed on purpose. One that is still mounted has vanished. */
function noteAbsent(view: StoreView, pin: VolumePin): Change[] {
  const isInUse =
    tasksMounting(view, pin.id, pin.nodeId).some(({ status }) => !isTerminal(status.state)) ||
    view.list('container').some(({ spec }) => spec.volumes.includes(pin.id));
  if (pin.missing === true) return [];
  if (pin.created !== true || servicesMounting(view, pin.id).length === 0) return isInUse ? [] : [forget(view, pin)];
  // With its options the volume can be created again, and has the same data.
  return hasDriverSettings(pin.definition) ? [] : [writeOf('pin', { ...pin, missing: true })];
}

/** Removes the pin, or only releases it if other nodes have stale copies that could be mistaken for the volume. */
function forget(view: StoreView, pin: VolumePin): Change {
  const hasStaleCopies =
    pin.hostname !== undefined &&
    pin.perNode !== true &&
    !hasDriverSettings(pin.definition) &&
    holdersOf(view, pin.id).some(({ id }) => id !== pin.nodeId);
  return hasStaleCopies ? writeOf('pin', pinAt(view, pin.id, '', { created: false })) : removalOf('pin', pin);
}

/** Removes those of the pins that no container's record names. Their volumes have been removed. */
export function unpin(view: StoreView, pins: readonly VolumePin[]): Change[] {
  const used = new Set(view.list('container').flatMap(({ spec }) => spec.volumes));
  return pins
    .filter(({ id, operation }) => !used.has(id) && operation === undefined)
    .map((pin) => removalOf('pin', pin));
}

/** Removes the unused pins of a node that has left. The others stay, so that no task starts with an empty volume. */
export function forgetPins(view: StoreView, nodeId: string): Change[] {
  const isKept = ({ id, unused, definition, operation }: VolumePin): boolean =>
    !unused || operation !== undefined || hasDriverSettings(definition) || servicesMounting(view, id).length > 0;
  return view
    .list('pin')
    .filter((pin) => pin.nodeId === nodeId && !isKept(pin))
    .map((pin) => removalOf('pin', pin));
}

/**
 * The unused pins that now block a pending task. They were created before their users were known. If such a volume is
 * empty, it can be created on another node instead.
 */
export function pinsInTheWay(view: StoreView, pins: readonly VolumePin[]): readonly VolumePin[] {
  const unused = pins.filter((pin) => pin.unused && pin.operation === undefined && !hasDriverSettings(pin.definition));
  if (unused.length === 0) return [];
  const waiting = view.waitingTasks().filter(({ status }) => status.explanation?.reasons[0]?.code === 'local-volume');
  const names = new Set(waiting.flatMap((task) => localVolumesOf(task).map(({ name }) => name)));
  return unused.filter(({ id }) => names.has(id));
}
