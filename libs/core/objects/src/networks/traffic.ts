/** The bounds of a TrafficReport. */
export const TRAFFIC_LIMITS = { samples: 1_000, failures: 500, methodLength: 16, pathLength: 200 } as const;

/** A proxy reports every second while it has requests, and every 5 s otherwise. After this long, it is silent. */
export const PROXY_SILENCE_MS = 12_000;

/** The upper ends of the buckets of response times. Workers and stored history rely on them, so they cannot change. */
export const TIME_BUCKETS_MS: readonly number[] = [
  ...[1, 2, 3, 5, 7, 10, 15, 20, 30, 50, 75, 100, 150, 200, 300, 500, 750],
  ...[1_000, 1_500, 2_000, 3_000, 5_000, 7_500, 10_000, 20_000, 30_000, 60_000, Number.POSITIVE_INFINITY],
];

/**
 * The time in whole milliseconds within which this share of the responses came, assuming that they are evenly spread
 * within a bucket. Undefined without responses. The last bucket counts as its lower end.
 */
export function timeQuantileMs(timeCounts: readonly number[], share: number): number | undefined {
  let rank = share * timeCounts.reduce((sum, count) => sum + count, 0);
  for (const [index, count] of timeCounts.entries()) {
    if (count > 0 && rank <= count) {
      const [fromMs = 0, toMs = 0] = [TIME_BUCKETS_MS[index - 1], TIME_BUCKETS_MS[index]];
      return Number.isFinite(toMs) ? Math.ceil(fromMs + ((toMs - fromMs) * rank) / count) : fromMs;
    }
    rank -= count;
  }
  return undefined;
}
