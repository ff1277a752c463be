import { mustExist } from '@skep/base';
import type { NetworkPeer, NetworkState, NodeNetwork } from '@skep/contracts';
import {
  formatIpv4,
  formatIpv6Range,
  mustParseSubnet,
  parseIpv4,
  parseIpv6Range,
  type ReservedRanges,
} from '@skep/objects';
import type { EngineNetwork } from '@skep/ports';
import {
  bridgeName,
  endpointMac,
  engineNetworkOf,
  KEY_SLOTS,
  MESH_DEVICE,
  MESH_IPV6_PREFIX_LENGTH,
  MESH_PREFIX_LENGTH,
  MESH_VNI,
  meshAddress,
  meshIpv6Address,
  meshMac,
  NETWORK_LABEL,
  tunnelName,
  VXLAN_OVERHEAD_BYTES,
  WIREGUARD_OVERHEAD_BYTES,
  wireguardDevice,
  wireguardPort,
} from '../model/data-plane-names.ts';
import { hasReached } from '../model/encryption-stage.ts';
import type { RemoteEndpoint } from './forwarding-plan.ts';
import { type Gateway, gatewaysFor, needsIpv6Mesh } from '../model/gateways.ts';
import type { DesiredBridge, DesiredLinks, DesiredTunnel, DeviceAddress } from './link-plan.ts';

/** The minimum MTU that IPv6 requires (RFC 8200, section 5). */
const IPV6_MTU_MIN_BYTES = 1_280;

/** The properties of this node that a plan depends on. */
export interface HostFacts {
  /** The IPv4 address, on one of the node's interfaces, from which its tunnels send. */
  readonly nodeAddress: string;
  /** The address by which other nodes know it, if a NAT translates `nodeAddress`. */
  readonly translatedAddress?: string | undefined;
  /** The IPv6 address of the same device, as announced to peers. Undefined if it has none. */
  readonly nodeIpv6Address?: string | undefined;
  readonly underlayMtuBytes: number;
  readonly ranges: ReservedRanges;
  /** This node's ID. It may be omitted if there are no attachable or encrypted networks. */
  readonly nodeId?: string;
  /** The kernel module br_netfilter is not loaded: no bridged frame passes iptables. */
  readonly lacksBridgeNetfilter?: boolean;
}

/** The devices, engine networks and forwarding entries that a state asks for. */
export interface HostPlan {
  readonly links: DesiredLinks;
  readonly gateways: readonly Gateway[];
  readonly engineNetworks: readonly EngineNetwork[];
  readonly remoteEndpoints: readonly RemoteEndpoint[];
  /** Mesh indexes of the peers; empty while this node has none itself. */
  readonly meshPeers: readonly number[];
  readonly hasMesh: boolean;
  readonly hasIpv6Mesh: boolean;
  /** Absent while the cluster's proxy is disabled. */
  readonly routing?: { readonly runsProxy: boolean };
  /** Absent while nothing is encrypted. */
  readonly wireguard?: { readonly devices: readonly string[]; readonly ports: readonly number[] };
}

/** The address that replicas see for clients on this node. Undefined if they could not reply to it. */
export function clientAddressOf({ nodeAddress, translatedAddress = nodeAddress }: HostFacts): string | undefined {
  return translatedAddress.startsWith('127.') ? undefined : translatedAddress;
}

/** Peers that can be reached: with an index and an IPv4 address. */
export function reachablePeers(state: NetworkState): NetworkPeer[] {
  return state.peers.filter((peer) => peer.meshIndex > 0 && parseIpv4(peer.address) !== undefined);
}

/**
 * Plans the host's devices. Without a state it plans only the gateway, so that running containers keep their egress.
 * Without `destinations` (node ID -> WireGuard address) it omits encrypted networks. If the whole cluster is encrypted,
 * it keeps the other devices but gives them no way to any node.
 */
