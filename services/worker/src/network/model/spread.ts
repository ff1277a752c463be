import type { Balancing } from '@skep/contracts';

/** A backend that connections can be sent to. */
export interface SpreadTarget {
  /** An identifier that is the same on every node. It is the input of rendezvous hashing. */
  readonly key: string;
  /** The relative weight. A target with 0 gets no connections, unless all have 0. */
  readonly weight: number;
  /** The DNAT target in nft syntax, such as "10.0.9.21" or "10.199.0.2 . 80". */
  readonly to: string;
}

export interface SpreadOptions {
  /** The order without session affinity: random, or round-robin. */
  readonly order: 'random' | 'inc';
  readonly staysWithClient: boolean;
  /** The nft expression for the client's address. */
  readonly clientAddress: 'ip saddr' | 'ip6 saddr';
}

/**
 * Clients are hashed into this many buckets, which are assigned to replicas. Ten replicas get their shares to within a
 * few percent.
 */
const AFFINITY_BUCKETS = 1_024;
/** The same on all nodes, so that a client reaches the same replica through any of them. */
const AFFINITY_SEED = '0x5ce9';

/** The expression that picks one of the targets for a connection, to follow `dnat to`. There must be a target. */
export function renderSpread(targets: readonly SpreadTarget[], options: SpreadOptions): string {
  const weighted = targets.filter((target) => target.weight > 0);
  const candidates = weighted.length > 0 ? weighted : targets.map((target) => ({ ...target, weight: 1 }));
  if (options.staysWithClient) {
    const owners = Array.from({ length: AFFINITY_BUCKETS }, (_, bucket) => ownerOf(bucket, candidates).to);
    const pick = `jhash ${options.clientAddress} mod ${AFFINITY_BUCKETS} seed ${AFFINITY_SEED}`;
    return `${pick} map { ${toRanges(owners).join(', ')} }`;
  }
  const isEven = candidates.every((candidate) => candidate.weight === candidates[0]?.weight);
  const buckets = isEven ? candidates.map((candidate) => ({ ...candidate, weight: 1 })) : candidates;
  let next = 0;
  const elements = buckets.map(({ weight, to }) => {
    const element = `${range(next, next + weight - 1)} : ${to}`;
    next += weight;
    return element;
  });
  // With round-robin, a weight would send a burst of connections to one replica.
  const order = isEven ? options.order : 'random';
  return `numgen ${order} mod ${next} map { ${elements.join(', ')} }`;
}

/**
 * The target for a plain rule behind that of `renderSpread`. A packet that is in that rule while a change is committed
 * finds its map empty, and would otherwise go on untranslated. There must be a target.
 */
export function fallbackOf<T extends SpreadTarget>(targets: readonly T[]): T {
  return targets.reduce((best, target) => (target.weight > best.weight ? target : best));
}

/**
 * Chooses the target for one connection by rendezvous hashing. `pick` is the client's address for session affinity, or
 * otherwise a random number.
 */
export function chooseTarget(targets: readonly SpreadTarget[], pick: string | number): SpreadTarget | undefined {
  const weighted = targets.filter((target) => target.weight > 0);
  const candidates = weighted.length > 0 ? weighted : targets.map((target) => ({ ...target, weight: 1 }));
  return candidates.length === 0 ? undefined : ownerOf(pick, candidates);
}

/** A pseudo-random but deterministic starting position for a round-robin over `count` targets. */
export function firstTurn(name: string, count: number): number {
  return count === 0 ? 0 : hash(name) % count;
}

/** The weight of the backend at `index`. Without weights, all backends have 1. */
export function weightAt(balancing: Balancing | undefined, index: number): number {
  return balancing?.weights[index] ?? 1;
}

/**
 * The candidate with the highest rank for a bucket (rendezvous hashing). When one is removed only its own clients move,
 * and when one is added only those that it gains. A node that knows only some candidates agrees with one that knows
 * all, provided the winner is among them, so both stages of the mesh pick the same replica.
 */
function ownerOf(bucket: number | string, candidates: readonly SpreadTarget[]): SpreadTarget {
  return candidates.reduce((best, candidate) => (rank(bucket, candidate) > rank(bucket, best) ? candidate : best));
}

/** Weighted rendezvous: -weight / ln(uniform). */
function rank(bucket: number | string, { key, weight }: SpreadTarget): number {
  return -weight / Math.log((hash(`${key}#${bucket}`) + 0.5) / 2 ** 32);
}

/** A well-mixed 32-bit hash: FNV-1a with the finaliser of MurmurHash3. */
function hash(text: string): number {
  let value = 0x811c9dc5;
  for (let index = 0; index < text.length; index += 1) value = Math.imul(value ^ text.charCodeAt(index), 0x01000193);
  value = Math.imul(value ^ (value >>> 16), 0x85ebca6b);
  value = Math.imul(value ^ (value >>> 13), 0xc2b2ae35);
  return (value ^ (value >>> 16)) >>> 0;
}

/** Compresses the owner of each bucket into ranges, as in "0-3 : a, 4 : b". */
function toRanges(owners: readonly string[]): string[] {
  const elements: string[] = [];
  let first = 0;
  owners.forEach((owner, bucket) => {
    if (owner === owners[bucket + 1]) return;
    elements.push(`${range(first, bucket)} : ${owner}`);
    first = bucket + 1;
  });
  return elements;
}

function range(first: number, last: number): string {
  return first === last ? String(first) : `${first}-${last}`;
}
