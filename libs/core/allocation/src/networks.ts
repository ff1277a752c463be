import { compareText } from '@skep/base';
import type { Cluster, Network } from '@skep/contracts';
import {
  addressCount,
  formatIpv4,
  formatSubnet,
  parseSubnet,
  type Subnet,
  subnetEnd,
  subnetsOverlap,
} from '@skep/objects';
import { type Change, type StoreView, updateOf } from '@skep/store';
import { Ipv6Subnets } from './ipv6-subnets.ts';
import { foreignObstacles, type Obstacle, toObstacle } from './obstacles.ts';
import type { AllocationOutcome } from './outcome.ts';

/** Swarm's own networks start at 4096; one higher keeps the two apart on a shared wire. */
const VNI_MIN = 4097;
/** A VXLAN network identifier has 24 bits. */
const VNI_MAX = 0xff_ffff;

/** A network's gateway is its first address, unless the user names another. */
const GATEWAY_OFFSET = 1;

/** In an explanation, more would help nobody. */
const OBSTACLES_NAMED_MAX = 3;

export interface NetworkAllocations {
  readonly changes: readonly Change[];
  /** One for every network in the store. */
  readonly outcomes: ReadonlyMap<string, AllocationOutcome>;
}

/**
 * Gives each network its VXLAN identifier, its subnets and their gateways, all at once and once only. A network that
 * can't have them says why in `allocation_error`, which is written only when it changes.
 */
export function computeNetworks(view: StoreView): NetworkAllocations {
  const networks = view.list('network');
  const outcomes = new Map<string, AllocationOutcome>();
  const changes: Change[] = [];
  const waiting = networks.filter(isWaiting);
  for (const network of networks) outcomes.set(network.id, { kind: 'ready' });
  if (waiting.length === 0) return { changes, outcomes };

  const takenSubnets = [
    ...networks.flatMap((network) => takenSubnet(network, network.subnet)),
    ...foreignObstacles(view),
  ];
  const takenVnis = new Set(networks.map((network) => network.vni));
  const ipv6Subnets = new Ipv6Subnets(view);
  // Older networks first: of two that ask for the same subnet the first to come gets it.
  waiting.sort((a, b) => a.meta.createdAtMs - b.meta.createdAtMs || compareText(a.id, b.id));
  for (const network of waiting) {
    const found = findSubnet(network, view.cluster(), takenSubnets, waiting);
    const vni = lowestFreeVni(takenVnis);
    const ipv6 = network.spec.ipv6 === undefined ? undefined : ipv6Subnets.find(network, GATEWAY_OFFSET);
    if (typeof found === 'string' || vni === undefined || typeof ipv6 === 'string') {
      const otherwise = typeof ipv6 === 'string' ? ipv6 : 'all VXLAN network identifiers are in use';
      const reason = typeof found === 'string' ? found : otherwise;
      outcomes.set(network.id, { kind: 'blocked', reason });
      if (network.allocationError !== reason)
        changes.push(updateOf('network', { ...network, allocationError: reason }));
      continue;
    }
    takenVnis.add(vni);
    takenSubnets.push({ ...found, owner: ownerName(network, found) });
    outcomes.set(network.id, { kind: 'changed' });
    const allocated = {
      ...network,
      vni,
      subnet: formatSubnet(found),
      gateway: network.spec.gateway ?? formatIpv4(found.base + GATEWAY_OFFSET),
      ...(ipv6 === undefined ? {} : { ipv6 }),
      allocationError: '',
    };
    changes.push(updateOf('network', allocated));
  }
  return { changes, outcomes };
}

function isWaiting(network: Network): boolean {
  return network.vni === 0 || network.subnet === '' || (network.spec.ipv6 !== undefined && network.ipv6 === undefined);
}

function ownerName(network: Network, subnet: Subnet): string {
  return `network "${network.spec.annotations.name}" (${formatSubnet(subnet)})`;
}

