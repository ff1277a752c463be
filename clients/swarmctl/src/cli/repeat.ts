import { setTimeout as sleep } from 'node:timers/promises';

interface Pace {
  /** Between attempts. A function gets their number so far, and the duration of the last one. */
  readonly pauseMs: number | ((count: number, tookMs: number) => number);
  /** When `isLate` becomes true. Default: never. */
  readonly timeoutMs?: number;
  /** Which errors count as an attempt without a result, until the timeout. Default: none. */
  readonly tolerates?: (error: unknown) => boolean;
  /** Cuts a pause short. The next attempt must then end the wait. */
  readonly signal?: AbortSignal | undefined;
}

/**
 * Repeats an attempt until it returns anything but undefined, or throws. Only the attempt knows what is still missing,
 * so it must give the result or the error of a timeout itself, once `isLate` is true.
 */
export async function repeat<T>(
  { pauseMs, timeoutMs = Infinity, tolerates, signal }: Pace,
  attempt: (isLate: () => boolean) => Promise<T | undefined> | T | undefined,
): Promise<T> {
  const endMs = performance.now() + timeoutMs;
  const isLate = (): boolean => performance.now() >= endMs;
  for (let count = 1; ; count += 1) {
    const startMs = performance.now();
    try {
      const result = await attempt(isLate);
      if (result !== undefined) return result;
    } catch (error) {
      if (tolerates?.(error) !== true || isLate()) throw error;
    }
    const durationMs = typeof pauseMs === 'number' ? pauseMs : pauseMs(count, performance.now() - startMs);
    await sleep(durationMs, undefined, { signal }).catch(() => undefined);
  }
}
