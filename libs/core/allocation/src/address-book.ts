import { assert } from '@skep/base';
import { addressCount, containsAddress, type Subnet, subnetEnd } from '@skep/objects';

/**
 * How long an address rests after its task has ended. Peers may still hold connections, neighbour entries or DNS
 * answers for it; a minute outlives all of ours and most clients' retries.
 */
export const ADDRESS_REST_MS = 60_000;

/** Orders uses of addresses in time: by creation of the user, then by its id. */
export interface AddressUse {
  readonly createdAtMs: number;
  readonly id: string;
}

/**
 * The addresses of one network, as one run of the allocator sees them. Filled from the store, then asked for free ones.
 *
 * Addresses are given in a circle: the next one is the first free one after that of the youngest user, so a freed
 * address comes round again as late as possible. The place in the circle is derived from the users in the store and
 * therefore survives a change of leader.
 *
 * Invariant: an address that is held is never given.
 */
export class AddressBook {
  private readonly subnet: Subnet;
  private readonly held = new Set<number>();
  /** When the last user of a resting address ended. */
  private readonly restingSinceMs = new Map<number, number>();
  private youngestUse: AddressUse | undefined;
  private lastGiven: number;
  /** How many addresses there are to give when nobody has any. */
  readonly capacity: number;

  /**
   * The network address, the broadcast address and the gateway are never given. `range` is the part of the subnet that
   * addresses are given from; the whole subnet when absent.
   */
  constructor(subnet: Subnet, gateway: number, range: Subnet = subnet) {
    this.subnet = range;
    this.lastGiven = range.base;
    for (const address of [subnet.base, subnetEnd(subnet) - 1, gateway]) {
      if (containsAddress(range, address)) this.held.add(address);
    }
    this.capacity = addressCount(range.prefixLength) - this.held.size;
  }

  /** How many addresses may still be given, resting ones included. */
  get freeCount(): number {
    return addressCount(this.subnet.prefixLength) - this.held.size;
  }

  /** Marks an address as in use. One outside of the subnet is ignored: it belongs to an older subnet of the network. */
  hold(address: number, use: AddressUse): void {
    if (!containsAddress(this.subnet, address)) return;
    this.held.add(address);
    this.noteUse(address, use);
  }

  /** Marks an address as used until a moment ago. */
  rest(address: number, use: AddressUse, sinceMs: number): void {
    if (!containsAddress(this.subnet, address)) return;
    this.restingSinceMs.set(address, Math.max(sinceMs, this.restingSinceMs.get(address) ?? sinceMs));
    this.noteUse(address, use);
  }

  /** Whether the address could be given to somebody now. */
  isFree(address: number): boolean {
    return containsAddress(this.subnet, address) && !this.held.has(address);
  }

  /**
   * Gives a free address: one that does not rest if there is any, else the one that has rested longest. Undefined when
   * all are held.
   */
  take(nowMs: number): number | undefined {
    if (this.freeCount === 0) return undefined;
    let longestResting: { address: number; sinceMs: number } | undefined;
    const count = addressCount(this.subnet.prefixLength);
    for (let step = 1; step <= count; step += 1) {
      const address = this.subnet.base + ((this.lastGiven - this.subnet.base + step) % count);
      if (this.held.has(address)) continue;
      const sinceMs = this.restingSinceMs.get(address);
      if (sinceMs === undefined || sinceMs + ADDRESS_REST_MS <= nowMs) return this.give(address);
      if (longestResting === undefined || sinceMs < longestResting.sinceMs) longestResting = { address, sinceMs };
    }
    assert(longestResting !== undefined, 'a network with a free address has one that rests or one that does not');
    return this.give(longestResting.address);
  }

  /** Marks all addresses of a block as in use. */
  holdBlock(block: Subnet): void {
    for (let address = block.base; address < subnetEnd(block); address += 1) {
      if (containsAddress(this.subnet, address)) this.held.add(address);
    }
  }

  /**
   * Gives a whole block of `size` addresses, a power of two, aligned to it. Blocks come from the end, where addresses
   * of tasks come last. Undefined when no such run is free.
   */
  takeBlock(size: number): Subnet | undefined {
    const prefixLength = 32 - Math.log2(size);
    for (let base = subnetEnd(this.subnet) - size; base >= this.subnet.base; base -= size) {
      const block = { base, prefixLength };
      let isFree = true;
      for (let address = base; isFree && address < base + size; address += 1) {
        isFree = !this.held.has(address) && !this.restingSinceMs.has(address);
      }
      if (!isFree) continue;
      this.holdBlock(block);
      return block;
    }
    return undefined;
  }

  /** Takes back an address that was given in this run and will not be used after all. */
  giveBack(address: number): void {
    assert(this.held.delete(address), 'only an address that was given can be given back');
  }

  private give(address: number): number {
    this.held.add(address);
    this.lastGiven = address;
    return address;
  }

  private noteUse(address: number, use: AddressUse): void {
    const youngest = this.youngestUse;
    if (youngest !== undefined) {
      if (use.createdAtMs < youngest.createdAtMs) return;
      if (use.createdAtMs === youngest.createdAtMs && use.id < youngest.id) return;
    }
    this.youngestUse = use;
    this.lastGiven = address;
  }
}