function takenSubnet(network: Network, text: string | undefined): Obstacle[] {
  const subnet = text === undefined ? undefined : parseSubnet(text);
  return subnet === undefined ? [] : toObstacle(formatSubnet(subnet), ownerName(network, subnet));
}

/**
 * Why a new network can't have the subnet it asks for; undefined when it can, or leaves the choice. Says the same as
 * the allocator would later, while the user still listens.
 */
export function subnetProblem(view: StoreView, subnetText: string): string | undefined {
  const subnet = parseSubnet(subnetText);
  if (subnet === undefined) return `"${subnetText}" is not a CIDR`;
  const taken = [
    ...view.list('network').flatMap((network) => takenSubnet(network, network.subnet || network.spec.subnet)),
    ...foreignObstacles(view),
  ];
  const rival = taken.find((other) => subnetsOverlap(other, subnet));
  return rival === undefined ? undefined : `it overlaps ${rival.owner}`;
}

function lowestFreeVni(taken: ReadonlySet<number>): number | undefined {
  for (let vni = VNI_MIN; vni <= VNI_MAX; vni += 1) {
    if (!taken.has(vni)) return vni;
  }
  return undefined;
}

/** The subnet for a network, or the reason why there is none. */
function findSubnet(
  network: Network,
  cluster: Cluster | undefined,
  taken: readonly Obstacle[],
  waiting: readonly Network[],
): Subnet | string {
  const name = network.spec.annotations.name;
  const asked = network.spec.subnet;
  if (asked !== undefined && asked !== '') {
    const subnet = parseSubnet(asked);
    if (subnet === undefined) return `network "${name}" requests the subnet "${asked}", which is not a CIDR`;
    const rival = taken.find((other) => subnetsOverlap(other, subnet));
    if (rival === undefined) return subnet;
    return `network "${name}" requests the subnet ${asked}, which overlaps ${rival.owner}`;
  }
  if (cluster === undefined) return 'the cluster object that defines the address pools does not exist';
  // Subnets that others ask for by name are left to them even before they have them.
  const reserved = waiting.flatMap((other) => takenSubnet(other, other.spec.subnet));
  const obstacles = [...taken, ...reserved].sort((a, b) => a.base - b.base);
  for (const poolText of cluster.spec.addressPools) {
    const pool = parseSubnet(poolText);
    if (pool === undefined || pool.prefixLength > cluster.spec.subnetPrefixLength) continue;
    const subnet = firstFreeSubnet(pool, cluster.spec.subnetPrefixLength, obstacles);
    if (subnet !== undefined) return subnet;
  }
  const pools = cluster.spec.addressPools.join(', ');
  const routes = routesInPools(cluster.spec.addressPools, taken);
  const inTheWay = routes.length === 0 ? '' : `; blocked by ${routes.slice(0, OBSTACLES_NAMED_MAX).join(', ')}`;
  return (
    `no free /${cluster.spec.subnetPrefixLength} is left for network "${name}" in the address ` +
    `pools (${pools})${inTheWay}`
  );
}

/** Routes of nodes that lie in a pool, for people. */
export function routesInPools(pools: readonly string[], obstacles: readonly Obstacle[]): string[] {
  const parsed = pools.flatMap((pool) => parseSubnet(pool) ?? []);
  const inPool = obstacles.filter((one) => parsed.some((pool) => subnetsOverlap(pool, one)));
  return [...new Set(inPool.filter(({ isRoute }) => isRoute).map(({ owner }) => owner))];
}

/** Walks the pool once, jumping over obstacles, which are ordered by base. */
function firstFreeSubnet(pool: Subnet, prefixLength: number, obstacles: readonly Subnet[]): Subnet | undefined {
  const size = addressCount(prefixLength);
  let base = pool.base;
  for (const obstacle of obstacles) {
    if (subnetEnd(obstacle) <= base) continue;
    // Everything from base to the obstacle is free, and later obstacles lie further on.
    if (obstacle.base >= base + size) break;
    base = Math.ceil(subnetEnd(obstacle) / size) * size;
  }
  return base + size <= subnetEnd(pool) ? { base, prefixLength } : undefined;
}
