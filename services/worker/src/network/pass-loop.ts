import { AssertionError } from '@skep/base';
import type { Clock, Logger } from '@skep/ports';

/** Waits after a failed pass: doubles from the first to the last. */
const RETRY_FIRST_MS = 250;
const RETRY_LAST_MS = 10_000;

export interface PassLoopOptions {
  /** With `isLook` it compares everything with what was left there, rather than apply what is new. */
  readonly pass: (isLook: boolean, signal: AbortSignal) => Promise<void>;
  /** Whether the last pass left a part undone without failing; the next then comes as soon as after a failure. */
  readonly isIncomplete?: () => boolean;
  /** What can wait until there is nothing else to do; the signal ends it when there is. */
  readonly atLeisure: (signal: AbortSignal) => Promise<void>;
  /** From the start of one resync to the start of the next, regardless of other passes in between. */
  readonly resyncPeriodMs: number;
  readonly clock: Clock;
  readonly logger: Logger;
}

/**
 * One pass at a time, again and again: at once when asked, soon after one that failed, else when the next look is due.
 * A request during a pass is kept for the next.
 */
export class PassLoop {
  private readonly options: PassLoopOptions;
  private wake = new AbortController();
  private ended = Promise.withResolvers<void>();
  private lookDueAtMs = Number.NEGATIVE_INFINITY;

  constructor(options: PassLoopOptions) {
    this.options = options;
  }

  request(): void {
    this.wake.abort();
  }

  /** Starts a resync pass at once. */
  requestResync(): void {
    this.lookDueAtMs = Number.NEGATIVE_INFINITY;
    this.request();
  }

  /** Resolves at the end of the pass that is under way, or of the next; or when the signal aborts. */
  async next(signal: AbortSignal): Promise<void> {
    const aborted = Promise.withResolvers<void>();
    const onAbort = (): void => aborted.resolve();
    signal.addEventListener('abort', onAbort, { once: true });
    await Promise.race([this.ended.promise, aborted.promise]);
    signal.removeEventListener('abort', onAbort);
  }

  /** Until the signal aborts. Rejects when an assertion fails, and for nothing else. */
  async run(signal: AbortSignal): Promise<void> {
    const { pass, atLeisure, resyncPeriodMs: resyncPeriodMs, clock, logger } = this.options;
    let failures = 0;
    let retries = 0;
    while (!signal.aborted) {
      this.wake = new AbortController();
      const beganAtMs = clock.monotonicMs();
      const isLook = beganAtMs >= this.lookDueAtMs;
      if (isLook) this.lookDueAtMs = beganAtMs + resyncPeriodMs;
      try {
        await pass(isLook, signal);
        failures = 0;
      } catch (error) {
        if (signal.aborted) return;
        if (error instanceof AssertionError) throw error;
        // It may not have come to look at everything.
        if (isLook) this.lookDueAtMs = Number.NEGATIVE_INFINITY;
        failures += 1;
        logger.warn('network.pass-failed', { failures, error: String(error) });
      }
      this.ended.resolve();
      this.ended = Promise.withResolvers<void>();
      const woken = AbortSignal.any([signal, this.wake.signal]);
      if (failures === 0) await atLeisure(woken);
      // A look that took longer than its period is followed by a pause too.
      const untilLookMs = Math.ceil(this.lookDueAtMs - clock.monotonicMs());
      const idleMs = untilLookMs > 0 ? untilLookMs : RETRY_FIRST_MS;
      retries = failures > 0 || this.options.isIncomplete?.() === true ? retries + 1 : 0;
      const retryMs = Math.min(RETRY_FIRST_MS * 2 ** (retries - 1), RETRY_LAST_MS);
      await clock.sleep(retries === 0 ? idleMs : retryMs, woken);
    }
  }
}
