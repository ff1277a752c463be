import type { Clock } from '@skep/ports';
import type { SimProcess } from './sim-process.ts';
import type { SimScheduler } from './sim-scheduler.ts';

const EPOCH_MS = 1_700_000_000_000;
/** Of a clock that drifts, sums are rounded: what is left of a wait may be too short for time to go on. */
const SLEEP_MS_MIN = 0.001;

/**
 * The clock of one simulated machine. It runs faster or slower than true time, and its wall time jumps as when it is
 * set. Monotonic time drifts with it, but never jumps.
 */
export class SimMachineClock {
  private readonly scheduler: SimScheduler;
  private rate = 1;
  private localMs = 0;
  private sinceMs = 0;
  private wallOffsetMs = 0;

  constructor(scheduler: SimScheduler) {
    this.scheduler = scheduler;
  }

  monotonicMs(): number {
    return this.localMs + (this.scheduler.nowMs - this.sinceMs) * this.rate;
  }

  wallTimeMs(): number {
    return Math.floor(EPOCH_MS + this.monotonicMs() + this.wallOffsetMs);
  }

  /** Its seconds in a true second. Sleeps that are under way keep their end. */
  drift(rate: number): void {
    this.localMs = this.monotonicMs();
    this.sinceMs = this.scheduler.nowMs;
    this.rate = rate;
  }

  jump(byMs: number): void {
    this.wallOffsetMs += byMs;
  }

  /** The clock as a process on the machine sees it. */
  of(process: SimProcess): Clock {
    const sleepers = new WeakMap<AbortSignal, Set<() => void>>();
    return {
      monotonicMs: () => this.monotonicMs(),
      wallTimeMs: () => this.wallTimeMs(),
      sleep: (durationMs, signal) =>
        signal.aborted ? Promise.resolve() : this.sleep(process, durationMs, sleepersOn(signal, sleepers)),
    };
  }

  private sleep(process: SimProcess, durationMs: number, sleepers: Set<() => void>): Promise<void> {
    return new Promise((resolve) => {
      const wake = (): void => {
        event.run = undefined;
        sleepers.delete(wake);
        resolve();
      };
      const delayMs = durationMs <= 0 ? 0 : Math.max(SLEEP_MS_MIN, durationMs);
      const event = this.scheduler.schedule(delayMs / this.rate, process, wake);
      sleepers.add(wake);
    });
  }
}

/** Whom a signal wakes. One listener for all: to add one for each sleep costs more than the rest of it. */
function sleepersOn(signal: AbortSignal, known: WeakMap<AbortSignal, Set<() => void>>): Set<() => void> {
  const found = known.get(signal);
  if (found !== undefined) return found;
  const sleepers = new Set<() => void>();
  known.set(signal, sleepers);
  signal.addEventListener('abort', () => {
    for (const wake of sleepers) wake();
  });
  return sleepers;
}
