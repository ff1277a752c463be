import type { FoundVolume, NodeRequirement, StandaloneContainer, VolumePin } from '@skep/contracts';
import {
  EMPTY_META,
  hasDriverSettings,
  hostnameIn,
  STACK_LABEL,
  volumeRemedy,
  volumeRemedyWhenVanished,
} from '@skep/objects';
import { RpcError } from '@skep/ports';
import { firstPinAt, lastUserOf, pinAt, placeOfPin, servicesMounting } from '@skep/scheduling';
import { type Change, type StoreView, versionOf, writeOf } from '@skep/store';

const NODES_NAMED_MAX = 3;

/** Where a new container finds a volume's data. Undefined for a volume that does not exist yet, or may move. */
export function volumeRequirement(view: StoreView, name: string, found?: FoundVolume): NodeRequirement | undefined {
  const pin = view.get('pin', name);
  const copies = found?.nodeIds ?? [];
  if (pin !== undefined) refuseUnavailable(view, pin, copies);
  if (pin?.nodeId === '') {
    const nodeIds = view.list('node').flatMap(({ id }) => (copies.includes(id) ? [] : [id]));
    return { nodeIds, reason: `have no stale copy of the released volume "${name}"` };
  }
  // Until a volume's pin is settled, the tasks that use it know better where its data is.
  const inUseOn = pin?.hostname === undefined ? lastUserOf(view, name)?.task.nodeId : undefined;
  if (inUseOn === undefined && pin?.unused === true && found?.empty === true) return undefined;
  const known = inUseOn ?? pin?.nodeId;
  const nodeIds = known === undefined ? copies : [known];
  if (nodeIds.length === 0) return undefined;
  const places = nodeIds.slice(0, NODES_NAMED_MAX).map((id) => hostnameIn(view, id));
  return { nodeIds, reason: `have volume "${name}", which is on ${places.join(', ')}` };
}

function refuseUnavailable(view: StoreView, pin: VolumePin, copies: readonly string[]): void {
  refuseBusy(pin);
  const { id: name, nodeId } = pin;
  if (nodeId === '') return;
  const node = view.get('node', nodeId);
  const place = placeOfPin(view, pin);
  if (node === undefined && !pin.unused) {
    throw refusal(`Volume "${name}" is on node ${place}, which has left the cluster. ${volumeRemedy(name, 'removed')}`);
  }
  // The engines have just been asked, and the leader may not have noticed yet.
  const isAbsent = node?.status.state === 'ready' && pin.created === true && !copies.includes(nodeId);
  const isMounted = pin.missing === true || servicesMounting(view, name).length > 0;
  if (isAbsent && isMounted && !hasDriverSettings(pin.definition)) {
    throw refusal(`Volume "${name}" was not found on node ${place}. ${volumeRemedyWhenVanished(name)}`);
  }
}

function refuseBusy({ id, operation }: VolumePin): void {
  if (operation?.stopsUsers !== true) return;
  throw refusal(`Volume "${id}" is in use by a ${operation.kind}. Try again when that has ended.`);
}

/**
 * Throws RpcError unless a stopped container may start with its volumes. The result makes the start fail if that has
 * changed in the meantime.
 */
export function planVolumeUse(view: StoreView, { nodeId, spec }: StandaloneContainer): Change {
  const pins = spec.volumes.flatMap((name) => view.get('pin', name) ?? []);
  for (const pin of pins) {
    refuseBusy(pin);
    if (pin.hostname === undefined || pin.formerNodeId === undefined || pin.nodeId === nodeId) continue;
    const place = pin.nodeId === '' ? 'was released' : `is now on node ${placeOfPin(view, pin)}`;
    throw refusal(`Volume "${pin.id}" ${place}, and this container has a stale copy. Create the container again.`);
  }
  return {
    preconditions: pins.map((one) => versionOf('pin', one)),
    actions: [],
  };
}

/** Pins a volume to the node of a new container. */
export function pinForContainer(view: StoreView, name: string, { nodeId, spec }: StandaloneContainer): Change {
  const pin = view.get('pin', name);
  const facts = { created: pin?.created === true && pin.nodeId === nodeId, stack: spec.labels[STACK_LABEL] };
  return writeOf('pin', (pin?.hostname === undefined ? firstPinAt : pinAt)(view, name, nodeId, facts));
}

/** The pin of a volume that a user creates. It is provisional, unless the volume was released and has stale copies. */
export function unusedPin(view: StoreView, pin: Pick<VolumePin, 'id' | 'nodeId' | 'definition'>): VolumePin {
  const { id, nodeId, definition } = pin;
  const plain =
    view.get('pin', id) === undefined
      ? { id, meta: EMPTY_META, nodeId, unused: true }
      : { ...pinAt(view, id, nodeId, { created: false }), unused: true };
  if (definition === undefined) return plain;
  const stack = definition.labels[STACK_LABEL];
  return { ...plain, definition, ...(stack === undefined ? {} : { stack }) };
}

function refusal(problem: string): RpcError {
  return new RpcError('failed-precondition', problem);
}
