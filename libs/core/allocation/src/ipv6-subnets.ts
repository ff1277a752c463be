import type { Cluster, Ipv6Subnet, Network } from '@skep/contracts';
import {
  containsIpv6,
  formatIpv6,
  formatIpv6Range,
  ipv6AddressCount,
  type Ipv6Range,
  ipv6RangeEnd,
  ipv6RangesOverlap,
  parseIpv4,
  parseIpv6Range,
  parseSubnet,
} from '@skep/objects';
import type { StoreView } from '@skep/store';
import { foreignIpv6Obstacles, type Ipv6Obstacle, ipv6ObstacleOf } from './obstacles.ts';

/** What a network gets when it names no subnet: the size that hosts and tools expect of any IPv6 network. */
const SUBNET_PREFIX_LENGTH = 64;

/** The IPv6 subnets of all networks, and what is not to be had, as one run of the allocator sees them. */
export class Ipv6Subnets {
  private readonly cluster: Cluster | undefined;
  private readonly taken: Ipv6Obstacle[];
  /** Asked for by name: left to whoever asks even before it has them. */
  private readonly reserved: readonly Ipv6Obstacle[];

  constructor(view: StoreView) {
    this.cluster = view.cluster();
    this.taken = takenBy(view, (network) => network.ipv6?.subnet);
    const waiting = view.list('network').filter((network) => network.ipv6 === undefined);
    this.reserved = waiting.flatMap((network) => ipv6ObstacleOf(network, network.spec.ipv6?.subnet));
  }

  /**
   * The subnet and gateway for a network that wants IPv6, or the reason why there are none. The gateway is as far from
   * the start as the IPv4 one, so that the addresses beside tasks' never meet it.
   */
  find(network: Network, gatewayOffset: number): Ipv6Subnet | string {
    const { name } = network.spec.annotations;
    const asked = network.spec.ipv6?.subnet;
    const found = asked === undefined || asked === '' ? this.firstFree(name) : this.checked(name, asked);
    if (typeof found === 'string') return found;
    const subnet = formatIpv6Range(found);
    this.taken.push(...ipv6ObstacleOf(network, subnet));
    return { subnet, gateway: formatIpv6(found.base + BigInt(gatewayOffset)) };
  }

  private checked(name: string, asked: string): Ipv6Range | string {
    const range = parseIpv6Range(asked);
    if (range === undefined) return `network "${name}" requests the subnet "${asked}", which is not an IPv6 CIDR`;
    const rival = this.taken.find((other) => ipv6RangesOverlap(other, range));
    if (rival === undefined) return range;
    return `network "${name}" requests the subnet ${asked}, which overlaps ${rival.owner}`;
  }

  private firstFree(name: string): Ipv6Range | string {
    const pools = this.cluster?.spec.ipv6AddressPools ?? [];
    if (pools.length === 0) return `network "${name}" requests IPv6, but the cluster has no IPv6 address pool`;
    const obstacles = [...this.taken, ...this.reserved].sort((a, b) => (a.base < b.base ? -1 : 1));
    for (const text of pools) {
      const pool = parseIpv6Range(text);
      if (pool === undefined || pool.prefixLength > SUBNET_PREFIX_LENGTH) continue;
      const base = firstFreeBase(pool, obstacles);
      if (base !== undefined) return { base, prefixLength: SUBNET_PREFIX_LENGTH };
    }
    return (
      `no free /${SUBNET_PREFIX_LENGTH} is left for network "${name}" in the IPv6 address ` +
      `pools (${pools.join(', ')})`
    );
  }
}

/** How many subnets the pools could give, and how many of them are no longer to be had. */
export function countIpv6Subnets(view: StoreView, pools: readonly string[]): { total: number; used: number } {
  const size = ipv6AddressCount(SUBNET_PREFIX_LENGTH);
  const taken = takenBy(view, (network) => network.ipv6?.subnet).sort((a, b) => (a.base < b.base ? -1 : 1));
  let [total, used] = [0n, 0n];
  for (const pool of pools.flatMap((text) => parseIpv6Range(text) ?? [])) {
    const [first, end] = [firstSubnetOf(pool), ipv6RangeEnd(pool)];
    if (pool.prefixLength > SUBNET_PREFIX_LENGTH) continue;
    total += (end - first) / size;
    // Everything before it has been counted; ranges may lie within each other.
    let next = first;
    for (const range of taken) {
      const from = range.base < next ? next : (range.base / size) * size;
      const rangeEnd = ((ipv6RangeEnd(range) + size - 1n) / size) * size;
      const to = rangeEnd < end ? rangeEnd : end;
      if (to <= from) continue;
      used += (to - from) / size;
      next = to;
    }
  }
  return { total: Number(total), used: Number(used) };
}

/** As `subnetProblem`, for the IPv6 subnet that a new network asks for. */
export function ipv6SubnetProblem(view: StoreView, subnet: string): string | undefined {
  const range = parseIpv6Range(subnet);
  if (range === undefined) return `"${subnet}" is not an IPv6 CIDR`;
  const taken = takenBy(view, (network) => network.ipv6?.subnet ?? network.spec.ipv6?.subnet);
  const rival = taken.find((other) => ipv6RangesOverlap(other, range));
  return rival === undefined ? undefined : `it overlaps ${rival.owner}`;
}

/**
 * The IPv6 address beside an IPv4 one: as far from the start of its subnet. So one book of addresses serves for both,
 * and what rests or is held there is so here. Undefined when the network has no IPv6, or the address is not one of its.
 */
export function ipv6Beside(network: Network, address: string): string | undefined {
  const range = parseIpv6Range(network.ipv6?.subnet ?? '');
  const subnet = parseSubnet(network.subnet);
  const value = parseIpv4(address);
  if (range === undefined || subnet === undefined || value === undefined || value < subnet.base) return undefined;
  const beside = range.base + BigInt(value - subnet.base);
  return containsIpv6(range, beside) ? formatIpv6(beside) : undefined;
}

function takenBy(view: StoreView, subnetOf: (network: Network) => string | undefined): Ipv6Obstacle[] {
  const networks = view.list('network').flatMap((network) => ipv6ObstacleOf(network, subnetOf(network)));
  return [...networks, ...foreignIpv6Obstacles(view)];
}

/** A network of all zeros reads like the pool itself; the first subnet is number one. */
function firstSubnetOf(pool: Ipv6Range): bigint {
  return pool.prefixLength < SUBNET_PREFIX_LENGTH ? pool.base + ipv6AddressCount(SUBNET_PREFIX_LENGTH) : pool.base;
}

/** Walks the pool once, jumping over obstacles, which are ordered by base. */
function firstFreeBase(pool: Ipv6Range, obstacles: readonly Ipv6Range[]): bigint | undefined {
  const size = ipv6AddressCount(SUBNET_PREFIX_LENGTH);
  let base = firstSubnetOf(pool);
  for (const obstacle of obstacles) {
    if (ipv6RangeEnd(obstacle) <= base) continue;
    if (obstacle.base >= base + size) break;
    base = ((ipv6RangeEnd(obstacle) + size - 1n) / size) * size;
  }
  return base + size <= ipv6RangeEnd(pool) ? base : undefined;
}
