import type { Node } from '@skep/contracts';
import { type IpRange, parseIpRange } from '@skep/objects';

interface Entry {
  readonly first: bigint;
  readonly nodeId: string;
}

/** Nodes sorted by address, so that a binary search finds those inside a subnet among thousands. */
export class NodeAddresses {
  private readonly ordered: ReadonlyMap<IpRange['bits'], readonly Entry[]>;

  constructor(nodes: Iterable<Node>) {
    const entries = new Map<IpRange['bits'], Entry[]>([
      [32, []],
      [128, []],
    ]);
    for (const { id: nodeId, status } of nodes) {
      const address = status.address.includes('/') ? undefined : parseIpRange(status.address);
      if (address !== undefined) entries.get(address.bits)?.push({ first: address.first, nodeId });
    }
    for (const list of entries.values()) list.sort((a, b) => (a.first < b.first ? -1 : a.first > b.first ? 1 : 0));
    this.ordered = entries;
  }

  /** The IDs of the nodes whose address lies in the subnet. Empty if the subnet cannot be parsed. */
  inside(subnet: string): ReadonlySet<string> {
    const found = new Set<string>();
    const range = parseIpRange(subnet);
    if (range === undefined) return found;
    const entries = this.ordered.get(range.bits) ?? [];
    const shift = BigInt(range.bits - range.prefixLength);
    const begin = (range.first >> shift) << shift;
    const end = begin + (1n << shift);
    let low = 0;
    let high = entries.length;
    while (low < high) {
      const middle = (low + high) >>> 1;
      if ((entries[middle]?.first ?? 0n) < begin) low = middle + 1;
      else high = middle;
    }
    for (let at = low; at < entries.length; at += 1) {
      const entry = entries[at];
      if (entry === undefined || entry.first >= end) break;
      found.add(entry.nodeId);
    }
    return found;
  }
}
