import type { AddressBlock, Network, Node } from '@skep/contracts';
import { deepEqual, formatSubnet, hostnameOf, resolveNetworkOptions } from '@skep/objects';
import { type Change, type StoreView, updateOf } from '@skep/store';
import type { AddressBooks } from './address-books.ts';
import type { AllocationOutcome } from './outcome.ts';

/**
 * At most this share of an attachable network's addresses goes to blocks of nodes; tasks and services have the rest.
 */
const BLOCKS_SHARE_MAX = 0.5;

export interface BlockAllocations {
  readonly changes: readonly Change[];
  /** Networks that change: what is built on them waits for the next run. */
  readonly outcomes: ReadonlyMap<string, AllocationOutcome>;
}

/**
 * Gives every node a block of addresses in each attachable network, which its engine hands out to containers that are
 * not tasks without asking anybody. Blocks of nodes that are gone are free again. A block never moves: containers that
 * nobody here knows of may have its addresses.
 */
export function computeAddressBlocks(
  view: StoreView,
  books: AddressBooks,
  networks: ReadonlyMap<string, AllocationOutcome>,
): BlockAllocations {
  const outcomes = new Map(networks);
  const changes: Change[] = [];
  const nodes = view.list('node').filter((node) => node.meshIndex !== 0);
  for (const network of view.list('network')) {
    if (!network.spec.attachable || networks.get(network.id)?.kind !== 'ready') continue;
    const { addressBlocks, allocationError } = blocksFor(network, nodes, books);
    if (deepEqual(addressBlocks, network.addressBlocks) && allocationError === network.allocationError) continue;
    outcomes.set(network.id, { kind: 'changed' });
    changes.push(updateOf('network', { ...network, addressBlocks, allocationError }));
  }
  return { changes, outcomes };
}

function blocksFor(
  network: Network,
  nodes: readonly Node[],
  books: AddressBooks,
): Pick<Network, 'addressBlocks' | 'allocationError'> {
  const present = new Set(nodes.map((node) => node.id));
  const kept = network.addressBlocks.filter((block) => present.has(block.nodeId));
  const owners = new Set(kept.map((block) => block.nodeId));
  const { nodeAddresses } = resolveNetworkOptions(network.spec);
  const blocks: AddressBlock[] = [...kept];
  const without: string[] = [];
  for (const node of nodes) {
    if (owners.has(node.id)) continue;
    const book = books.of(network.id);
    const hasRoom = book !== undefined && (blocks.length + 1) * nodeAddresses <= book.capacity * BLOCKS_SHARE_MAX;
    const block = hasRoom ? book.takeBlock(nodeAddresses) : undefined;
    if (block === undefined) without.push(hostnameOf(node));
    else blocks.push({ nodeId: node.id, subnet: formatSubnet(block) });
  }
  if (without.length === 0) return { addressBlocks: blocks, allocationError: '' };
  const [first = ''] = without;
  const others = without.length === 1 ? '' : ` and ${without.length - 1} more`;
  const allocationError =
    `no block of ${nodeAddresses} consecutive addresses is left for node ${first}${others}: ` +
    'standalone containers cannot attach there';
  return { addressBlocks: blocks, allocationError };
}
