import { AssertionError, backOffMs } from '@skep/base';
import type { Clock, Logger } from '@skep/ports';

/** The backoff after a failed pass, which doubles from the first value up to the last. */
const RETRY_FIRST_MS = 250;
const RETRY_LAST_MS = 10_000;

export interface PassLoopOptions {
  /** One pass. With `isResync` it checks everything for drift, instead of only applying what has changed. */
  readonly pass: (isResync: boolean, signal: AbortSignal) => Promise<void>;
  /** Whether the last pass left work undone without failing. It is then retried like a failed pass. */
  readonly isIncomplete?: () => boolean;
  /** Low-priority work to run between passes. The signal aborts when a pass is requested. */
  readonly onIdle: (signal: AbortSignal) => Promise<void>;
  /** From the start of one resync to the start of the next, regardless of other passes in between. */
  readonly resyncPeriodMs: number;
  readonly clock: Clock;
  readonly logger: Logger;
}

/**
 * Runs one pass at a time: at once on request, with backoff after a failure, and otherwise when a resync is due. A
 * request during a pass triggers another one after it.
 */
export class PassLoop {
  private readonly options: PassLoopOptions;
  private wake = new AbortController();
  private ended = Promise.withResolvers<void>();
  private resyncDueAtMs = Number.NEGATIVE_INFINITY;

  constructor(options: PassLoopOptions) {
    this.options = options;
  }

  request(): void {
    this.wake.abort();
  }

  /** Starts a resync pass at once. */
  requestResync(): void {
    this.resyncDueAtMs = Number.NEGATIVE_INFINITY;
    this.request();
  }

  /** Resolves at the end of the current pass, or of the next if none is running, or when the signal aborts. */
  async next(signal: AbortSignal): Promise<void> {
    const aborted = Promise.withResolvers<void>();
    const onAbort = (): void => aborted.resolve();
    signal.addEventListener('abort', onAbort, { once: true });
    await Promise.race([this.ended.promise, aborted.promise]);
    signal.removeEventListener('abort', onAbort);
  }

  /** Runs until the signal aborts. Rejects only if an assertion fails. */
  async run(signal: AbortSignal): Promise<void> {
    const { pass, onIdle, resyncPeriodMs, clock, logger } = this.options;
    let failures = 0;
    let retries = 0;
    while (!signal.aborted) {
      this.wake = new AbortController();
      const beganAtMs = clock.monotonicMs();
      const isResync = beganAtMs >= this.resyncDueAtMs;
      if (isResync) this.resyncDueAtMs = beganAtMs + resyncPeriodMs;
      try {
        await pass(isResync, signal);
        failures = 0;
      } catch (error) {
        if (signal.aborted) return;
        if (error instanceof AssertionError) throw error;
        // The resync may be incomplete, so repeat it.
        if (isResync) this.resyncDueAtMs = Number.NEGATIVE_INFINITY;
        failures += 1;
        logger.warn('network.pass-failed', { failures, error: String(error) });
      }
      this.ended.resolve();
      this.ended = Promise.withResolvers<void>();
      const woken = AbortSignal.any([signal, this.wake.signal]);
      if (failures === 0) await onIdle(woken);
      // Pause even after a resync that took longer than its period.
      const untilResyncMs = Math.ceil(this.resyncDueAtMs - clock.monotonicMs());
      const idleMs = untilResyncMs > 0 ? untilResyncMs : RETRY_FIRST_MS;
      retries = failures > 0 || this.options.isIncomplete?.() === true ? retries + 1 : 0;
      await clock.sleep(retries === 0 ? idleMs : backOffMs(retries, RETRY_FIRST_MS, RETRY_LAST_MS), woken);
    }
  }
}
