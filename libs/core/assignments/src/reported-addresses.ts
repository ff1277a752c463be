/**
 * What nodes report about themselves is passed on to all other nodes, and a worker rejects a network state as a whole
 * if one value in it is invalid. So invalid values are left out here: one misconfigured node must not stop the others.
 */
import type { ContainerAttachment, Network, NetworkPeer, Node, TunnelKey } from '@skep/contracts';
import { containsIp, isIpv4, isIpv6, parseIpRange } from '@skep/objects';
import { present } from './network-builders.ts';

/** Base64 of a WireGuard key's 32 bytes. */
const PUBLIC_KEY = /^[A-Za-z0-9+/]{43}=$/;

/** A node as the other nodes see it; undefined while it has no mesh index or no valid address. */
export function peerOf({ id, meshIndex, status, description }: Node): NetworkPeer | undefined {
  const { address, ipv6Address } = status;
  if (meshIndex === 0 || !isIpv4(address)) return undefined;
  const encryption = description?.encryption;
  return {
    nodeId: id,
    meshIndex,
    address,
    ...(ipv6Address !== undefined && isIpv6(ipv6Address) && { ipv6Address }),
    ...(encryption !== undefined && { encryption: { ...encryption, keys: encryption.keys.filter(isTunnelKey) } }),
    ...present('underlayMtuBytes', description?.underlayMtuBytes),
  };
}

/** Whether a container is attached to the network, with addresses from the network's subnets. */
export function isAttachedTo(network: Network, { networkId, address, ipv6Address }: ContainerAttachment): boolean {
  if (networkId !== network.id || !isInSubnet(network.subnet, address)) return false;
  return ipv6Address === undefined || network.ipv6 === undefined || isInSubnet(network.ipv6.subnet, ipv6Address);
}

function isInSubnet(subnet: string, address: string): boolean {
  const range = parseIpRange(subnet);
  return range !== undefined && containsIp(range, address);
}

function isTunnelKey({ slot, publicKey, listenPort }: TunnelKey): boolean {
  return slot <= 1 && listenPort >= 1 && listenPort <= 65_535 && PUBLIC_KEY.test(publicKey);
}
