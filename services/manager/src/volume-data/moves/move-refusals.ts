import type { Node, Service, VolumePin } from '@skep/contracts';
import { hasDriverSettings, hostnameOf, pinningOf, volumeRemedy } from '@skep/objects';
import { findUnmetConstraint, hasAnyPlatform, placeOfPin, servicesMounting } from '@skep/scheduling';
import type { StoreView } from '@skep/store';
import { busyRefusal } from '../operations/operation-records.ts';

/** Why a pinned volume cannot leave its node now; undefined if it can. */
export function sourceRefusal(view: StoreView, pin: VolumePin): string | undefined {
  const { id: name, nodeId } = pin;
  if (nodeId === '') {
    const remedy = `To use an existing copy, run "swarmctl volume adopt ${name} NODE".`;
    return `The volume "${name}" was released, so it has no data to move. ${remedy}`;
  }
  const node = view.get('node', nodeId);
  const subject = `The volume "${name}" is on node ${placeOfPin(view, pin)}`;
  if (node === undefined) return `${subject}, which has left the cluster. ${volumeRemedy(name, 'removed')}`;
  if (isAway(node)) return `${subject}, which is ${node.status.state}. ${volumeRemedy(name, 'unreachable')}`;
  if (pin.missing === true) {
    return (
      `The volume "${name}" has vanished from node ${placeOfPin(view, pin)}. Restore a backup ` +
      `("swarmctl volume restore ${name}"), or start empty ("swarmctl volume release ${name}").`
    );
  }
  const isConfigured = hasDriverSettings(pin.definition) || node.description?.configuredVolumes?.names.includes(name);
  return isConfigured === true ? configuredRefusal(name) : busyRefusal(pin);
}

export function configuredRefusal(name: string): string {
  return (
    `The volume "${name}" has a driver or driver options, so the engine does not hold its data. Make the data ` +
    `available on the other node yourself, create the volume there, and run "swarmctl volume adopt ${name} NODE".`
  );
}

/** A standalone container cannot follow its volume, and would later start with the stale copy. */
export function standaloneRefusal(view: StoreView, volumes: readonly string[]): string | undefined {
  for (const { name, containerId, spec, state } of view.list('container')) {
    const volume = spec.volumes.find((one) => volumes.includes(one));
    if (volume === undefined || state === 'abandoned') continue;
    return (
      `The standalone container ${name || containerId} uses the volume "${volume}", and cannot change its node. ` +
      'Remove the container, move the volume, and create the container again.'
    );
  }
  return undefined;
}

/** Why the volumes' services could not run on a node, whatever else runs there; undefined if they could. */
export function targetRefusal(view: StoreView, volumes: readonly string[], node: Node): string | undefined {
  const name = hostnameOf(node);
  if (isAway(node)) return `Node ${name} is ${node.status.state}. Wait for it, or choose another node.`;
  if (node.spec.availability !== 'active') {
    const remedy = `Run "swarmctl node update --availability active ${name}", or choose another node.`;
    return `Node ${name} takes no tasks, because its availability is ${node.spec.availability}. ${remedy}`;
  }
  for (const { spec } of followersOf(view, volumes)) {
    const unmet = findUnmetConstraint(spec.task, node);
    if (unmet === undefined && hasAnyPlatform(node, spec.task.placement?.platforms ?? [])) continue;
    const demand = unmet === undefined ? 'have the platform' : `meet the constraint "${unmet}"`;
    const remedy = 'Update the service, or choose another node.';
    return `Node ${name} does not ${demand} of service ${spec.annotations.name}. ${remedy}`;
  }
  return undefined;
}

/** The services whose tasks go where the volumes go. */
export function followersOf(view: StoreView, volumes: readonly string[]): readonly Service[] {
  const uses = volumes.flatMap((name) => servicesMounting(view, name));
  const following = uses.filter(({ service, mount }) => pinningOf(service.spec, mount) !== 'ignores');
  return [...new Set(following.map(({ service }) => service))];
}

/** After a change of leader every node is `unknown` for a moment. */
export function isAway({ status }: Node): boolean {
  return status.state === 'down' || status.state === 'disconnected';
}
