import { assert } from '@skep/base';
import type { NodeNetwork } from '@skep/contracts';
import { formatIpv4, mustParseSubnet, parseIpv4, type ReservedRanges } from '@skep/objects';

// The names and numbers of what the data plane creates on a node. Every name has a Skep prefix, so that after a restart
// the agent recognises its own objects and removes nothing else.

/** The bridge behind the default route of tasks without IPv6, and the engine's network on it. */
export const GATEWAY_BRIDGE = 'skep-gw0';
export const GATEWAY_NETWORK = 'skep_gw';

/** The same for tasks that are on a network with IPv6. */
export const DUAL_GATEWAY_BRIDGE = 'skep-gw6';
export const DUAL_GATEWAY_NETWORK = 'skep_gw6';

/** A node has two key slots, so that it can rotate from one key to the next. */
export const KEY_SLOTS = [0, 1] as const;
export type KeySlot = (typeof KEY_SLOTS)[number];

/** The VXLAN device over which nodes pass each other connections to published ports. */
export const MESH_DEVICE = 'skep-ing0';
export const MESH_VNI = 4096;
export const MESH_PREFIX_LENGTH = 16;
/** The last mesh index, which no node gets. Its address stands for the node that receives the packet. */
export const STAND_IN_MESH_INDEX = 65_534;
/** No node gets this index either. Its address is the source of every proxy's connections through the mesh. */
export const PROXY_MESH_INDEX = 65_533;
/** A proxy reaches the node with a mesh index at the address with that offset in this range. */
export const PROXY_DIAL_SUBNET = '127.198.0.0/16';

/**
 * The unique local prefix (RFC 4193) for IPv6 between nodes. It was generated once and is the same in every cluster,
 * since it is never visible outside.
 */
const IPV6_PREFIX = 'fd7c:51a4:c09e';
export const MESH_IPV6_PREFIX_LENGTH = 64;
export const MESH_IPV6_SUBNET = `${IPV6_PREFIX}:c6::/${MESH_IPV6_PREFIX_LENGTH}`;
export const DUAL_GATEWAY_IPV6_SUBNET = `${IPV6_PREFIX}:c7::/64`;
export const DUAL_GATEWAY_IPV6_ADDRESS = `${IPV6_PREFIX}:c7::1`;

/** The veth pair that connects a node's own `[::1]` to published ports, and the addresses used on it. */
export const DETOUR_DEVICES = { out: 'skep-lo0', back: 'skep-lo1' } as const;
export const DETOUR_CLIENT_ADDRESS = `${IPV6_PREFIX}:c8::1`;
export const DETOUR_PORT_ADDRESS = `${IPV6_PREFIX}:c8::2`;

export const BRIDGE_PREFIX = 'skb-';
export const TUNNEL_PREFIX = 'skv-';

/** A WireGuard device's name is this prefix, the key slot, and as much of the node's ID as fits. */
export const WIREGUARD_PREFIX = 'skw';

/** VXLAN over IPv4: outer IP 20, UDP 8, VXLAN 8 and the inner Ethernet header 14. */
export const VXLAN_OVERHEAD_BYTES = 50;

/** WireGuard over IPv4: outer IP 20, UDP 8, type, receiver and counter 16, and the authentication tag 16. */
export const WIREGUARD_OVERHEAD_BYTES = 60;

/** The first two bytes of MAC addresses derived from IPv4 addresses: for ordinary and for confined containers. */
const ENDPOINT_MAC_PREFIX = 0x0242;
export const CONFINED_MAC_PREFIX = 0x0243;

/** Label of the engine's networks that the agent makes; its value is the cluster's network id. */
export const NETWORK_LABEL = 'com.skep.network.id';

/** Tables of the packet filter: on the host, and in each container. */
export const MESH_TABLE = 'skep_mesh';
export const IPV6_GATEWAY_TABLE = 'skep_gateway';
export const GUARD_TABLE = 'skep_guard';
export const ROUTES_TABLE = 'skep_routes';
export const LOOPBACK_TABLE = 'skep_loopback';
export const ENCRYPTION_TABLE = 'skep_encryption';
export const ISOLATION_TABLE = 'skep_isolation';
export const MAC_TABLE = 'skep_macs';
export const VIRTUAL_ADDRESS_TABLE = 'skep';
/** Exists both on the host and in containers. */
export const ATTEMPT_TABLE = 'skep_attempts';

/** Start of the comments of our rules in DOCKER-USER. */
export const CHAIN_RULE_PREFIX = 'skep-';

/** The top byte says "a reply that belongs to a peer", the low 16 bits are the peer's mesh index. */
export const MARK_BASE = 0x0d000000;
export const MARK_FAMILY_MASK = 0xff000000;
export const MARK_PEER_MASK = 0xff00ffff;

/**
 * The priorities of the policy rules. `skip` jumps unmarked traffic over the peers' rules to `end` and no further, so
 * that other software's rules still apply. All peers share one priority, as there are more peers than priorities.
 */
export const RULE_PREFERENCE = { skip: 96, peer: 97, end: 98 } as const;

/** Added to a peer's mesh index: the number of the routing table for its replies. Stays clear of 253 to 255. */
export const ROUTE_TABLE_BASE = 0x5ce90000;

/** Linux cuts interface names at 15 bytes. */
const INTERFACE_NAME_BYTES_MAX = 15;

/** The bridge of an overlay network on this node. 11 base-36 characters of a random ID do not collide in practice. */
export function bridgeName(networkId: string): string {
  return `${BRIDGE_PREFIX}${networkId}`.slice(0, INTERFACE_NAME_BYTES_MAX);
}

