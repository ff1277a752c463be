import type { Node } from '@skep/contracts';
import { hasDriverSettings, hostnameOf, isTerminal } from '@skep/objects';
import { RpcError } from '@skep/ports';
import { placeOfPin, servicesMounting, volumesBoundTogether } from '@skep/scheduling';
import type { StoreView } from '@skep/store';
import { hostPathOfVolume } from '../../../volumes/backups/policies/stack-volumes.ts';
import { fellowMembersOf } from '../../../volumes/local-volumes/moves/members.ts';
import { standaloneRefusal, targetRefusal } from '../../../volumes/local-volumes/moves/move-refusals.ts';
import { busyRefusal, destinationOf } from '../../../volumes/local-volumes/operations/operation-records.ts';

/**
 * The nodes that could take a restored volume, the best first: its own, that of the volumes which are mounted with it,
 * then those with the fewest other members of its service and the fewest tasks. `usable` are the nodes with an
 * engine. Throws RpcError if there is none.
 */
export function restoreTargets(
  view: StoreView,
  name: string,
  wanted: Node | undefined,
  usable: readonly Node[],
): readonly Node[] {
  const pin = view.get('pin', name);
  if (!isRestorable(view, name)) throw refused(describeUnrestorable(name));
  const busy = pin?.operation && busyRefusal(pin);
  if (busy !== undefined) throw refused(busy);
  const isUsable = (id: string | undefined): boolean => usable.some((node) => node.id === id);
  const path = hostPathOfVolume(view, name);
  const refusalOf = (node: Node): string | undefined =>
    (path === undefined || node.id === pin?.nodeId ? undefined : describeOtherNode(name, path)) ??
    targetRefusal(view, [name], node) ??
    (isUsable(node.id) ? undefined : `Node ${hostnameOf(node)} has no usable engine. Choose another node.`) ??
    (isUsable(pin?.nodeId) && node.id !== pin?.nodeId ? standaloneRefusal(view, [name]) : undefined);
  const home = [name, ...volumesBoundTogether(view, name)].map((one) => view.get('pin', one)?.nodeId).find(isUsable);
  // A volume leaves a node that is up only on request.
  const fixed = wanted ?? usable.find(({ id, spec }) => id === home && spec.availability !== 'drain');
  const load = ({ id }: Node): number => view.tasksOnNode(id).filter(({ status }) => !isTerminal(status.state)).length;
  const fellows = fellowMembersOf(view, [name]);
  const crowd = ({ id }: Node): number => fellows.filter(({ nodeId }) => nodeId === id).length;
  const candidates =
    fixed === undefined ? usable.toSorted((a, b) => crowd(a) - crowd(b) || load(a) - load(b)) : [fixed];
  const suitable = candidates.filter((node) => refusalOf(node) === undefined);
  if (suitable.length > 0) return suitable;
  throw refused((candidates[0] && refusalOf(candidates[0])) ?? 'No node is ready. Run "swarmctl node ls" to see why.');
}

/** Whether a restore can set the volume's present data aside. */
export function isRestorable(view: StoreView, name: string): boolean {
  const definitions = [
    view.get('pin', name)?.definition,
    ...servicesMounting(view, name).map(({ mount }) => mount.volume),
  ];
  return hostPathOfVolume(view, name) !== undefined || !definitions.some(hasDriverSettings);
}

/** Another node may use the same path for something else. */
function describeOtherNode(name: string, path: string): string {
  return (
    `The volume "${name}" is a host path, which is restored only on the node that it is pinned to. To use another, ` +
    `create ${path} there, run "swarmctl volume adopt ${name} NODE", and try again.`
  );
}

/** `from` says which backup is meant, as flags of "volume restore". */
export function describeUnrestorable(name: string, from = `--from ${name}`): string {
  return (
    `The volume "${name}" has a driver or driver options, so its data cannot be set aside. ` +
    `Restore into a new volume with "swarmctl volume restore ${from} NEW_VOLUME", and copy the files.`
  );
}

/** Names the volumes that the services also need on the node. */
export function separationWarnings(view: StoreView, names: readonly string[], nodeId: string): readonly string[] {
  return volumesBoundTogether(view, ...names)
    .flatMap((other) => (names.includes(other) ? [] : (view.get('pin', other) ?? [])))
    .filter((pin) => destinationOf(pin) !== nodeId && pin.nodeId !== '')
    .map(
      (pin) =>
        `The volume "${pin.id}" is mounted together with this one, but is on node ${placeOfPin(view, pin)}. ` +
        'Their tasks wait until you move or restore it too.',
    );
}

function refused(message: string): RpcError {
  return new RpcError('failed-precondition', message);
}
