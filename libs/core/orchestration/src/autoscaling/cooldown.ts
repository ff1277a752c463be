/** The number of replicas that one autoscaler evaluation recommended. */
export interface Recommendation {
  readonly atMs: number;
  readonly replicas: number;
}

/**
 * What a leader remembers of one autoscaled service between two evaluations. Lost with the leader: the next one takes
 * the number of replicas it finds for a recommendation of that moment, and so waits for a whole cooldown of its own.
 */
export interface AutoscaleMemory {
  /** The number that the last look left behind. */
  readonly replicas: number;
  /**
   * For the largest recommendation in a window: falling, for one that a later recommendation equals or exceeds never
   * matters again.
   */
  readonly highest: readonly Recommendation[];
  /** For the smallest recommendation in a window: rising. */
  readonly lowest: readonly Recommendation[];
  /** Additions of the last RATE_WINDOW_MS. */
  readonly additions: readonly { readonly atMs: number; readonly added: number }[];
}

/** Kubernetes: at most double or four more every 15 seconds, whichever is more. */
export const RATE_WINDOW_MS = 15_000;
const RATE_FACTOR = 2;
const RATE_PODS = 4;

export interface Cooldowns {
  readonly scaleUpCooldownMs: number;
  readonly scaleDownCooldownMs: number;
}

/** The memory of somebody who sees the service for the first time. */
export function freshMemory(replicas: number, nowMs: number): AutoscaleMemory {
  const wish = { atMs: nowMs, replicas };
  return { replicas, highest: [wish], lowest: [wish], additions: [] };
}

/** After the clock was set back, cooldowns start again from the present instead of lasting until the old time. */
export function withoutFutureTimes(memory: AutoscaleMemory, nowMs: number): AutoscaleMemory {
  const past = <T extends { readonly atMs: number }>(items: readonly T[]): readonly T[] =>
    items.map((item) => (item.atMs > nowMs ? { ...item, atMs: nowMs } : item));
  return { ...memory, highest: past(memory.highest), lowest: past(memory.lowest), additions: past(memory.additions) };
}

/** Adds a recommendation to the history and drops the expired ones. */
export function withRecommendation(
  memory: AutoscaleMemory,
  wish: Recommendation,
  cooldowns: Cooldowns,
): AutoscaleMemory {
  const isAbove = ({ replicas }: Recommendation): boolean => replicas > wish.replicas;
  const isBelow = ({ replicas }: Recommendation): boolean => replicas < wish.replicas;
  return {
    ...memory,
    highest: [...since(memory.highest, wish.atMs - cooldowns.scaleDownCooldownMs).filter(isAbove), wish],
    lowest: [...since(memory.lowest, wish.atMs - cooldowns.scaleUpCooldownMs).filter(isBelow), wish],
    additions: since(memory.additions, wish.atMs - RATE_WINDOW_MS),
  };
}

/**
 * The number that all recommendations within their cooldown agree on: no more than the least, no fewer than the most of
 * them.
 */
export function settledReplicas(memory: AutoscaleMemory, current: number): number {
  const least = memory.lowest[0]?.replicas ?? current;
  const most = memory.highest[0]?.replicas ?? current;
  if (least > current) return least;
  return Math.min(current, most);
}

/** As many as there may be now, given how many have been added lately. */
export function replicasWithinRate(memory: AutoscaleMemory, current: number): number {
  const added = memory.additions.reduce((sum, addition) => sum + addition.added, 0);
  const before = Math.max(0, current - added);
  return Math.max(current, before * RATE_FACTOR, before + RATE_PODS);
}

/** The memory after the number was changed, by whomever. */
export function withReplicas(memory: AutoscaleMemory, replicas: number, nowMs: number): AutoscaleMemory {
  const added = replicas - memory.replicas;
  const additions = added > 0 ? [...memory.additions, { atMs: nowMs, added }] : memory.additions;
  return { ...memory, replicas, additions };
}

function since<T extends { readonly atMs: number }>(items: readonly T[], sinceMs: number): readonly T[] {
  return items.filter(({ atMs }) => atMs > sinceMs);
}
