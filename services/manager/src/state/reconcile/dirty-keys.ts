import type { Clock } from '@skep/ports';

/** Stands for every key: what a new leader starts from. */
export const ALL_KEYS = '*';

/** Given as a reason, since the one that is made without costs a stack trace each time. */
const WOKEN = 'woken';

/**
 * The keys that wait to be reconciled, with a wake-up for the loop that serves them. A set, so that a thousand
 * events for one key cost one pass; bounded by the number of keys there are.
 */
export class DirtyKeys {
  private keys = new Set<string>();
  private wake: (() => void) | undefined;
  /** Listened to once for all waits: a listener each time is most of what a heartbeat costs. */
  private followed: AbortSignal | undefined;

  mark(key: string): void {
    this.keys.add(key);
    this.wake?.();
  }

  /** The key was reconciled for another reason. */
  forget(key: string): void {
    this.keys.delete(key);
  }

  get isEmpty(): boolean {
    return this.keys.size === 0;
  }

  /** Takes all marked keys. */
  take(): ReadonlySet<string> {
    const taken = this.keys;
    this.keys = new Set();
    return taken;
  }

  /**
   * Resolves once a key is marked, the signal aborts, or the time is over; at once when one is marked already.
   */
  async wait(
    timeout: { readonly clock: Clock; readonly durationMs: number } | undefined,
    signal: AbortSignal,
  ): Promise<void> {
    if (!this.isEmpty || signal.aborted) return;
    if (this.followed !== signal) {
      this.followed = signal;
      signal.addEventListener('abort', () => this.wake?.(), { once: true });
    }
    // Only for a timeout: thousands of sessions wait without one, and are woken by every heartbeat.
    const over = timeout === undefined ? undefined : new AbortController();
    await new Promise<void>((resolve) => {
      const done = (): void => {
        // Called a second time when the sleep ends, which may be in the midst of the next wait.
        if (this.wake !== done) return;
        this.wake = undefined;
        over?.abort(WOKEN);
        resolve();
      };
      this.wake = done;
      if (timeout !== undefined && over !== undefined) {
        void timeout.clock.sleep(timeout.durationMs, over.signal).then(done);
      }
    });
  }
}
