import { inSteps, raise, type Steps } from '@skep/base';
import type { Cluster, Network } from '@skep/contracts';
import { addressCount, isTerminal, parseSubnet, subnetEnd } from '@skep/objects';
import type { StoreView } from '@skep/store';
import { emptyBook } from './address-books.ts';
import { countIpv6Subnets } from './ipv6-subnets.ts';
import { routesInPools } from './networks.ts';
import { foreignObstacles } from './obstacles.ts';

/** From this share on a network or the pools are nearly used up: there is time left to do something about it. */
const NEARLY_FULL_SHARE = 0.8;

/** How full something is. */
export interface Fill {
  readonly total: number;
  readonly used: number;
  /** For people; empty while there is enough. */
  readonly warnings: readonly string[];
}

/** Of a network without a subnet there are no addresses. */
function computeNetworkFill(network: Network, holderCount: number): Fill {
  const book = emptyBook(network);
  if (book === undefined) return { total: 0, used: 0, warnings: errorOf(network) };
  const used = Math.min(book.capacity, book.capacity - book.freeCount + holderCount);
  const warnings = [...errorOf(network)];
  if (used >= book.capacity * NEARLY_FULL_SHARE) {
    warnings.push(
      `network "${network.spec.annotations.name}" (${network.subnet}) has ` +
        `${book.capacity - used} of ${book.capacity} ` +
        'addresses left. Move services to another network, or create one with a larger subnet.',
    );
  }
  return { total: book.capacity, used, warnings };
}

/** The networks' fills, with one look at the store for all of them. */
export function* computeNetworkFills(view: StoreView): Steps<ReadonlyMap<string, Fill>> {
  // No two have the same address, so they need not be looked at: this is asked at every scrape of the metrics.
  const holders = new Map<string, number>();
  const count = ({ networkId, address }: { readonly networkId: string; readonly address: string }): void => {
    if (address !== '') raise(holders, networkId, 1);
  };
  yield* inSteps(view.capture('task'), ({ status, networks }) => {
    if (!isTerminal(status.state)) networks.forEach(count);
  });
  yield* inSteps(view.list('service'), ({ endpoint }) => endpoint.virtualIps.forEach(count));
  return new Map(
    view.list('network').map((network) => [network.id, computeNetworkFill(network, holders.get(network.id) ?? 0)]),
  );
}

export interface PoolFill extends Fill {
  /** Nodes' own routes that lie in a pool. */
  readonly routes: readonly string[];
}

/** How many subnets of the cluster's prefix length are no longer to be had, to networks or to routes of nodes. */
export function computePoolFill(view: StoreView, cluster: Cluster): PoolFill {
  const { addressPools, subnetPrefixLength } = cluster.spec;
  const size = addressCount(subnetPrefixLength);
  const foreign = foreignObstacles(view);
  const obstacles = [...view.list('network').flatMap((network) => parseSubnet(network.subnet) ?? []), ...foreign];
  let total = 0;
  const blocked = new Set<number>();
  for (const pool of addressPools.flatMap((text) => parseSubnet(text) ?? [])) {
    total += addressCount(pool.prefixLength) / size;
    for (const obstacle of obstacles) {
      const from = Math.max(pool.base, Math.floor(obstacle.base / size) * size);
      const to = Math.min(subnetEnd(pool), subnetEnd(obstacle));
      for (let base = from; base < to; base += size) blocked.add(base);
    }
  }
  const used = blocked.size;
  const warnings = poolWarnings({ total, used }, `address pools (${addressPools.join(', ')})`);
  return { total, used, warnings, routes: routesInPools(addressPools, foreign) };
}

/** As `computePoolFill`, of the IPv6 pools. A cluster without any has nothing to use up. */
export function computeIpv6PoolFill(view: StoreView, cluster: Cluster): Fill {
  const pools = cluster.spec.ipv6AddressPools ?? [];
  const counts = countIpv6Subnets(view, pools);
  return { ...counts, warnings: poolWarnings(counts, `IPv6 address pools (${pools.join(', ')})`) };
}

function poolWarnings({ total, used }: { readonly total: number; readonly used: number }, pools: string): string[] {
  if (total === 0 || used < total * NEARLY_FULL_SHARE) return [];
  const remedy = 'Add a pool with "swarmctl cluster update --default-addr-pool".';
  return [`${total - used} of ${total} subnets are left in the ${pools}. ${remedy}`];
}

function errorOf(network: Network): string[] {
  return network.allocationError === '' ? [] : [network.allocationError];
}
