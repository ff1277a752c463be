import type { Node, VolumePin } from '@skep/contracts';
import { hostnameOf, isJob, isOnNodeDisk } from '@skep/objects';
import { placeContainer, type PlacementIndex, placeOfPin, volumesBoundTogether } from '@skep/scheduling';
import type { StoreView } from '@skep/store';
import { fellowMembersOf } from './members.ts';
import { followersOf, hostDataRefusal, sourceRefusal, standaloneRefusal, targetRefusal } from './move-refusals.ts';

export type MoveDecision =
  | { readonly kind: 'move'; readonly pins: readonly VolumePin[]; readonly targetNodeId: string }
  | { readonly kind: 'refused'; readonly problem: string };

/**
 * Which volumes move with a pinned one, and where to. Without `wanted`, the placement strategy chooses among the nodes
 * with the fewest other members.
 */
export function computeMove(
  view: StoreView,
  pin: VolumePin,
  wanted: Node | undefined,
  index: PlacementIndex,
): MoveDecision {
  const refuse = (problem: string): MoveDecision => ({ kind: 'refused', problem });
  const pins = volumesBoundTogether(view, pin.id)
    .flatMap((name) => view.get('pin', name) ?? [])
    .filter(({ id, nodeId, definition }) => id === pin.id || (nodeId === pin.nodeId && isOnNodeDisk(definition)));
  const volumes = pins.map(({ id }) => id);
  if (wanted?.id === pin.nodeId) {
    return refuse(`The volume "${pin.id}" is already on node ${placeOfPin(view, pin)}. Choose another node.`);
  }
  const refusal =
    [pin, ...pins].map((one) => sourceRefusal(view, one)).find((problem) => problem !== undefined) ??
    standaloneRefusal(view, volumes) ??
    (wanted ? targetRefusal(view, volumes, wanted) : hostDataRefusal(view, volumes));
  if (refusal !== undefined) return refuse(refusal);
  const others = view.list('node').filter(({ id }) => id !== pin.nodeId);
  const suitable = wanted ? [wanted] : others.filter((node) => targetRefusal(view, volumes, node) === undefined);
  const reason = wanted ? 'be the one that was named' : "be another node, and meet the services' constraints and ports";
  const placeOn = (nodes: readonly Node[]): ReturnType<typeof placeContainer> =>
    placeFollowers(view, index, volumes, { nodeIds: nodes.map(({ id }) => id), reason });
  const fellows = Map.groupBy(fellowMembersOf(view, volumes), ({ nodeId }) => nodeId);
  const placement =
    [...Map.groupBy(suitable, ({ id }) => fellows.get(id)?.length ?? 0)]
      .sort(([a], [b]) => a - b)
      .map(([, nodes]) => placeOn(nodes))
      .find(({ kind }) => kind === 'placed') ?? placeOn(suitable);
  if (placement.kind === 'placed') return { kind: 'move', pins, targetNodeId: placement.nodeId };
  const subject = wanted ? `Node ${hostnameOf(wanted)} cannot` : 'No other node can';
  const remedy = 'Make room on a node, add one, or update the services.';
  return refuse(`${subject} take the volume "${pin.id}" and its services: ${placement.problem}. ${remedy}`);
}

/** Places one task of each service together, as if they were a single container. */
function placeFollowers(
  view: StoreView,
  index: PlacementIndex,
  volumes: readonly string[],
  requirement: { readonly nodeIds: readonly string[]; readonly reason: string },
): ReturnType<typeof placeContainer> {
  const tasks = followersOf(view, volumes).flatMap(({ spec }) => (isJob(spec.mode) ? [] : [spec.task]));
  const reserved = (key: 'nanoCpus' | 'memoryBytes'): number =>
    tasks.reduce((sum, { resources }) => sum + (resources?.reservations?.[key] ?? 0), 0);
  const demands = {
    nanoCpus: reserved('nanoCpus'),
    memoryBytes: reserved('memoryBytes'),
    constraints: [],
    requirements: [requirement],
    networkIds: tasks.flatMap(({ networks }) => networks.map(({ target }) => target)),
    platforms: [],
    logDriver: '',
    volumeDrivers: [],
    preferredNodeIds: [],
  };
  return placeContainer(view, demands, index);
}
