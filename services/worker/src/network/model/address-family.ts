import { DEFAULT_RESERVED_RANGES, formatIpv6, parseIpv6, type ReservedRanges } from '@skep/objects';
import { DETOUR_CLIENT_ADDRESS, MESH_IPV6_SUBNET, meshAddress, meshIpv6Address } from './data-plane-names.ts';

/** The parts of the nftables rules that differ between IPv4 and IPv6. */
export interface AddressFamily {
  /** The nft name of the table family and of the header. */
  readonly name: 'ip' | 'ip6';
  readonly addressType: 'ipv4_addr' | 'ipv6_addr';
  /** Length of the header without options. */
  readonly headerBytes: number;
  readonly loopback: string;
  /** The source address of the node's own loopback connections when they leave for a replica. */
  readonly loopbackClients: string;
  /** The wildcard address. */
  readonly anyAddress: string;
  readonly isLoopback: (address: string) => boolean;
  readonly portUnreachable: string;
  readonly networkUnreachable: string;
  readonly meshSubnet: string;
  readonly meshAddress: (meshIndex: number) => string;
}

/** IPv4 with the default mesh range. Code that uses mesh addresses must call `ipv4Family` instead. */
export const IPV4: AddressFamily = {
  name: 'ip',
  addressType: 'ipv4_addr',
  headerBytes: 20,
  loopback: '127.0.0.0/8',
  loopbackClients: '127.0.0.0/8',
  anyAddress: '0.0.0.0',
  isLoopback: (address) => address.startsWith('127.'),
  portUnreachable: 'icmp type port-unreachable',
  networkUnreachable: 'icmp type net-unreachable',
  ...meshIn(DEFAULT_RESERVED_RANGES),
};

/** IPv4 in a cluster with these ranges. */
export function ipv4Family(ranges: ReservedRanges): AddressFamily {
  return { ...IPV4, ...meshIn(ranges) };
}

function meshIn(ranges: ReservedRanges): Pick<AddressFamily, 'meshSubnet' | 'meshAddress'> {
  return { meshSubnet: ranges.mesh, meshAddress: (meshIndex) => meshAddress(meshIndex, ranges) };
}

export const IPV6: AddressFamily = {
  name: 'ip6',
  addressType: 'ipv6_addr',
  headerBytes: 40,
  loopback: '::1',
  loopbackClients: DETOUR_CLIENT_ADDRESS,
  anyAddress: '::',
  isLoopback: (address) => address === '::1',
  portUnreachable: 'icmpv6 type port-unreachable',
  networkUnreachable: 'icmpv6 type no-route',
  meshSubnet: MESH_IPV6_SUBNET,
  meshAddress: meshIpv6Address,
};

/** An address in the form that the kernel's tools print. An IPv6 address can be written in several ways. */
export function canonicalAddress(address: string): string {
  const ipv6 = parseIpv6(address);
  return ipv6 === undefined ? address : formatIpv6(ipv6);
}
