import type { Clock } from '@skep/ports';

/** One message of an engine's log. `stamp` is its time in nanoseconds, in a form that sorts as text. */
export interface StampedMessage {
  readonly stream: string;
  readonly stamp: string;
  readonly timestampMs: number;
  readonly endsLine: boolean;
}

interface Newest {
  readonly message: StampedMessage;
  /** Messages with its stamp. The pieces of a long line share one. */
  readonly count: number;
  /** How many of those messages the engine has yet to send again in the current repetition. */
  toSkip: number;
}

/**
 * Engine 20.10 can open the new file twice when a log that is being followed rotates, and then sends its beginning
 * again. Such messages were written after following began, and are no newer than the last one of their stream.
 */
export class LogRepeats {
  private readonly clock: Pick<Clock, 'wallTimeMs'>;
  private readonly startedAtMs: number;
  private readonly newest = new Map<string, Newest>();

  constructor(clock: Pick<Clock, 'wallTimeMs'>) {
    this.clock = clock;
    this.startedAtMs = clock.wallTimeMs();
  }

  isRepeat(message: StampedMessage): boolean {
    const newest = this.newest.get(message.stream);
    if (newest !== undefined && this.mayRepeat(message, newest.message)) {
      if (message.stamp < newest.message.stamp) {
        newest.toSkip = newest.count;
        return true;
      }
      const isKnown = newest.toSkip > 0 || newest.message.endsLine;
      newest.toSkip = Math.max(0, newest.toSkip - 1);
      if (isKnown) return true;
    }
    const count = newest?.message.stamp === message.stamp ? newest.count + 1 : 1;
    this.newest.set(message.stream, { message, count, toSkip: 0 });
    return false;
  }

  /** An older stamp is no repetition if the clock, which the engine shares, has been set back. */
  private mayRepeat(message: StampedMessage, newest: StampedMessage): boolean {
    if (message.stamp > newest.stamp || message.timestampMs < this.startedAtMs) return false;
    return newest.timestampMs <= this.clock.wallTimeMs();
  }
}
