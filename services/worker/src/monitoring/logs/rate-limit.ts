import type { Clock } from '@skep/ports';

/** The burst size, as the time whose bytes may pass at once after an idle period. */
const BURST_MS = 250;

/** A token bucket for bytes, shared by all callers in arrival order. */
export class RateLimit {
  private readonly clock: Clock;
  private readonly bytesPerMs: number;
  /** The time at which all bytes taken so far have been paid for at the configured rate. */
  private paidUntilMs = 0;

  constructor(clock: Clock, bytesPerSecond: number) {
    this.clock = clock;
    this.bytesPerMs = bytesPerSecond / 1000;
  }

  /** Resolves when the bytes may be sent, or the signal aborts. */
  async take(bytes: number, signal: AbortSignal): Promise<void> {
    const nowMs = this.clock.monotonicMs();
    this.paidUntilMs = Math.max(this.paidUntilMs, nowMs - BURST_MS) + bytes / this.bytesPerMs;
    const waitMs = this.paidUntilMs - nowMs;
    if (waitMs > 0 && !signal.aborted) await this.clock.sleep(waitMs, signal);
  }
}
