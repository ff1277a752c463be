import type { Clock } from '@skep/ports';

/** 24.8 days. Node takes a longer delay for one millisecond. */
const DELAY_MS_MAX = 2 ** 31 - 1;

/** The machine's clock. */
export class SystemClock implements Clock {
  monotonicMs(): number {
    return performance.now();
  }

  wallTimeMs(): number {
    return Date.now();
  }

  async sleep(durationMs: number, signal: AbortSignal): Promise<void> {
    for (let leftMs = durationMs; ; leftMs -= DELAY_MS_MAX) {
      await delay(Math.min(leftMs, DELAY_MS_MAX), signal);
      if (leftMs <= DELAY_MS_MAX || signal.aborted) return;
    }
  }
}

/** The one in node:timers/promises costs several times as much, and builds an error with a stack for each abort. */
function delay(durationMs: number, signal: AbortSignal): Promise<void> {
  if (signal.aborted) return Promise.resolve();
  return new Promise((resolve) => {
    const end = (): void => {
      clearTimeout(timer);
      signal.removeEventListener('abort', end);
      resolve();
    };
    // Node drops the fraction, and a caller that waits for a deadline would have to sleep again.
    const timer = setTimeout(end, Math.ceil(durationMs));
    signal.addEventListener('abort', end);
  });
}