export function planHost(
  state: NetworkState | undefined,
  facts: HostFacts,
  destinations?: ReadonlyMap<string, string>,
): HostPlan {
  const isPossible = (network: NodeNetwork): boolean => network.encrypted !== true || destinations !== undefined;
  const isAllEncrypted = hasReached(state, 'sending');
  const networks = (state?.networks ?? [])
    .filter(isPossible)
    .map((network) => (isAllEncrypted ? { ...network, encrypted: true } : network));
  const peers = state === undefined ? [] : reachablePeers(state);
  const hasMesh = state !== undefined && state.meshIndex > 0;
  const hasIpv6Mesh = state !== undefined && needsIpv6Mesh(state);
  const gateways = gatewaysFor(state, facts.ranges);
  const port = state?.vxlanPort ?? 0;
  const sizes = new Map(networks.map((network) => [network, mtuOf(network, peers, facts)]));
  const sizeOf = (network: NodeNetwork): number => mustExist(sizes.get(network), 'the size of packets');
  const tunnels = networks.map((network) => overlayTunnel(network, port, sizeOf(network), facts));
  const underlay = new Map(peers.map((peer) => [peer.nodeId, peer.address]));
  const tunnelled = destinations ?? new Map<string, string>();
  const nodesOf = ({ encrypted }: NodeNetwork): ReadonlyMap<string, string> =>
    encrypted === true ? tunnelled : underlay;
  const hasTunnels = hasReached(state, 'tunnels') || networks.some(({ encrypted }) => encrypted === true);
  const meshNodes = isAllEncrypted ? tunnelled : underlay;
  return {
    links: {
      bridges: [
        ...gateways.map((one) => gatewayBridge(one, facts)),
        ...networks.map((network) => overlayBridge(network, sizeOf(network))),
      ],
      tunnels: hasMesh ? [...tunnels, meshTunnel(state, facts)] : tunnels,
    },
    gateways,
    engineNetworks: [
      ...gateways.map((one) => gatewayNetwork(one, facts)),
      ...networks.map((network) => overlayNetwork(network, sizeOf(network), facts)),
    ],
    remoteEndpoints: [
      ...networks.flatMap((network) => [
        ...remoteTasks(network, nodesOf(network)),
        ...remoteBlocks(network, nodesOf(network)),
        ...remoteContainers(network, nodesOf(network)),
      ]),
      ...(hasMesh
        ? peers.flatMap((peer) => remoteNode(peer, meshAddress(peer.meshIndex, facts.ranges), meshNodes))
        : []),
      ...(hasIpv6Mesh ? peers.flatMap((peer) => remoteNode(peer, meshIpv6Address(peer.meshIndex), meshNodes)) : []),
    ],
    meshPeers: hasMesh ? peers.map((peer) => peer.meshIndex) : [],
    hasMesh,
    hasIpv6Mesh,
    ...(hasTunnels ? wireguardOf(port, facts) : {}),
    ...(state?.routing && { routing: { runsProxy: state.routing.proxy !== undefined } }),
  };
}

/** The plan without the devices of these networks, their engine networks and their forwarding entries. */
export function withoutNetworks(plan: HostPlan, networkIds: ReadonlySet<string>): HostPlan {
  const devices = new Set([...networkIds].flatMap((id) => [bridgeName(id), tunnelName(id)]));
  return {
    ...plan,
    links: {
      bridges: plan.links.bridges.filter(({ name }) => !devices.has(name)),
      tunnels: plan.links.tunnels.filter(({ name }) => !devices.has(name)),
    },
    engineNetworks: plan.engineNetworks.filter(({ bridge }) => !devices.has(bridge)),
    remoteEndpoints: plan.remoteEndpoints.filter(({ device }) => !devices.has(device)),
  };
}

function wireguardOf(vxlanPort: number, { nodeId = '' }: HostFacts): Pick<HostPlan, 'wireguard'> {
  const devices = KEY_SLOTS.map((slot) => wireguardDevice(nodeId, slot));
  return { wireguard: { devices, ports: KEY_SLOTS.map((slot) => wireguardPort(vxlanPort, slot)) } };
}

function gatewayBridge(gateway: Gateway, facts: HostFacts): DesiredBridge {
  return {
    name: gateway.bridge,
    mac: endpointMac(gateway.address),
    mtuBytes: facts.underlayMtuBytes,
    address: gateway.address,
    prefixLength: mustParseSubnet(gateway.subnet).prefixLength,
    ...ipv6Of(gateway.ipv6),
    // Replies from a replica on the same node must pass through NAT, so that a client container can keep its address.
    callsIptables: facts.lacksBridgeNetfilter !== true,
  };
}

/** The MTU of the mesh. A node silently drops packets above its own MTU, so all nodes use the smallest. */
export function meshMtuOf(state: NetworkState | undefined, facts: HostFacts): number {
  if (state === undefined) return facts.underlayMtuBytes - VXLAN_OVERHEAD_BYTES;
  const overhead = VXLAN_OVERHEAD_BYTES + (hasReached(state, 'sending') ? WIREGUARD_OVERHEAD_BYTES : 0);
  return largestPacket(reachablePeers(state), facts, { overhead, hasIpv6: needsIpv6Mesh(state) });
}

