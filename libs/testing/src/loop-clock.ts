import type { Clock } from '@skep/ports';

interface Sleeper {
  readonly atMs: number;
  readonly wake: () => void;
}

/**
 * Virtual time that passes by itself: one millisecond per turn of the event loop, while anything sleeps. When the
 * machine is slow or stalls, this clock does too, so no timeout fires early. Use VirtualClock to step time by hand.
 */
export class LoopClock implements Clock {
  private nowMs = 0;
  private isTicking = false;
  private readonly sleepers = new Set<Sleeper>();
  private readonly epochMs: number;
  private readonly schedule: (tick: () => void) => void;

  private constructor(epochMs: number, schedule: (tick: () => void) => void) {
    this.epochMs = epochMs;
    this.schedule = schedule;
  }

  /** For code that works in memory: as fast as the event loop turns, and the same in every run. */
  static inMemory(): LoopClock {
    return new LoopClock(1_700_000_000_000, (tick) => setImmediate(tick));
  }

  /** For code with real sockets or files: never faster than real time, and starting now, since TLS checks dates. */
  static withRealIo(): LoopClock {
    return new LoopClock(Date.now(), (tick) => setTimeout(tick, 1));
  }

  monotonicMs(): number {
    return this.nowMs;
  }

  wallTimeMs(): number {
    return this.epochMs + this.nowMs;
  }

  sleep(durationMs: number, signal: AbortSignal): Promise<void> {
    if (signal.aborted) return Promise.resolve();
    return new Promise((resolve) => {
      const wake = (): void => {
        this.sleepers.delete(sleeper);
        signal.removeEventListener('abort', wake);
        resolve();
      };
      const sleeper = { atMs: this.nowMs + durationMs, wake };
      this.sleepers.add(sleeper);
      signal.addEventListener('abort', wake, { once: true });
      if (!this.isTicking) this.scheduleTick();
    });
  }

  private scheduleTick(): void {
    this.isTicking = this.sleepers.size > 0;
    if (!this.isTicking) return;
    this.schedule(() => {
      this.nowMs += 1;
      for (const sleeper of this.sleepers) if (sleeper.atMs <= this.nowMs) sleeper.wake();
      this.scheduleTick();
    });
  }
}
