import { compareText, mustExist } from '@skep/base';
import type { Network, NetworkContainer, NetworkPeer, Node, NodeNetwork, PublishedPort, Task } from '@skep/contracts';
import { DEFAULT_VXLAN_PORT, deepEqual, STACK_LABEL } from '@skep/objects';
import type { ChangeEvent, StoreView } from '@skep/store';
import { withContainerPorts } from './container-ports.ts';
import { type Exposures, NO_EXPOSURES } from './exposure.ts';
import { buildNetwork, isPlaced, ownNodes, type PortReplica, portsOf, reachOf } from './network-builders.ts';
import { isAttachedTo, peerOf } from './reported-addresses.ts';

const SHORT_ID_LENGTH = 12;

/** All that nodes are told of networks, worked out once for a version of the store and shared by all of them. */
export interface NetworkModel {
  readonly vxlanPort: number;
  /** Every node that can be a peer, ordered by id. */
  readonly peers: readonly NetworkPeer[];
  readonly meshIndexes: ReadonlyMap<string, number>;
  /** By id. */
  readonly networks: ReadonlyMap<string, NodeNetwork>;
  /** For each node: the ids of the networks that it has a task or an address block in. */
  readonly networksOfNode: ReadonlyMap<string, ReadonlySet<string>>;
  /** Ordered by number, then protocol, then service. */
  readonly ports: readonly PublishedPort[];
  /** The same for nodes with replicas that only they send connections to: those that enter or leave. */
  readonly portsOfNode: ReadonlyMap<string, readonly PublishedPort[]>;
}

/**
 * Builds the model. A task is an endpoint from its assignment until it has ended or is lost with its node, so that its
 * peers know the way to it before it starts; it is a backend only while it runs and is meant to, on a node that is
 * heard of. `exposures` say how far those on their way in or out are backends.
 *
 * `previous` is the model of an earlier version. What has not changed since is taken over from it, so that the states
 * of thousands of nodes can be compared with the ones they were told by identity rather than piece by piece.
 */
export function computeNetworkModel(
  view: StoreView,
  previous?: NetworkModel,
  exposures: Exposures = NO_EXPOSURES,
): NetworkModel {
  const tasksOf = new Map<string, Task[]>();
  const replicasOf = new Map<string, PortReplica[]>();
  for (const task of view.list('task')) {
    if (!isPlaced(view, task)) continue;
    for (const networkId of new Set(task.networks.map((one) => one.networkId))) listOf(tasksOf, networkId).push(task);
    const reach = reachOf(view, task, exposures);
    if (reach.ports !== 'nowhere') listOf(replicasOf, task.serviceId).push({ task, reach });
  }
  const services = view.list('service');
  const networks = new Map<string, NodeNetwork>();
  const networksOfNode = new Map<string, Set<string>>();
  for (const network of view.list('network')) {
    if (!isAllocated(network)) continue;
    const tasks = tasksOf.get(network.id) ?? [];
    const members = { tasks, services, containers: containersIn(view.list('node'), network) };
    const built = kept(previous?.networks.get(network.id), buildNetwork(view, network, exposures, members));
    networks.set(network.id, built);
    for (const nodeId of nodesIn(network, built.endpoints)) setOf(networksOfNode, nodeId).add(network.id);
  }
  const { peers, meshIndexes } = meshOf(view);
  const portsFor = (nodeId: string): PublishedPort[] => {
    const ports = services.flatMap((service) => portsOf(view, service, replicasOf.get(service.id) ?? [], nodeId));
    return withContainerPorts(view, ports).sort(comparePorts);
  };
  return {
    vxlanPort: vxlanPortOf(view),
    peers: kept(previous?.peers, peers),
    meshIndexes,
    networks,
    networksOfNode,
    ports: kept(previous?.ports, portsFor('')),
    portsOfNode: new Map(ownNodes([...replicasOf.values()].flat()).map((nodeId) => [nodeId, portsFor(nodeId)])),
  };
}

/** Nobody can have joined a network that has not been allocated. */
export function isAllocated(network: Network): boolean {
  return network.vni !== 0 && network.subnet !== '';
}

/**
 * The nodes that are told of a network. Any container may join a block at any time, so it is there before the first.
 */
export function nodesIn(network: Network, tasks: readonly Pick<Task, 'nodeId'>[]): ReadonlySet<string> {
  return new Set([...tasks.map(({ nodeId }) => nodeId), ...network.addressBlocks.map(({ nodeId }) => nodeId)]);
}

export function vxlanPortOf(view: StoreView): number {
  return view.cluster()?.spec.vxlanPort ?? DEFAULT_VXLAN_PORT;
}

/** Containers that are not tasks, as their nodes reported them. */
export function containersIn(nodes: readonly Node[], network: Network): NetworkContainer[] {
  return nodes.flatMap(({ id: nodeId, containerAttachments }) =>
    containerAttachments
      .filter((one) => isAttachedTo(network, one))
      .map(({ address, ipv6Address, name, aliases, containerId }) => ({
        nodeId,
        address,
        names: [name, ...aliases, containerId.slice(0, SHORT_ID_LENGTH)],
        ...(ipv6Address === undefined ? {} : { ipv6Address }),
      })),
  );
}

/**
 * Whether a change may alter the model. False only for service updates that leave unchanged what `serviceIn` and
 * `portsOf` read: most concern its containers, and rebuilding a model of thousands of tasks is expensive.
 */
export function affectsNetworkModel(event: ChangeEvent): boolean {
  if (event.kind !== 'service' || event.action !== 'updated') return true;
  const { object: after, previous: before } = event;
  return !(
    after.spec.annotations.name === before.spec.annotations.name &&
    after.spec.annotations.labels[STACK_LABEL] === before.spec.annotations.labels[STACK_LABEL] &&
    (after.specVersion === before.specVersion || after.spec.endpoint?.canaryPercent === undefined) &&
    deepEqual(after.endpoint, before.endpoint) &&
    deepEqual(after.spec.endpoint, before.spec.endpoint) &&
    deepEqual(after.spec.task.networks, before.spec.task.networks)
  );
}

export function setOf(sets: Map<string, Set<string>>, key: string): Set<string> {
  const present = sets.get(key) ?? new Set<string>();
  sets.set(key, present);
  return present;
}

/** The old value if the new one is no different. */
export function kept<T>(previous: T | undefined, next: T): T {
  return previous !== undefined && deepEqual(previous, next) ? previous : next;
}

export function meshOf(view: StoreView): Pick<NetworkModel, 'peers' | 'meshIndexes'> {
  const peers: NetworkPeer[] = [];
  const meshIndexes = new Map<string, number>();
  for (const node of view.list('node')) {
    meshIndexes.set(node.id, node.meshIndex);
    const peer = peerOf(node);
    if (peer !== undefined) peers.push(peer);
  }
  return { peers, meshIndexes };
}

export function comparePorts(a: PublishedPort, b: PublishedPort): number {
  return (
    a.publishedPort - b.publishedPort || compareText(a.protocol, b.protocol) || compareText(a.serviceId, b.serviceId)
  );
}

function listOf<T>(lists: Map<string, T[]>, key: string): T[] {
  if (!lists.has(key)) lists.set(key, []);
  return mustExist(lists.get(key), `the list of ${key}`);
}
