import type { BootClock } from '@skep/ports';
import { type BootMoment, partitionedForMs } from '@skep/task-machine';

/** When a message to a manager was sent, until its answer says that it was heard. */
export type ContactMark = BootMoment;

/**
 * When a manager last knew that this node lives. Counted from when a message was sent that a manager has answered, not
 * from the answer: that may have waited in a buffer while this machine was suspended.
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

  /** Takes up what an earlier life of this process has noted. */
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
