/** The number of replicas that one autoscaler evaluation recommended. */
export interface Recommendation {
  readonly atMs: number;
  readonly replicas: number;
}

/**
 * What the leader remembers about an autoscaled service between evaluations. It is not replicated. A new leader treats
 * the current replica count as a fresh recommendation, and so waits for a full cooldown.
 */
export interface AutoscaleMemory {
  /** The replica count after the last evaluation. */
  readonly replicas: number;
  /**
   * A monotonic queue for the largest recommendation in the scale-down cooldown. It is in descending order, because a
   * recommendation no longer matters once a later one equals or exceeds it.
   */
  readonly highest: readonly Recommendation[];
  /** The same for the smallest recommendation in the scale-up cooldown, in ascending order. */
  readonly lowest: readonly Recommendation[];
  /** The scale-ups within the last RATE_WINDOW_MS. */
  readonly additions: readonly { readonly atMs: number; readonly added: number }[];
}

/** As in Kubernetes, every 15 seconds the count may double or grow by four, whichever is more. */
export const RATE_WINDOW_MS = 15_000;
const RATE_FACTOR = 2;
const RATE_PODS = 4;

export interface Cooldowns {
  readonly scaleUpCooldownMs: number;
  readonly scaleDownCooldownMs: number;
}

/** The initial memory for a service that this leader has not evaluated yet. */
export function freshMemory(replicas: number, nowMs: number): AutoscaleMemory {
  const recommendation = { atMs: nowMs, replicas };
  return { replicas, highest: [recommendation], lowest: [recommendation], additions: [] };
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
  recommendation: Recommendation,
  cooldowns: Cooldowns,
): AutoscaleMemory {
  const isAbove = ({ replicas }: Recommendation): boolean => replicas > recommendation.replicas;
  const isBelow = ({ replicas }: Recommendation): boolean => replicas < recommendation.replicas;
  return {
    ...memory,
    highest: [
      ...since(memory.highest, recommendation.atMs - cooldowns.scaleDownCooldownMs).filter(isAbove),
      recommendation,
    ],
    lowest: [
      ...since(memory.lowest, recommendation.atMs - cooldowns.scaleUpCooldownMs).filter(isBelow),
      recommendation,
    ],
    additions: since(memory.additions, recommendation.atMs - RATE_WINDOW_MS),
  };
}

/**
 * The stabilised count. It rises only to the lowest recommendation in the scale-up cooldown, and falls only to the
 * highest in the scale-down cooldown.
 */
export function settledReplicas(memory: AutoscaleMemory, current: number): number {
  const least = memory.lowest[0]?.replicas ?? current;
  const most = memory.highest[0]?.replicas ?? current;
  if (least > current) return least;
  return Math.min(current, most);
}

/** The highest count that the rate limit allows, given the recent scale-ups. */
export function replicasWithinRate(memory: AutoscaleMemory, current: number): number {
  const added = memory.additions.reduce((sum, addition) => sum + addition.added, 0);
  const before = Math.max(0, current - added);
  return Math.max(current, before * RATE_FACTOR, before + RATE_PODS);
}

/** Records a new replica count. An increase counts towards the rate limit. */
export function withReplicas(memory: AutoscaleMemory, replicas: number, nowMs: number): AutoscaleMemory {
  const added = replicas - memory.replicas;
  const additions = added > 0 ? [...memory.additions, { atMs: nowMs, added }] : memory.additions;
  return { ...memory, replicas, additions };
}

function since<T extends { readonly atMs: number }>(items: readonly T[], sinceMs: number): readonly T[] {
  return items.filter(({ atMs }) => atMs > sinceMs);
}
