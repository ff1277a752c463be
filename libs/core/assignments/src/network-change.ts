import type {
  NetworkChange,
  NetworkEndpoint,
  NetworkPeer,
  NetworkService,
  NetworkState,
  NodeNetwork,
  NodeNetworkChange,
  PublishedPort,
} from '@skep/contracts';
import { deepEqual } from '@skep/objects';
import { present } from './network-builders.ts';
import { comparePorts } from './network-model.ts';
import type { NetworkSelection } from './network-state.ts';
import { diffOrdered, type ListDifference, patchOrdered } from './ordered-lists.ts';
import { applyRoutingChange, diffRouting } from './routing-change.ts';

/** A difference between two network states of a node, but for the versions, which the session counts. */
export type UnversionedNetworkChange = Omit<NetworkChange, 'version' | 'appliesTo'>;

const peerKey = (peer: NetworkPeer): string => peer.nodeId;
const networkKey = (network: NodeNetwork): string => network.networkId;
const endpointKey = (endpoint: NetworkEndpoint): string => endpoint.taskId;
const serviceKey = (service: NetworkService): string => service.serviceId;

/**
 * What turns network states of nodes into others. A network has many members, and they are mostly told of the same
 * step: each difference between two versions of a list that the model holds is worked out once, and shared.
 */
export class NetworkDifferences {
  private readonly networks = new PairMemo<NodeNetwork, NodeNetworkChange | undefined>();
  private readonly peers = new PairMemo<readonly NetworkPeer[], ListDifference<NetworkPeer>>();
  private readonly ports = new PairMemo<readonly PublishedPort[], PortsDifference>();

  /** Both must be of the same node. */
  between(before: NetworkSelection, after: NetworkSelection): UnversionedNetworkChange {
    const { nodeId, vxlanPort, meshIndex } = after;
    const peers = this.peers.of(before.peers, after.peers, (a, b) => diffOrdered(a, b, peerKey));
    const inFull: NodeNetwork[] = [];
    const changed: NodeNetworkChange[] = [];
    const old = new Map(before.networks.map((network) => [network.networkId, network]));
    for (const network of after.networks) {
      const previous = old.get(network.networkId);
      old.delete(network.networkId);
      if (previous === network) continue;
      const change = previous === undefined ? undefined : this.networks.of(previous, network, diffNetworks);
      if (change === undefined) inFull.push(network);
      else changed.push(change);
    }
    return {
      vxlanPort,
      ...present('encryptionStage', after.encryptionStage),
      meshIndex,
      updatedPeers: peers.updated.filter((peer) => peer.nodeId !== nodeId),
      removedPeerIds: peers.removed.filter((id) => id !== nodeId),
      networks: inFull,
      changedNetworks: changed,
      removedNetworkIds: [...old.keys()],
      ...this.ports.of(before.ports, after.ports, diffPorts),
      ...(after.routing && { routing: diffRouting(before.routing, after.routing) }),
    };
  }
}

/** The network state after a change that applies to it. What the change does not speak of stays the same objects. */
export function applyNetworkChange(state: NetworkState, change: NetworkChange): NetworkState {
  const changes = new Map(change.changedNetworks.map((one) => [one.networkId, one]));
  const kept = state.networks.map((network) => {
    const one = changes.get(network.networkId);
    return one === undefined ? network : patchNetwork(network, one);
  });
  const networks = { updated: change.networks, removed: change.removedNetworkIds };
  const peers = { updated: change.updatedPeers, removed: change.removedPeerIds };
  return {
    version: change.version,
    vxlanPort: change.vxlanPort,
    ...present('encryptionStage', change.encryptionStage),
    meshIndex: change.meshIndex,
    peers: patchOrdered(state.peers, peers, peerKey),
    networks: patchOrdered(changes.size === 0 ? state.networks : kept, networks, networkKey),
    ports: patchPorts(state.ports, change),
    ...(change.routing && { routing: applyRoutingChange(state.routing, change.routing) }),
  };
}

/** Undefined when more has changed than who is in the network: then it is told in full. */
function diffNetworks(before: NodeNetwork, after: NodeNetwork): NodeNetworkChange | undefined {
  const { endpoints, services, ...rest } = after;
  const { endpoints: endpointsBefore, services: servicesBefore, ...restBefore } = before;
  if (!deepEqual(restBefore, rest)) return undefined;
  const endpointChange = diffOrdered(endpointsBefore, endpoints, endpointKey);
  const serviceChange = diffOrdered(servicesBefore, services, serviceKey);
  return {
    networkId: after.networkId,
    updatedEndpoints: endpointChange.updated,
    removedTaskIds: endpointChange.removed,
    updatedServices: serviceChange.updated,
    removedServiceIds: serviceChange.removed,
  };
}

function patchNetwork(network: NodeNetwork, change: NodeNetworkChange): NodeNetwork {
  const endpoints = { updated: change.updatedEndpoints, removed: change.removedTaskIds };
  const services = { updated: change.updatedServices, removed: change.removedServiceIds };
  return {
    ...network,
    endpoints: patchOrdered(network.endpoints, endpoints, endpointKey),
    services: patchOrdered(network.services, services, serviceKey),
  };
}

/** Ports have no name of their own: those of one service are told together. */
type PortsDifference = Pick<NetworkChange, 'portServiceIds' | 'ports'>;

function diffPorts(before: readonly PublishedPort[], after: readonly PublishedPort[]): PortsDifference {
  if (before === after) return { portServiceIds: [], ports: [] };
  const old = Map.groupBy(before, ({ serviceId }) => serviceId);
  const present = Map.groupBy(after, ({ serviceId }) => serviceId);
  const ids = new Set([...old.keys(), ...present.keys()]);
  const portServiceIds = [...ids].filter((id) => !deepEqual(old.get(id), present.get(id)));
  return { portServiceIds, ports: portServiceIds.flatMap((id) => present.get(id) ?? []) };
}

function patchPorts(ports: readonly PublishedPort[], change: PortsDifference): readonly PublishedPort[] {
  if (change.portServiceIds.length === 0) return ports;
  const replaced = new Set(change.portServiceIds);
  return [...ports.filter(({ serviceId }) => !replaced.has(serviceId)), ...change.ports].sort(comparePorts);
}

/** Remembers what came of two objects for as long as both are in use. */
class PairMemo<T extends object, R> {
  private readonly results = new WeakMap<T, WeakMap<T, { readonly result: R }>>();

  of(before: T, after: T, compute: (before: T, after: T) => R): R {
    let ofAfter = this.results.get(after);
    if (ofAfter === undefined) {
      ofAfter = new WeakMap();
      this.results.set(after, ofAfter);
    }
    const known = ofAfter.get(before);
    if (known !== undefined) return known.result;
    const result = compute(before, after);
    ofAfter.set(before, { result });
    return result;
  }
}
