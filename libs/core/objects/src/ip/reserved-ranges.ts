import type { NodeRoute } from '@skep/contracts';
import { addressCount, formatSubnet, mustParseSubnet, parseSubnet, subnetsOverlap } from './ipv4.ts';

const PREFIX_LENGTH = 14;
/** RFC 1918 and RFC 6598. Nodes could not reach the public hosts of any other range. */
const PRIVATE_RANGES = ['10.0.0.0/8', '172.16.0.0/12', '100.64.0.0/10'].map(mustParseSubnet);

/** The IPv4 ranges that every node's data plane uses for itself. All are parts of one /14, chosen at `init`. */
export interface ReservedRanges {
  /** The /14. */
  readonly whole: string;
  /** Inside the tunnels of encrypted networks: a /16 for each key slot. */
  readonly tunnels: string;
  readonly mesh: string;
  /** The bridges behind the default routes of tasks without and with IPv6. */
  readonly gateway: string;
  readonly dualGateway: string;
  /** The first addresses of `tunnels` and `mesh`, as numbers. */
  readonly tunnelsBase: number;
  readonly meshBase: number;
}

/** The parts of a validated range. A cluster or a node that has stored none has the default. */
export function toReservedRanges(whole: string = '10.196.0.0/14'): ReservedRanges {
  const { base } = mustParseSubnet(whole);
  const meshBase = base + addressCount(15);
  const gatewayBase = meshBase + addressCount(16);
  return {
    whole,
    tunnels: formatSubnet({ base, prefixLength: 15 }),
    mesh: formatSubnet({ base: meshBase, prefixLength: 16 }),
    gateway: formatSubnet({ base: gatewayBase, prefixLength: 20 }),
    dualGateway: formatSubnet({ base: gatewayBase + addressCount(20), prefixLength: 20 }),
    tunnelsBase: base,
    meshBase,
  };
}

export const DEFAULT_RESERVED_RANGES: ReservedRanges = toReservedRanges();

/** Why a cluster cannot reserve this range, with the remedy; undefined if it can. */
export function findReservedRangeProblem(text: string): string | undefined {
  const subnet = parseSubnet(text);
  const cannot = `Cannot use "${text}" as the reserved range`;
  if (subnet?.prefixLength !== PREFIX_LENGTH) return `${cannot}. Use an IPv4 /14, such as 10.200.0.0/14.`;
  if (!PRIVATE_RANGES.some((range) => subnetsOverlap(range, subnet))) {
    return `${cannot}. Use a part of ${PRIVATE_RANGES.map(formatSubnet).join(', ')}.`;
  }
  const aligned = formatSubnet(subnet);
  return aligned === text ? undefined : `${cannot}: a /14 cannot start there. Use ${aligned}.`;
}

/**
 * Describes the first of a machine's addresses (as /32) and routes that the data plane would take over; undefined if
 * there is none. A route wider than the whole range, such as a VPN's 10.0.0.0/8, does not say that the range is in use.
 */
export function findReservedOverlap(ranges: ReservedRanges, networks: readonly NodeRoute[]): string | undefined {
  for (const { destination, device } of networks) {
    const subnet = parseSubnet(destination);
    if (subnet === undefined || subnet.prefixLength < PREFIX_LENGTH) continue;
    const parts = [ranges.tunnels, ranges.mesh, ranges.gateway, ranges.dualGateway];
    const part = parts.find((one) => subnetsOverlap(mustParseSubnet(one), subnet));
    if (part === undefined) continue;
    const what = subnet.prefixLength === 32 ? `address ${destination.replace('/32', '')}` : `network ${destination}`;
    return `the ${what}${device === '' ? '' : ` on ${device}`} overlaps ${part}, which Skep reserves`;
  }
  return undefined;
}

/** A range that overlaps neither the networks nor the default address pool; undefined if there is none. */
export function suggestReservedRange(networks: readonly NodeRoute[]): string | undefined {
  const candidates = ['10.200.0.0/14', '10.52.0.0/14', '172.28.0.0/14', '100.124.0.0/14'];
  return candidates.find((whole) => findReservedOverlap(toReservedRanges(whole), networks) === undefined);
}

/** What to do about an overlap in a cluster that exists. */
export const RESERVED_OVERLAP_REMEDY: string =
  'Move the machine or that network to other addresses, or create a new cluster with ' +
  '"swarmctl init --reserved-range CIDR".';

/** A single address, as `findReservedOverlap` takes it. */
export function asNetwork(address: string): NodeRoute {
  return { destination: `${address}/32`, device: '' };
}
