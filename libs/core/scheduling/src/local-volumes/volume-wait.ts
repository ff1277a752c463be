import { compareText } from '@skep/base';
import type { Node, VolumeOperationKind } from '@skep/contracts';
import {
  hostnameIn,
  isBeingRestoredElsewhere,
  PROJECT_PATH_LABEL,
  volumeRemedy,
  volumeRemedyWhenVanished,
} from '@skep/objects';
import type { StoreView } from '@skep/store';
import { lostCopyOffer, newerCopyOffer } from './newer-copy.ts';
import { placeOfPin } from './pin-changes.ts';
import type { VolumeNeed, VolumeNeeds } from './volume-needs.ts';

const NODES_NAMED_MAX = 3;

const OPERATIONS: Readonly<Record<VolumeOperationKind, string>> = {
  move: 'moved',
  backup: 'backed up',
  restore: 'restored',
};

/** Why a volume keeps a task off a node, in a few words. */
export function describeNeed(view: StoreView, { name, site }: VolumeNeed): string {
  switch (site.kind) {
    case 'free':
      return `volume "${name}" can be on any node`;
    case 'only':
      return `volume "${name}" is on ${nodeNames(view, name, site.nodeIds)}`;
    case 'new':
      return `volume "${name}" is to start empty, but a stale copy is on ${nodeNames(view, name, site.nodeIds)}`;
    case 'ambiguous':
      return `volume "${name}" has copies on ${nodeNames(view, name, site.nodeIds)}`;
    case 'missing':
      return `volume "${name}" has vanished from node ${placeOfPin(view, site.pin)}`;
    case 'doubted':
      return `volume "${name}" may have changed its node since the cluster's state was saved`;
    case 'except':
    case 'busy': {
      const pin = view.get('pin', name);
      const place = pin?.nodeId ? ` on node ${placeOfPin(view, pin)}` : '';
      return `volume "${name}"${place} is being ${OPERATIONS[pin?.operation?.kind ?? 'move']}`;
    }
  }
}

/**
 * Explains which volume a pending task waits for, and what the user can do about it. Undefined if it does not wait for
 * a volume. `refusalOn` gives any other reason why a node rejects the task.
 */
export function describeVolumeWait(
  view: StoreView,
  needs: VolumeNeeds,
  refusalOn: (node: Node) => string | undefined,
): string | undefined {
  for (const need of needs.needs) {
    const remedy = remedyOf(view, need, refusalOn);
    if (remedy !== undefined) return `${describeNeed(view, need)}. ${remedy}`;
  }
  const taken = needs.describeFirstServer();
  if (taken !== undefined) return taken;
  const placed = needs.needs.filter(({ site }) => site.kind === 'only');
  const isLost = (id: string): boolean => (view.get('node', id)?.status.state ?? 'down') === 'down';
  const allLost = placed.filter(({ site }) => site.kind === 'only' && site.nodeIds.every(isLost));
  const lost = allLost.find((need) => !awaitsRestore(view, need)) ?? allLost[0];
  const first = lost ?? placed[0];
  if (first === undefined) return undefined;
  const [nodeId] = lost?.site.kind === 'only' ? lost.site.nodeIds : (needs.nodeIds ?? []);
  const move = `"swarmctl volume move ${first.name} NODE"`;
  if (nodeId === undefined) {
    const places = placed.map((need) => describeNeed(view, need)).join(', but ');
    return `${places}. Bring them to one node (${move}).`;
  }
  const node = view.get('node', nodeId);
  const place = `volume "${first.name}" is on ${nodeNames(view, first.name, [nodeId])}`;
  if (awaitsRestore(view, first)) return `${place}, and is being restored on another node`;
  const pin = view.get('pin', first.name);
  const offer = lostCopyOffer(view, pin);
  const { project } = first.mount;
  // A host path has no volume until a task has run with its pin.
  const definition =
    pin?.definition ??
    (project?.pin && { labels: { [PROJECT_PATH_LABEL]: project.path }, driverOptions: { device: project.pin.path } });
  const remedy = (state: Parameters<typeof volumeRemedy>[1]): string => volumeRemedy(first.name, state, definition);
  if (node === undefined) return `${place}, which has left the cluster. ${offer}${remedy('removed')}`;
  const { status, spec } = node;
  if (status.state !== 'ready') return `${place}, which is ${status.state}. ${offer}${remedy('unreachable')}`;
  if (spec.availability !== 'active') {
    const state = spec.availability === 'drain' ? 'drained' : 'paused';
    return `${place}, which is ${state}. ${remedy({ inactive: hostnameIn(view, nodeId) })}`;
  }
  const refusal = refusalOn(node);
  if (refusal !== undefined) {
    return (
      `${place} (${refusal}). Make the task fit there, move the volume (${move}), ` +
      'or use a separate copy on each node ("x-pin: false" or "volume-pin=false").'
    );
  }
  const written = needs.stillWrittenOn(nodeId);
  return written && `${describeNeed(view, written)}, where the previous task has yet to stop`;
}

function awaitsRestore(view: StoreView, { name }: VolumeNeed): boolean {
  const pin = view.get('pin', name);
  return pin !== undefined && isBeingRestoredElsewhere(pin);
}

/** What to do about a volume that no node can provide until a user acts or an operation ends. */
function remedyOf(
  view: StoreView,
  { name, site }: VolumeNeed,
  refusalOn: (node: Node) => string | undefined,
): string | undefined {
  const adopt = `"swarmctl volume adopt ${name} NODE"`;
  switch (site.kind) {
    case 'free':
    case 'only':
      return undefined;
    case 'ambiguous':
      return `Choose the one with the current data (${adopt}), or start empty ("swarmctl volume release ${name}").`;
    case 'missing':
      return `${newerCopyOffer(view, site.pin)}${volumeRemedyWhenVanished(name)}`;
    case 'doubted':
      return site.pin.doubt?.conflict || 'The task starts when the nodes have reported their copies.';
    case 'busy':
      return 'The task starts when that has ended.';
    case 'except':
    case 'new': {
      const nodes = site.nodeIds.flatMap((id) => view.get('node', id) ?? []);
      if (!nodes.some((node) => refusalOn(node) === undefined)) return undefined;
      return site.kind === 'except'
        ? 'The task starts when that has ended.'
        : `Remove the copy ("swarmctl volume rm --node NODE ${name}"), or use it (${adopt}).`;
    }
  }
}

function nodeNames(view: StoreView, name: string, nodeIds: readonly string[]): string {
  const pin = view.get('pin', name);
  const names = nodeIds
    .slice(0, NODES_NAMED_MAX)
    .map((id) => (pin?.nodeId === id ? placeOfPin(view, pin) : hostnameIn(view, id)));
  const more = nodeIds.length > NODES_NAMED_MAX ? ` and ${nodeIds.length - NODES_NAMED_MAX} more` : '';
  return `${nodeIds.length === 1 ? 'node' : 'nodes'} ${names.sort(compareText).join(', ')}${more}`;
}