/** A network's MTU: the user's setting, capped at what the tunnels to the network's nodes can carry. */
function mtuOf(network: NodeNetwork, peers: readonly NetworkPeer[], facts: HostFacts): number {
  const { underlayMtuBytes: own } = facts;
  const smaller = peers.filter(({ underlayMtuBytes = own }) => underlayMtuBytes < own);
  const nodeIds = new Set(
    smaller.length === 0 ? [] : [...network.endpoints, ...network.addressBlocks].map(({ nodeId }) => nodeId),
  );
  const concerned = smaller.filter(({ nodeId }) => nodeIds.has(nodeId));
  const overhead = VXLAN_OVERHEAD_BYTES + (network.encrypted === true ? WIREGUARD_OVERHEAD_BYTES : 0);
  const mtuBytes = largestPacket(concerned, facts, { overhead, hasIpv6: network.ipv6 !== undefined });
  return network.mtuBytes === 0 ? mtuBytes : Math.min(network.mtuBytes, mtuBytes);
}

/**
 * The largest packet that fits into the tunnels to these peers. A peer that reports no MTU is assumed to match this
 * node. No peer can lower the result so far that this node's devices would lose IPv6.
 */
function largestPacket(
  peers: readonly NetworkPeer[],
  { underlayMtuBytes: own }: HostFacts,
  { overhead, hasIpv6 }: { readonly overhead: number; readonly hasIpv6: boolean },
): number {
  const smallest = peers.reduce((least, { underlayMtuBytes = own }) => Math.min(least, underlayMtuBytes), own);
  const bound = hasIpv6 ? IPV6_MTU_MIN_BYTES + overhead : IPV6_MTU_MIN_BYTES;
  const fitting = Math.min(own, Math.max(smallest, bound)) - overhead;
  // On a small link, such as a VPN's, the tunnel's packets are fragmented instead.
  return hasIpv6 ? Math.max(fitting, IPV6_MTU_MIN_BYTES) : fitting;
}

function ipv6Of(ipv6: { readonly subnet: string; readonly gateway: string } | undefined): { ipv6?: DeviceAddress } {
  if (ipv6 === undefined) return {};
  return { ipv6: { address: ipv6.gateway, prefixLength: Number(ipv6.subnet.split('/')[1]) } };
}

function overlayBridge(network: NodeNetwork, mtuBytes: number): DesiredBridge {
  const { gateway } = network;
  return {
    name: bridgeName(network.networkId),
    // The gateway has the same IP address on every node, so it can have the same MAC address too.
    mac: endpointMac(gateway),
    mtuBytes,
    address: gateway,
    prefixLength: mustParseSubnet(network.subnet).prefixLength,
    ...ipv6Of(network.ipv6),
    callsIptables: false,
  };
}

function overlayTunnel(network: NodeNetwork, port: number, mtuBytes: number, facts: HostFacts): DesiredTunnel {
  return {
    name: tunnelName(network.networkId),
    vni: network.vni,
    // An encrypted network takes the source address from the route, because it changes with the key.
    local: network.encrypted === true ? '' : facts.nodeAddress,
    port,
    mtuBytes,
    use: { kind: 'bridged', bridge: bridgeName(network.networkId), hasIpv6: network.ipv6 !== undefined },
  };
}

function meshTunnel(state: NetworkState, facts: HostFacts): DesiredTunnel {
  const { meshIndex } = state;
  const ipv6 = { address: meshIpv6Address(meshIndex), prefixLength: MESH_IPV6_PREFIX_LENGTH };
  return {
    name: MESH_DEVICE,
    vni: MESH_VNI,
    local: hasReached(state, 'sending') ? '' : facts.nodeAddress,
    port: state.vxlanPort,
    mtuBytes: meshMtuOf(state, facts),
    use: {
      kind: 'routed',
      mac: meshMac(meshIndex),
      address: meshAddress(meshIndex, facts.ranges),
      prefixLength: MESH_PREFIX_LENGTH,
      ...(needsIpv6Mesh(state) ? { ipv6 } : {}),
    },
  };
}

