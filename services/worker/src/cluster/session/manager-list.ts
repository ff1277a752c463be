/** Manager addresses a worker keeps. More managers than this is no cluster we support. */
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

  /** The managers as the leader lists them. True when that is a change. An empty list is no list: the old one stays. */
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

  /** Whom to ask now; undefined when no manager is known. Leaves the hint behind: it is followed once. */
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
