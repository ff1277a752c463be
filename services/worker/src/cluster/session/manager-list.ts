/** The most manager addresses that a worker keeps, which is more than any supported cluster has. */
const ADDRESSES_MAX = 64;

/**
 * Where managers are, and which of them to ask next: the one that another manager named as leader, else each in turn.
 */
export class ManagerList {
  private addresses: readonly string[];
  private turn = 0;
  private hint = '';

  constructor(addresses: readonly string[]) {
    this.addresses = unique(addresses);
  }

  get all(): readonly string[] {
    return this.addresses;
  }

  /** Replaces the addresses with the leader's list, unless that is empty. Returns whether they changed. */
  replace(addresses: readonly string[]): boolean {
    const next = unique(addresses);
    if (next.length === 0 || next.join() === this.addresses.join()) return false;
    this.addresses = next;
    return true;
  }

  /** Another manager says that this one leads. */
  suggest(leaderAddress: string): void {
    this.hint = leaderAddress;
  }

  /** The address to try next; undefined if no manager is known. A suggested leader is tried only once. */
  next(): string | undefined {
    const hint = this.hint;
    this.hint = '';
    if (hint !== '') return hint;
    const address = this.addresses[this.turn % this.addresses.length];
    this.turn += 1;
    return address;
  }
}

function unique(addresses: readonly string[]): string[] {
  return [...new Set(addresses.filter((address) => address !== ''))].slice(0, ADDRESSES_MAX);
}
