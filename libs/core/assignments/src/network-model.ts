import { compareText } from '@skep/base';
import type { Network, NetworkContainer, NetworkPeer, Node, NodeNetwork, PublishedPort, Task } from '@skep/contracts';
import { deepEqual, DEFAULT_VXLAN_PORT, reachesStarting, takesPorts } from '@skep/objects';
import type { ChangeEvent, StoreView } from '@skep/store';
import { isAttachedTo, peerOf } from './reported-addresses.ts';
import { namingOf } from './naming.ts';

const SHORT_ID_LENGTH = 12;

/**
 * Everything that nodes are told about networks, computed once and shared by all of them. A task is an endpoint from
 * its assignment until it has ended or is lost with its node, so that its peers have a route to it before it starts. It
 * is a backend only while it runs and is meant to, on a node that is alive. A service can include its starting tasks.
 */
export interface NetworkModel {
  readonly vxlanPort: number;
  /** Of the cluster's encryption; undefined while there is none. */
  readonly encryptionStage?: number | undefined;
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
    deepEqual(namingOf(after), namingOf(before)) &&
    reachesStarting(after.spec) === reachesStarting(before.spec) &&
    takesPorts(after.spec) === takesPorts(before.spec) &&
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
