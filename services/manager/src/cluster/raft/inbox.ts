import type { Message, RaftId } from '@skep/raft';
import { INBOX_MESSAGES_MAX, TICKS_WAITING_MAX } from './limits.ts';
import type { ReceivedSnapshot } from './received-snapshot.ts';
import type { TickPace } from './tick-pace.ts';

/** Something that happened outside the loop, other than messages and ticks. */
export type InboxEvent =
  | { readonly kind: 'peer-disconnected' | 'messages-dropped'; readonly peer: RaftId }
  | { readonly kind: 'snapshot-sent'; readonly peer: RaftId; readonly outcome: 'finished' | 'failed' }
  | { readonly kind: 'snapshot-received'; readonly snapshot: ReceivedSnapshot }
  | { readonly kind: 'task'; readonly run: () => void }
  /** Something beside the loop failed in a way that nothing can go on after. */
  | { readonly kind: 'failed'; readonly error: unknown };

const NOTHING: readonly never[] = [];

/**
 * What waits for the loop. Messages are refused when full; ticks are counted, not queued; events are few: each stems
 * from a peer, of which there are a handful, or from one of the driver's own tasks.
 */
export class Inbox {
  private readonly pace: TickPace;
  private messages: Message[] = [];
  private events: InboxEvent[] = [];
  private ticks = 0;
  private isRung = false;
  private ring: (() => void) | undefined;

  constructor(pace: TickPace) {
    this.pace = pace;
  }

  /** Queues all of the messages or none, so that their order is kept. */
  pushMessages(messages: readonly Message[]): boolean {
    if (this.messages.length + messages.length > INBOX_MESSAGES_MAX) return false;
    for (const message of messages) this.messages.push(message);
    this.pace.noteMessages(messages);
    this.notify();
    return true;
  }

  pushEvent(event: InboxEvent): void {
    this.events.push(event);
    this.wake();
  }

  pushTicks(count: number): void {
    this.ticks += count;
    this.notify();
  }

  /** Wakes the loop for work that is kept elsewhere: proposals, reads, the end. */
  wake(): void {
    this.pace.noteWork();
    this.notify();
  }

  /** Resolves once there is work, in a later turn of the event loop. Only the Raft loop may call it. */
  wait(): Promise<void> {
    return new Promise((ring) => {
      if (this.isRung) this.ringSoon(ring);
      else this.ring = ring;
    });
  }

  takeMessages(): readonly Message[] {
    const { messages } = this;
    if (messages.length === 0) return NOTHING;
    this.messages = [];
    return messages;
  }

  takeEvents(): readonly InboxEvent[] {
    const { events } = this;
    if (events.length === 0) return NOTHING;
    this.events = [];
    return events;
  }

  /** The ticks since the loop last took any. There are many only when the disk holds the loop up. */
  get ticksWaiting(): number {
    return this.ticks;
  }

  takeTicks(): number {
    const ticks = Math.min(this.ticks, TICKS_WAITING_MAX);
    this.ticks = 0;
    return ticks;
  }

  private notify(): void {
    this.isRung = true;
    if (this.ring !== undefined) this.ringSoon(this.ring);
  }

  /** Whatever arrives in this turn of the event loop goes into one batch. */
  private ringSoon(ring: () => void): void {
    this.ring = undefined;
    setImmediate(() => {
      this.isRung = false;
      ring();
    });
  }
}
