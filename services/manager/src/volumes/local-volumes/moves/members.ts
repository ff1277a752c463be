// A member is a slot of a service that has a pinned volume of its own, such as one server of a replicated database.
import type { Service, VolumePin } from '@skep/contracts';
import { hostnameOf, isJob, isOnNodeDisk, isTerminal, pinningOf, volumeNameOf, volumeScopeOf } from '@skep/objects';
import type { StoreView } from '@skep/store';
import { destinationOf } from '../operations/operation-records.ts';
import { followersOf } from './move-refusals.ts';

export interface Member {
  readonly service: Service;
  /** The first of the slot's own volumes. */
  readonly pin: VolumePin;
  /** Where its data is, or is going. */
  readonly nodeId: string;
}

/** Ordered by slot. A slot that was scaled away is no member. */
export function membersOf(view: StoreView, service: Service): readonly Member[] {
  const { spec } = service;
  const mounts = spec.task.container.mounts.filter(
    (mount) => volumeScopeOf(mount) === 'slot' && pinningOf(spec, mount) !== 'ignores',
  );
  if (mounts.length === 0 || isJob(spec.mode)) return [];
  const tasks = view.tasksOfService(service.id).filter(({ desiredState }) => desiredState !== 'remove');
  const slots = [...new Set(tasks.map(({ slot }) => slot))].sort((a, b) => a - b);
  const liveSlots = new Set(tasks.flatMap(({ slot, desiredState }) => (isTerminal(desiredState) ? [] : [slot])));
  return slots.flatMap((slot) => {
    const pin = mounts
      .flatMap((mount) => view.get('pin', volumeNameOf(service, mount, slot) ?? '') ?? [])
      .find(({ nodeId, definition }) => nodeId !== '' && isOnNodeDisk(definition));
    // An operation stops the member's task.
    if (pin === undefined || (!liveSlots.has(slot) && pin.operation === undefined)) return [];
    return [{ service, pin, nodeId: destinationOf(pin) }];
  });
}

/** The other members of the services of which the volumes are a member. */
export function fellowMembersOf(view: StoreView, volumes: readonly string[]): readonly Member[] {
  return followersOf(view, volumes).flatMap((service) => {
    const members = membersOf(view, service);
    const others = members.filter(({ pin }) => !volumes.includes(pin.id));
    return others.length === members.length ? [] : others;
  });
}

/** One warning for each service that has another member on the node to which the volumes go. */
export function memberWarnings(view: StoreView, volumes: readonly string[], nodeId: string): readonly string[] {
  const node = view.get('node', nodeId);
  const fellows = fellowMembersOf(view, volumes).filter((member) => member.nodeId === nodeId);
  return [...Map.groupBy(fellows, ({ service }) => service)].map(([service, { length }]) => {
    const own = membersOf(view, service).find(({ pin }) => volumes.includes(pin.id));
    return (
      `${length + 1} members of service ${service.spec.annotations.name} will be on the same node, ` +
      `${node === undefined ? nodeId : hostnameOf(node)}, and would be lost together. ` +
      `When another node can take one, run "swarmctl volume move ${own?.pin.id ?? 'VOLUME'} NODE".`
    );
  });
}
