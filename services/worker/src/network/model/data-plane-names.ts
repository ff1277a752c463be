import { assert } from '@skep/base';
import type { NodeNetwork } from '@skep/contracts';
import { formatIpv4, parseIpv4, type ReservedRanges } from '@skep/objects';

// What the data plane calls the things it makes on a node. All of it starts with a prefix of ours, so that the agent
// can tell its own from other people's after a restart, and removes nothing else.

/** The bridge behind the default route of tasks without IPv6, and the engine's network on it. */
export const GATEWAY_BRIDGE = 'skep-gw0';
export const GATEWAY_NETWORK = 'skep_gw';

/** The same for tasks that are on a network with IPv6. */
export const DUAL_GATEWAY_BRIDGE = 'skep-gw6';
export const DUAL_GATEWAY_NETWORK = 'skep_gw6';

/** A node has two places for keys, so that it can change from one to the other. */
export const KEY_SLOTS = [0, 1] as const;
export type KeySlot = (typeof KEY_SLOTS)[number];

/** The VXLAN device over which nodes pass each other connections to published ports. */
export const MESH_DEVICE = 'skep-ing0';
export const MESH_VNI = 4096;
export const MESH_PREFIX_LENGTH = 16;
/** The last place in the mesh, which no node is given: its address means "the node that receives this". */
export const STAND_IN_MESH_INDEX = 65_534;

/**
 * What nodes have by IPv6 among themselves: a unique local prefix (RFC 4193), drawn once and the same everywhere since
 * nothing of it is seen outside.
 */
const IPV6_PREFIX = 'fd7c:51a4:c09e';
export const MESH_IPV6_PREFIX_LENGTH = 64;
export const MESH_IPV6_SUBNET = `${IPV6_PREFIX}:c6::/${MESH_IPV6_PREFIX_LENGTH}`;
export const DUAL_GATEWAY_IPV6_SUBNET = `${IPV6_PREFIX}:c7::/64`;
export const DUAL_GATEWAY_IPV6_ADDRESS = `${IPV6_PREFIX}:c7::1`;

/** The pair of devices by which a node's own `[::1]` leads to published ports, and what its ends are called by. */
export const DETOUR_DEVICES = { out: 'skep-lo0', back: 'skep-lo1' } as const;
export const DETOUR_CLIENT_ADDRESS = `${IPV6_PREFIX}:c8::1`;
export const DETOUR_PORT_ADDRESS = `${IPV6_PREFIX}:c8::2`;

export const BRIDGE_PREFIX = 'skb-';
export const TUNNEL_PREFIX = 'skv-';

/** WireGuard devices: this, the key's slot, and as much of the node's id as fits. */
export const WIREGUARD_PREFIX = 'skw';

/** VXLAN over IPv4: outer IP 20, UDP 8, VXLAN 8 and the inner Ethernet header 14. */
export const VXLAN_OVERHEAD_BYTES = 50;

/** WireGuard over IPv4: outer IP 20, UDP 8, type, receiver and counter 16, and the authentication tag 16. */
export const WIREGUARD_OVERHEAD_BYTES = 60;

/** First two bytes of hardware addresses: of those made from IPv4 addresses, and of those who may begin nothing. */
const ENDPOINT_MAC_PREFIX = 0x0242;
export const CONFINED_MAC_PREFIX = 0x0243;

/** Label of the engine's networks that the agent makes; its value is the cluster's network id. */
export const NETWORK_LABEL = 'com.skep.network.id';

/** Label of every container of ours, as Docker Swarm has it. */
export const TASK_LABEL = 'com.docker.swarm.task.id';

/** Tables of the packet filter: on the host, and in each container. */
export const MESH_TABLE = 'skep_mesh';
export const IPV6_GATEWAY_TABLE = 'skep_gateway';
export const GUARD_TABLE = 'skep_guard';
export const LOOPBACK_TABLE = 'skep_loopback';
export const ENCRYPTION_TABLE = 'skep_encryption';
export const ISOLATION_TABLE = 'skep_isolation';
export const MAC_TABLE = 'skep_macs';
export const VIRTUAL_ADDRESS_TABLE = 'skep';
/** In both places. */
export const ATTEMPT_TABLE = 'skep_attempts';

/** Start of the comments of our rules in DOCKER-USER. */
export const CHAIN_RULE_PREFIX = 'skep-';

/** The top byte says "a reply that belongs to a peer", the low 16 bits are the peer's mesh index. */
export const MARK_BASE = 0x0d000000;
export const MARK_FAMILY_MASK = 0xff000000;
export const MARK_PEER_MASK = 0xff00ffff;

/**
 * Preferences of the policy rules: `skip` jumps unmarked traffic over the peers' rules, to `end` and no further, so
 * that other people's rules keep their say. All peers share one preference: there are more peers than preferences.
 */
export const RULE_PREFERENCE = { skip: 96, peer: 97, end: 98 } as const;

/** Added to a peer's mesh index: the number of the routing table for its replies. Stays clear of 253 to 255. */
export const ROUTE_TABLE_BASE = 0x5ce90000;

/** Linux cuts interface names at 15 bytes. */
const INTERFACE_NAME_BYTES_MAX = 15;

/** The bridge of an overlay network on this node. 11 characters of a random id in base 36 do not meet by accident. */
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

/**
 * A node's address inside the tunnels, one for each of its keys: packets from an address are taken by one key alone.
 */
export function tunnelAddress(meshIndex: number, slot: KeySlot, ranges: ReservedRanges): string {
  assertMeshIndex(meshIndex);
  return formatIpv4(ranges.tunnelsBase + slot * 2 ** 16 + meshIndex);
}

/** The UDP port on which a key is heard: one of the two that follow the tunnels'. */
export function wireguardPort(vxlanPort: number, slot: KeySlot): number {
  return vxlanPort + 1 + slot;
}

/** The engine's network for an overlay network. */
export function engineNetworkName(networkId: string): string {
  return `skep-${networkId.slice(0, 12)}`;
}

/**
 * The engine's network for a network of the state. One that containers may join has the name that users know, since
 * they give it to `docker run`.
 */
export function engineNetworkOf(network: Pick<NodeNetwork, 'networkId' | 'name' | 'attachable'>): string {
  return network.attachable ? network.name : engineNetworkName(network.networkId);
}

/** The MAC address under which other nodes know an endpoint: derived, so it is known before the container exists. */
export function endpointMac(address: string): string {
  return macOfAddress(ENDPOINT_MAC_PREFIX, address);
}

/**
 * The hardware address on the gateway bridge of a task whose networks are all internal, by its address in one of them.
 * The packet filter knows it by that from the first packet on. All others have what the engine gives them: before
 * version 28 the same for the same address there, so that the node's neighbour entries stay right; from then on one
 * that begins with 02:44, which the engine announces.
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

/** The connection-tracking zone of what a peer sends: one client may come over two peers from the same port at once. */
export function peerZone(meshIndex: number): number {
  assertMeshIndex(meshIndex);
  return meshIndex;
}

export function peerRouteTable(meshIndex: number): number {
  assertMeshIndex(meshIndex);
  return ROUTE_TABLE_BASE + meshIndex;
}

/** As nft and iproute2 take it. */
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
