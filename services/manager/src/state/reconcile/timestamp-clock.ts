import type { Clock, Logger } from '@skep/ports';
import { SteadyClock } from './steady-clock.ts';

/**
 * The clock for timestamps that controllers compare with their SteadyClock. While that ignores a step, this one gives
 * the later of the two times. Whichever turns out to be right, an event then never looks older than it is: a new task
 * does not pass for stable, and a lost node's tasks are not replaced early.
 */
export class TimestampClock implements Clock {
  readonly machine: Clock;
  readonly steady: SteadyClock;

  constructor(dependencies: { readonly clock: Clock; readonly logger: Logger }) {
    this.machine = dependencies.clock;
    this.steady = new SteadyClock(dependencies);
  }

  monotonicMs(): number {
    return this.machine.monotonicMs();
  }

  sleep(durationMs: number, signal: AbortSignal): Promise<void> {
    return this.machine.sleep(durationMs, signal);
  }

  wallTimeMs(): number {
    return Math.max(this.machine.wallTimeMs(), this.steady.wallTimeMs());
  }
}

/** The machine's own wall time, for credentials, the deadlines of calls, and comparisons with other machines. */
export function machineTimeMs(clock: Clock): number {
  return (clock instanceof TimestampClock ? clock.machine : clock).wallTimeMs();
}

/** The time to compare timestamps with, so that a step forward does not end a lease or a stability check at once. */
export function steadyTimeMs(clock: Clock): number {
  return (clock instanceof TimestampClock ? clock.steady : clock).wallTimeMs();
}

/** The timeout to judge by. It is 0, for none, until a whole one has passed since the last step of the clock. */
export function timeoutSinceStepMs(clock: Clock, timeoutMs: number): number {
  const steady = clock instanceof TimestampClock ? clock.steady : clock;
  return steady instanceof SteadyClock && steady.steadyForMs() < timeoutMs ? 0 : timeoutMs;
}
