import type { HeldNetworkState, NetworkPeer, NetworkState, NodeNetwork, Routing } from '@skep/contracts';
import { present } from './network-builders.ts';
import type { UnversionedNetworkChange } from './network-change.ts';
import type { NetworkSelection } from './network-state.ts';
import { diffRouting } from './routing-change.ts';

const DIGEST_BYTES = 16;

/** The digest of a message, as the contract defines it for HeldNetworkState. */
export type DigestOf = (message: DigestedMessage, value: object) => Uint8Array;

type DigestedMessage =
  | 'NetworkPeer'
  | 'NodeNetwork'
  | 'PublishedPort'
  | 'RoutedPort'
  | 'ProxyOptions'
  | 'ServiceRoutes'
  | 'ServiceBackends';

/**
 * Network states by digest: what a worker says it holds of them, and what it lacks. After a change of leader all nodes
 * come at once, and hardly any lacks anything; in full their states are up to a megabyte each.
 */
export class NetworkDigests {
  private readonly digestOf: DigestOf;
  private readonly known = new WeakMap<object, Uint8Array>();
  private readonly peers = new WeakMap<readonly NetworkPeer[], DigestedPeers>();

  constructor(digestOf: DigestOf) {
    this.digestOf = digestOf;
  }

  /** What a worker registers with that was told this state. */
  describe({
    peers,
    networks,
    ports,
    routing,
  }: Pick<NetworkState, 'peers' | 'networks' | 'ports' | 'routing'>): HeldNetworkState {
    return {
      peersDigest: combine(peers.map((peer) => this.digestOf('NetworkPeer', peer))),
      networks: networks.map((network) => ({ networkId: network.networkId, digest: this.ofNetwork(network) })),
      portsDigest: combine(ports.map((port) => this.digestOf('PublishedPort', port))),
      ...(routing && { routingDigest: this.ofRouting(routing) }),
    };
  }

  /**
   * What turns the held state into that of the parts. Undefined when it has to be told in full: of peers, ports and
   * routes a digest does not say which ones are gone.
   */
  changeFrom(held: HeldNetworkState, parts: NetworkSelection): UnversionedNetworkChange | undefined {
    const { nodeId, vxlanPort, meshIndex, networks, ports, routing } = parts;
    if (routing && !(held.routingDigest && isSame(held.routingDigest, this.ofRouting(routing)))) return undefined;
    if (!isSame(held.peersDigest, this.ofPeersBut(nodeId, parts.peers))) return undefined;
    if (!isSame(held.portsDigest, this.ofPorts(ports))) return undefined;
    const old = new Map(held.networks.map(({ networkId, digest }) => [networkId, digest]));
    const lacking = networks.filter((network) => {
      const digest = old.get(network.networkId);
      old.delete(network.networkId);
      return digest === undefined || !isSame(digest, this.ofNetwork(network));
    });
    return {
      vxlanPort,
      ...present('encryptionStage', parts.encryptionStage),
      meshIndex,
      updatedPeers: [],
      removedPeerIds: [],
      networks: lacking,
      changedNetworks: [],
      removedNetworkIds: [...old.keys()],
      portServiceIds: [],
      ports: [],
      ...(routing && { routing: diffRouting(routing, routing) }),
    };
  }

  private ofNetwork(network: NodeNetwork): Uint8Array {
    return this.once(network, () => this.digestOf('NodeNetwork', network));
  }

  private ofPorts(ports: NetworkSelection['ports']): Uint8Array {
    return this.once(ports, () => combine(ports.map((port) => this.digestOf('PublishedPort', port))));
  }

  private ofRouting({ ports, proxy, routes, backends }: Routing): Uint8Array {
    const ofList = (message: DigestedMessage, list: readonly object[]): Uint8Array =>
      this.once(list, () => combine(list.map((item) => this.once(item, () => this.digestOf(message, item)))));
    return combine([
      ofList('RoutedPort', ports),
      ofList('ProxyOptions', proxy === undefined ? [] : [proxy]),
      ofList('ServiceRoutes', routes),
      ofList('ServiceBackends', backends),
    ]);
  }

  /** The model's list has every node; each is told of the others. */
  private ofPeersBut(nodeId: string, peers: readonly NetworkPeer[]): Uint8Array {
    let digested = this.peers.get(peers);
    if (digested === undefined) {
      const byNode = new Map(peers.map((peer) => [peer.nodeId, this.digestOf('NetworkPeer', peer)]));
      digested = { byNode, all: combine([...byNode.values()]) };
      this.peers.set(peers, digested);
    }
    const own = digested.byNode.get(nodeId);
    return own === undefined ? digested.all : combine([digested.all, own]);
  }

  private once(value: object, compute: () => Uint8Array): Uint8Array {
    const digest = this.known.get(value) ?? compute();
    this.known.set(value, digest);
    return digest;
  }
}

interface DigestedPeers {
  readonly byNode: ReadonlyMap<string, Uint8Array>;
  readonly all: Uint8Array;
}

/** Exclusive or: what is in it twice has gone again. */
function combine(digests: readonly Uint8Array[]): Uint8Array {
  const combined = new Uint8Array(DIGEST_BYTES);
  for (const digest of digests) {
    for (let at = 0; at < DIGEST_BYTES; at += 1) combined[at] = (combined[at] ?? 0) ^ (digest[at] ?? 0);
  }
  return combined;
}

function isSame(a: Uint8Array, b: Uint8Array): boolean {
  return a.length === b.length && a.every((byte, at) => byte === b[at]);
}
