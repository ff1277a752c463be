import type { Clock } from '@skep/ports';

/**
 * A flag that one loop waits for. Raising it while nobody waits is not lost, and raising it twice is the same as once,
 * so whoever is woken must look at what is so, not count.
 */
export class WakeSignal {
  private raised = false;
  private onRaise: () => void = () => {};
  private readonly clock: Clock;

  constructor(clock: Clock) {
    this.clock = clock;
  }

  raise(): void {
    this.raised = true;
    this.onRaise();
  }

  /**
   * Resolves when it is raised, and lowers it; or when the time is over or the signal aborts. True when it was raised.
   */
  async wait(timeoutMs: number, signal: AbortSignal): Promise<boolean> {
    if (!this.raised && !signal.aborted) {
      const woken = new AbortController();
      // Without a reason one would be made each time, with its stack trace.
      this.onRaise = () => woken.abort('woken');
      await this.clock.sleep(timeoutMs, AbortSignal.any([woken.signal, signal]));
      this.onRaise = () => {};
    }
    const wasRaised = this.raised;
    this.raised = false;
    return wasRaised;
  }
}
