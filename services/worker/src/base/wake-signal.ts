import type { Clock } from '@skep/ports';

/**
 * A flag that one loop waits for. It stays raised until the loop next waits, and raising it twice wakes the loop once.
 * The loop must therefore read the current state, and not count wake-ups.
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
   * Waits until the flag is raised, the timeout passes or the signal aborts. Returns whether the flag was raised, and
   * lowers it.
   */
  async wait(timeoutMs: number, signal: AbortSignal): Promise<boolean> {
    if (!this.raised && !signal.aborted) {
      const woken = new AbortController();
      // Without a reason, abort() would create an error with a stack trace each time, which is slow.
      this.onRaise = () => woken.abort('woken');
      // Each heartbeat waits here twice, and `AbortSignal.any` costs several times as much as a listener.
      const { onRaise } = this;
      signal.addEventListener('abort', onRaise);
      await this.clock.sleep(timeoutMs, woken.signal);
      signal.removeEventListener('abort', onRaise);
      this.onRaise = () => {};
    }
    const wasRaised = this.raised;
    this.raised = false;
    return wasRaised;
  }
}
