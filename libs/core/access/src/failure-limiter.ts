import { evictOldest } from '@skep/base';

/** A source may fail this often in a row. */
export const FAILURE_BURST_MAX = 10;
/** After that, it gets one more attempt in this time. */
export const FAILURE_PERIOD_MS = 6_000;
const SOURCES_MAX = 10_000;

/** A token bucket for each source of failed attempts. */
export class FailureLimiter {
  /** When each source's bucket is full again. Ordered by the last failure. */
  private readonly fullAtMs = new Map<string, number>();

  /** How long the source must wait for its next attempt; 0 if it need not. */
  waitMs(source: string, nowMs: number): number {
    const debtMs = (this.fullAtMs.get(source) ?? nowMs) - nowMs;
    return Math.max(0, debtMs - (FAILURE_BURST_MAX - 1) * FAILURE_PERIOD_MS);
  }

  recordFailure(source: string, nowMs: number): void {
    const fullAtMs = Math.max(this.fullAtMs.get(source) ?? nowMs, nowMs) + FAILURE_PERIOD_MS;
    this.fullAtMs.delete(source);
    // Attempts that were in flight together must not add up to a long ban.
    this.fullAtMs.set(source, Math.min(fullAtMs, nowMs + FAILURE_BURST_MAX * FAILURE_PERIOD_MS));
    evictOldest(this.fullAtMs, SOURCES_MAX);
  }
}
