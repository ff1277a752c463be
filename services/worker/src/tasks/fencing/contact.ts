import type { BootClock } from '@skep/ports';
import { type BootMoment, partitionedForMs } from '@skep/task-machine';

/** The time at which a message was sent to a manager. It becomes the last contact once the message is answered. */
export type ContactMark = BootMoment;

/**
 * Tracks when a manager last heard from this node. That is when the last answered message was sent. The answer's
 * arrival would be too late, since it may have waited in a buffer while this machine was suspended.
 */
export class Contact {
  private readonly clock: BootClock;
  private last: BootMoment | undefined;

  constructor(clock: BootClock) {
    this.clock = clock;
  }

  get record(): BootMoment | undefined {
    return this.last;
  }

  /** Restores the last contact that the previous process saved, unless there has been one since. */
  restore(record: BootMoment | undefined): void {
    this.last ??= record;
  }

  /** To be taken before a message is sent. */
  mark(): ContactMark {
    return { bootId: this.clock.bootId, sinceBootMs: this.clock.sinceBootMs() };
  }

  /** A manager has answered the message before which the mark was taken. */
  confirm(mark: ContactMark): void {
    if (partitionedForMs(this.last, mark) !== 0) this.last = mark;
  }

  partitionedMs(): number {
    return partitionedForMs(this.last, this.mark());
  }
}
