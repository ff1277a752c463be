import { compareText } from '@skep/base';
import type { NetworkPeer, NetworkState, NodeNetwork, PublishedPort, Routing } from '@skep/contracts';
import { deepEqual } from '@skep/objects';
import { present } from './network-builders.ts';
import type { NetworkModel } from './network-model.ts';
import { withoutKey } from './ordered-lists.ts';
import { isSameRouting, type RoutingCredentials } from './routing-change.ts';

/** Everything a node's kernel must know, but for the version, which the session counts. */
export type UnversionedNetworkState = Omit<NetworkState, 'version'>;

/** The members of a node's network state. All lists except `networks` are shared with the model. */
export interface NetworkSelection {
  readonly nodeId: string;
  readonly vxlanPort: number;
  readonly encryptionStage?: number;
  readonly meshIndex: number;
  /** The node itself included. */
  readonly peers: readonly NetworkPeer[];
  /** Ordered by id. */
  readonly networks: readonly NodeNetwork[];
  readonly ports: readonly PublishedPort[];
  readonly routing?: Routing;
  /** Only for proxy nodes. They are sent beside the state, which nodes save to disk. */
  readonly credentials?: RoutingCredentials;
}

/**
 * The part of the model that affects one node: the networks it has a task in, with all their endpoints and services,
 * every published port and every other node. It also gets `standby`, unless it has that network in full. Linear in the
 * node's number of networks.
 */
export function selectForNode(model: NetworkModel, nodeId: string, standby?: NodeNetwork): NetworkSelection {
  const joined = model.networksOfNode.get(nodeId) ?? new Set<string>();
  const networks = [...joined].flatMap((networkId) => model.networks.get(networkId) ?? []);
  if (standby !== undefined && !joined.has(standby.networkId)) networks.push(standby);
  return {
    nodeId,
    vxlanPort: model.vxlanPort,
    ...present('encryptionStage', model.encryptionStage),
    meshIndex: model.meshIndexes.get(nodeId) ?? 0,
    peers: model.peers,
    networks: networks.sort((a, b) => compareText(a.networkId, b.networkId)),
    ports: model.portsOfNode.get(nodeId) ?? model.ports,
  };
}

/** The state as the node is told it. Lists are shared with the model and must not be changed. */
export function toNetworkState({ nodeId, credentials: _keys, ...parts }: NetworkSelection): UnversionedNetworkState {
  return { ...parts, peers: withoutKey(parts.peers, nodeId, (peer) => peer.nodeId) };
}

/**
 * Whether the node needs no update. Compares by identity, which the model preserves for unchanged members, so the cost
 * is linear in the node's number of networks.
 */
export function isSameSelection(a: NetworkSelection, b: NetworkSelection): boolean {
  return (
    a.vxlanPort === b.vxlanPort &&
    a.encryptionStage === b.encryptionStage &&
    a.meshIndex === b.meshIndex &&
    isSameRouting(a.routing, b.routing) &&
    a.credentials === b.credentials &&
    a.networks.length === b.networks.length &&
    a.networks.every((network, index) => network === b.networks[index]) &&
    (a.ports === b.ports || deepEqual(a.ports, b.ports)) &&
    (a.peers === b.peers || deepEqual(toNetworkState(a).peers, toNetworkState(b).peers))
  );
}
