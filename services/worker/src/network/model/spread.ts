import type { Balancing } from '@skep/contracts';

/** A place that connections go to. */
export interface SpreadTarget {
  /** What it is known by on every node: its rank among the others is made from this. */
  readonly key: string;
  /** Share among the weights of all; 0 for none, unless all are 0. */
  readonly weight: number;
  /** As nft takes it: "10.0.9.21", "10.199.0.2 . 80". */
  readonly to: string;
}

export interface SpreadOptions {
  /** Where there is nothing to stay with: at random, or in turn. */
  readonly order: 'random' | 'inc';
  readonly staysWithClient: boolean;
  /** What holds the client's address. */
  readonly clientAddress: 'ip saddr' | 'ip6 saddr';
}

/** Clients are spread over so many slots, and slots over replicas: ten of them get their shares to some percent. */
const AFFINITY_SLOTS = 1_024;
/** The same on all nodes, so that a client finds its replica by way of any of them. */
const AFFINITY_SEED = '0x5ce9';

/** The expression that picks one of the targets for a connection, to follow `dnat to`. There must be a target. */
export function renderSpread(targets: readonly SpreadTarget[], options: SpreadOptions): string {
  const weighted = targets.filter((target) => target.weight > 0);
  const candidates = weighted.length > 0 ? weighted : targets.map((target) => ({ ...target, weight: 1 }));
  if (options.staysWithClient) {
    const owners = Array.from({ length: AFFINITY_SLOTS }, (_, slot) => ownerOf(slot, candidates).to);
    const pick = `jhash ${options.clientAddress} mod ${AFFINITY_SLOTS} seed ${AFFINITY_SEED}`;
    return `${pick} map { ${toRanges(owners).join(', ')} }`;
  }
  const isEven = candidates.every((candidate) => candidate.weight === candidates[0]?.weight);
  const slots = isEven ? candidates.map((candidate) => ({ ...candidate, weight: 1 })) : candidates;
  let next = 0;
  const elements = slots.map(({ weight, to }) => {
    const element = `${range(next, next + weight - 1)} : ${to}`;
    next += weight;
    return element;
  });
  // In turn, a weight would be a burst at one replica.
  const order = isEven ? options.order : 'random';
  return `numgen ${order} mod ${next} map { ${elements.join(', ')} }`;
}

/**
 * The target for one connection, as the kernel would pick it: by rank for the client's address, or at random for a
 * number that is.
 */
export function chooseTarget(targets: readonly SpreadTarget[], pick: string | number): SpreadTarget | undefined {
  const weighted = targets.filter((target) => target.weight > 0);
  const candidates = weighted.length > 0 ? weighted : targets.map((target) => ({ ...target, weight: 1 }));
  return candidates.length === 0 ? undefined : ownerOf(pick, candidates);
}

/** Where one of many that take `count` places in turn begins, by its name: at places that look random. */
export function firstTurn(name: string, count: number): number {
  return count === 0 ? 0 : hash(name) % count;
}

/** Places with the weights that a state gives them; without any, all count the same. */
export function weightAt(balancing: Balancing | undefined, index: number): number {
  return balancing?.weights[index] ?? 1;
}

/**
 * Who of the candidates has the highest rank for a slot (rendezvous hashing): when one goes, only the clients it had
 * move; when one comes, only those move that it gets. And a node that knows but some of the candidates agrees with one
 * that knows all, as long as the winner is among them: so both stages of the mesh pick the same replica.
 */
function ownerOf(slot: number | string, candidates: readonly SpreadTarget[]): SpreadTarget {
  return candidates.reduce((best, candidate) => (rank(slot, candidate) > rank(slot, best) ? candidate : best));
}

/** Weighted rendezvous: -weight / ln(uniform). */
function rank(slot: number | string, { key, weight }: SpreadTarget): number {
  return -weight / Math.log((hash(`${key}#${slot}`) + 0.5) / 2 ** 32);
}

/** FNV-1a with the finaliser of MurmurHash3, for a number of 32 bits that looks random. */
function hash(text: string): number {
  let value = 0x811c9dc5;
  for (let index = 0; index < text.length; index += 1) value = Math.imul(value ^ text.charCodeAt(index), 0x01000193);
  value = Math.imul(value ^ (value >>> 16), 0x85ebca6b);
  value = Math.imul(value ^ (value >>> 13), 0xc2b2ae35);
  return (value ^ (value >>> 16)) >>> 0;
}

/** "0-3 : a, 4 : b" from the owner of each slot. */
function toRanges(owners: readonly string[]): string[] {
  const elements: string[] = [];
  let first = 0;
  owners.forEach((owner, slot) => {
    if (owner === owners[slot + 1]) return;
    elements.push(`${range(first, slot)} : ${owner}`);
    first = slot + 1;
  });
  return elements;
}

function range(first: number, last: number): string {
  return first === last ? String(first) : `${first}-${last}`;
}
