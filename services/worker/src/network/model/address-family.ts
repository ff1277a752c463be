import { DEFAULT_RESERVED_RANGES, formatIpv6, parseIpv6, type ReservedRanges } from '@skep/objects';
import { DETOUR_CLIENT_ADDRESS, MESH_IPV6_SUBNET, meshAddress, meshIpv6Address } from './data-plane-names.ts';

/** What the packet filter's tables say differently for the two kinds of addresses. */
export interface AddressFamily {
  /** Of the table, and of the header that is matched on. */
  readonly name: 'ip' | 'ip6';
  readonly addressType: 'ipv4_addr' | 'ipv6_addr';
  /** Length of the header without options. */
  readonly headerBytes: number;
  readonly loopback: string;
  /** Where connections of the node to its own loopback address come from when they leave for a replica. */
  readonly loopbackClients: string;
  /** What a socket for all addresses is bound to. */
  readonly anyAddress: string;
  readonly isLoopback: (address: string) => boolean;
  readonly portUnreachable: string;
  readonly networkUnreachable: string;
  readonly meshSubnet: string;
  readonly meshAddress: (meshIndex: number) => string;
}

/** With the default mesh. What names addresses of the mesh needs `ipv4Family`. */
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

/** An address as the kernel's tools write it: users may write an IPv6 one in more than one way. */
export function canonicalAddress(address: string): string {
  const ipv6 = parseIpv6(address);
  return ipv6 === undefined ? address : formatIpv6(ipv6);
}