function gatewayNetwork(gateway: Gateway, facts: HostFacts): EngineNetwork {
  return {
    name: gateway.network,
    bridge: gateway.bridge,
    subnet: gateway.subnet,
    gateway: gateway.address,
    ...(gateway.ipv6 === undefined ? {} : { ipv6: gateway.ipv6 }),
    internal: false,
    // Published ports are translated by our rules, of which the engine knows nothing. GatewayIsolation filters.
    isUnfiltered: true,
    mtuBytes: facts.underlayMtuBytes,
    labels: { [NETWORK_LABEL]: gateway.label },
    options: {},
  };
}

/** Always internal for the engine, whatever the user's setting, because egress uses the gateway bridge. */
function overlayNetwork(network: NodeNetwork, mtuBytes: number, facts: HostFacts): EngineNetwork {
  const block = network.addressBlocks.find(({ nodeId }) => nodeId === facts.nodeId);
  // Without its own address block this node must allocate nothing, so the range holds only the gateway's address.
  const ipRange = network.attachable ? (block?.subnet ?? `${network.gateway}/32`) : undefined;
  return {
    name: engineNetworkOf(network),
    ...(ipRange === undefined ? {} : { ipRange }),
    bridge: bridgeName(network.networkId),
    subnet: network.subnet,
    gateway: network.gateway,
    ...(network.ipv6 === undefined ? {} : { ipv6: { ...network.ipv6, ...ipv6RangeBeside(network, ipRange) } }),
    internal: true,
    mtuBytes,
    labels: { [NETWORK_LABEL]: network.networkId },
    options: {},
  };
}

/** The IPv6 range at the same offset as an IPv4 range, so that the engine's IPv6 choices cannot collide either. */
function ipv6RangeBeside(network: NodeNetwork, ipRange: string | undefined): { ipRange?: string } {
  const range = parseIpv6Range(network.ipv6?.subnet ?? '');
  if (ipRange === undefined || range === undefined) return {};
  const { base, prefixLength } = mustParseSubnet(ipRange);
  const offset = BigInt(base - mustParseSubnet(network.subnet).base);
  // The same number of addresses, with a prefix of a 128-bit instead of a 32-bit address.
  return { ipRange: formatIpv6Range({ base: range.base + offset, prefixLength: prefixLength + 96 }) };
}

function remoteTasks(network: NodeNetwork, nodes: ReadonlyMap<string, string>): RemoteEndpoint[] {
  return network.endpoints.flatMap((endpoint): RemoteEndpoint[] => {
    const node = nodes.get(endpoint.nodeId);
    if (node === undefined) return [];
    const { address, ipv6Address } = endpoint;
    const device = tunnelName(network.networkId);
    // The MAC address is derived from the IPv4 address for both families.
    const remote = { device, mac: endpointMac(address), node, isBridged: true };
    const hasIpv6 = network.ipv6 !== undefined && ipv6Address !== undefined;
    return hasIpv6
      ? [
          { ...remote, address },
          { ...remote, address: ipv6Address },
        ]
      : [{ ...remote, address }];
  });
}

/**
 * Maps every address of a node's block to that node, whether or not it is in use, because the engine there allocates
 * from it without notice.
 */
function remoteBlocks(network: NodeNetwork, nodes: ReadonlyMap<string, string>): RemoteEndpoint[] {
  return network.addressBlocks.flatMap((block): RemoteEndpoint[] => {
    const node = nodes.get(block.nodeId);
    if (node === undefined) return [];
    const { base, prefixLength } = mustParseSubnet(block.subnet);
    const device = tunnelName(network.networkId);
    return Array.from({ length: 2 ** (32 - prefixLength) }, (_, offset) => {
      const address = formatIpv4(base + offset);
      return { device, address, mac: endpointMac(address), node, isBridged: true };
    });
  });
}

/** The IPv6 addresses of remote attached containers. Their engine chose them independently of the IPv4 addresses. */
function remoteContainers(network: NodeNetwork, nodes: ReadonlyMap<string, string>): RemoteEndpoint[] {
  return network.containers.flatMap(({ nodeId, address: ipv4Address, ipv6Address: address }): RemoteEndpoint[] => {
    const node = nodes.get(nodeId);
    if (network.ipv6 === undefined || address === undefined || node === undefined) return [];
    return [{ device: tunnelName(network.networkId), address, mac: endpointMac(ipv4Address), node, isBridged: true }];
  });
}

function remoteNode(peer: NetworkPeer, address: string, nodes: ReadonlyMap<string, string>): RemoteEndpoint[] {
  const node = nodes.get(peer.nodeId);
  if (node === undefined) return [];
  return [{ device: MESH_DEVICE, address, mac: meshMac(peer.meshIndex), node, isBridged: false }];
}