/** The VXLAN device of an overlay network on this node. */
export function tunnelName(networkId: string): string {
  return `${TUNNEL_PREFIX}${networkId}`.slice(0, INTERFACE_NAME_BYTES_MAX);
}

/**
 * The WireGuard device of a key slot. The node's id is in it because userspace WireGuard has a socket of this name that
 * all network namespaces of a machine share.
 */
export function wireguardDevice(nodeId: string, slot: KeySlot): string {
  return `${WIREGUARD_PREFIX}${slot}-${nodeId}`.slice(0, INTERFACE_NAME_BYTES_MAX);
}

/** A node's address inside the tunnels. Each key has its own, because WireGuard maps an address to only one key. */
export function tunnelAddress(meshIndex: number, slot: KeySlot, ranges: ReservedRanges): string {
  assertMeshIndex(meshIndex);
  return formatIpv4(ranges.tunnelsBase + slot * 2 ** 16 + meshIndex);
}

/** The UDP port of a key slot: one of the two after the VXLAN port. */
export function wireguardPort(vxlanPort: number, slot: KeySlot): number {
  return vxlanPort + 1 + slot;
}

/** The UDP port, inside the tunnels, of the periodic probes: that of the discard service. Nothing listens on it. */
export const PATH_PROBE_PORT = 9;

/** The TCP port, inside the mesh, on which a node awaits the other node of a volume's copy. */
export const HELPER_LINK_PORT = 7788;

/** The content of a probe's datagram. It has four bytes, so that a rule can match it as one word. */
export const PROBE_PAYLOAD = 'skep';

/** The engine's network for an overlay network. */
export function engineNetworkName(networkId: string): string {
  return `skep-${networkId.slice(0, 12)}`;
}

/** The name that users know the network by. */
export function nameOfNetwork({ name, dottedName }: Pick<NodeNetwork, 'name' | 'dottedName'>): string {
  return dottedName ?? name;
}

/** The engine's network for a cluster network. An attachable one usually keeps its own name, for `docker run`. */
export function engineNetworkOf(
  network: Pick<NodeNetwork, 'networkId' | 'name' | 'dottedName' | 'attachable' | 'privateEngineName'>,
): string {
  return network.attachable && network.privateEngineName !== true
    ? nameOfNetwork(network)
    : engineNetworkName(network.networkId);
}

/** The MAC address under which other nodes know an endpoint: derived, so it is known before the container exists. */
export function endpointMac(address: string): string {
  return macOfAddress(ENDPOINT_MAC_PREFIX, address);
}

/**
 * The MAC address on the gateway bridge of a task with only internal networks, derived from its address in one of them.
 * nftables recognises such a task by it from the first packet.
 *
 * Other containers get their MAC address from the engine. Before version 28 it is derived from the IP address, so the
 * node's neighbour entries stay valid. From 28 on it starts with 02:44, and the engine announces it.
 */
export function confinedMac(address: string): string {
  return macOfAddress(CONFINED_MAC_PREFIX, address);
}

/** Whether the packet filter takes this MAC address for that of a confined task. */
export function isConfinedMac(mac: string): boolean {
  return Number.parseInt(mac.replaceAll(':', '').slice(0, 4), 16) === CONFINED_MAC_PREFIX;
}

export function meshAddress(meshIndex: number, ranges: ReservedRanges): string {
  assertMeshIndex(meshIndex);
  return formatIpv4(ranges.meshBase + meshIndex);
}

export function proxyDialAddress(meshIndex: number): string {
  assertMeshIndex(meshIndex);
  return formatIpv4(mustParseSubnet(PROXY_DIAL_SUBNET).base + meshIndex);
}

export function meshIpv6Address(meshIndex: number): string {
  assertMeshIndex(meshIndex);
  return `${IPV6_PREFIX}:c6::${meshIndex.toString(16)}`;
}

export function meshMac(meshIndex: number): string {
  assertMeshIndex(meshIndex);
  return macOf(0x024d, meshIndex);
}

export function peerMark(meshIndex: number): number {
  assertMeshIndex(meshIndex);
  return MARK_BASE + meshIndex;
}

/** The conntrack zone for a peer's traffic. One client may connect through two peers from the same port at once. */
export function peerZone(meshIndex: number): number {
  assertMeshIndex(meshIndex);
  return meshIndex;
}

export function peerRouteTable(meshIndex: number): number {
  assertMeshIndex(meshIndex);
  return ROUTE_TABLE_BASE + meshIndex;
}

/** Formats a number as nft and iproute2 expect it. */
export function hex(value: number): string {
  return `0x${value.toString(16)}`;
}

function assertMeshIndex(meshIndex: number): void {
  const isOk = Number.isInteger(meshIndex) && meshIndex >= 1 && meshIndex <= STAND_IN_MESH_INDEX;
  assert(isOk, `a mesh index must be from 1 to ${STAND_IN_MESH_INDEX}, not ${meshIndex}`);
}

function macOfAddress(prefix: number, address: string): string {
  const value = parseIpv4(address);
  assert(value !== undefined, `"${address}" must be an IPv4 address`);
  return macOf(prefix, value);
}

function macOf(prefix: number, value: number): string {
  const digits = (prefix * 2 ** 32 + value).toString(16).padStart(12, '0');
  return digits.match(/../g)?.join(':') ?? '';
}

/** The address of the engine's embedded DNS server on user-defined networks. */
export const ENGINE_NAMESERVER = '127.0.0.11';
