import { assert } from '@skep/base';

/** At most so many at a time; the others wait in the order they came. */
export class Permits {
  private free: number;
  private readonly waiting: (() => void)[] = [];

  constructor(count: number) {
    assert(count > 0, `at least one permit is needed, not ${count}`);
    this.free = count;
  }

  /** Runs `act` when a permit is free. Rejects, without running it, when the signal aborts first. */
  async hold<T>(signal: AbortSignal, act: () => Promise<T>): Promise<T> {
    await this.take(signal);
    try {
      return await act();
    } finally {
      this.give();
    }
  }

  private async take(signal: AbortSignal): Promise<void> {
    signal.throwIfAborted();
    if (this.free > 0) {
      this.free -= 1;
      return;
    }
    await new Promise<void>((resolve, reject) => {
      const granted = (): void => {
        signal.removeEventListener('abort', onAbort);
        resolve();
      };
      const onAbort = (): void => {
        this.waiting.splice(this.waiting.indexOf(granted), 1);
        reject(signal.reason as Error);
      };
      this.waiting.push(granted);
      signal.addEventListener('abort', onAbort, { once: true });
    });
  }

  private give(): void {
    const next = this.waiting.shift();
    if (next === undefined) this.free += 1;
    else next();
  }
}
