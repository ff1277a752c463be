import type { Clock, Logger } from '@skep/ports';

/** How long a step of the wall clock must last before it is followed. */
export const STEP_HOLD_MS = 60_000;
/** Smaller steps are followed at once. The clocks of two managers may differ by as much. */
const STEP_MS_MIN = 5_000;

/**
 * A clock whose wall time ignores a step until it has lasted for a minute, and meanwhile continues from the old time.
 * A clock that is wrong for some seconds then makes no deadline expire and no schedule run.
 */
export class SteadyClock implements Clock {
  private readonly clock: Clock;
  private readonly logger: Logger;
  /** Wall time minus monotonic time. */
  private offsetMs: number;
  private steppedAtMs: number | undefined;
  /** The monotonic time at which a step was last seen. */
  private disputedAtMs = Number.NEGATIVE_INFINITY;
  private isLeading = true;

  constructor({ clock, logger }: { readonly clock: Clock; readonly logger: Logger }) {
    this.clock = clock;
    this.logger = logger;
    this.offsetMs = clock.wallTimeMs() - clock.monotonicMs();
  }

  /** Only a leader ignores steps, and only those of its own term. A follower reads the time too rarely to date one. */
  setLeading(isLeading: boolean): void {
    // Reading the time takes over any step from before the term.
    if (!this.isLeading) this.wallTimeMs();
    this.isLeading = isLeading;
  }

  monotonicMs(): number {
    return this.clock.monotonicMs();
  }

  sleep(durationMs: number, signal: AbortSignal): Promise<void> {
    return this.clock.sleep(durationMs, signal);
  }

  wallTimeMs(): number {
    const [wallMs, monotonicMs] = [this.clock.wallTimeMs(), this.clock.monotonicMs()];
    const stepMs = Math.round(wallMs - monotonicMs - this.offsetMs);
    if (this.isLeading && Math.abs(stepMs) > STEP_MS_MIN) {
      if (this.steppedAtMs === undefined) this.logger.warn('clock-stepped', { stepMs });
      this.disputedAtMs = monotonicMs;
      this.steppedAtMs ??= monotonicMs;
      if (monotonicMs - this.steppedAtMs < STEP_HOLD_MS) return wallMs - stepMs;
    }
    this.steppedAtMs = undefined;
    this.offsetMs = wallMs - monotonicMs;
    return wallMs;
  }

  /** For how long the wall time has been free of steps. The age of anything older may be wrong. */
  steadyForMs(): number {
    this.wallTimeMs();
    return this.monotonicMs() - this.disputedAtMs;
  }

  /** The wall time, unless a step leaves open which time is right. */
  undisputedTimeMs(): number | undefined {
    const nowMs = this.wallTimeMs();
    return this.steppedAtMs === undefined ? nowMs : undefined;
  }
}
