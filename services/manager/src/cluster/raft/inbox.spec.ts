import type { Message } from '@skep/raft';
import { VirtualClock } from '@skep/testing';
import { describe, expect, it } from 'vitest';
import { Inbox } from './inbox.ts';
import { INBOX_MESSAGES_MAX, TICKS_WAITING_MAX } from './limits.ts';
import { TickPace } from './tick-pace.ts';

function messages(count: number): readonly Message[] {
  const message: Message = { kind: 'heartbeat', from: 'a', to: 'b', term: 1, commit: 0, readContext: '' };
  return Array.from({ length: count }, () => message);
}

describe('an inbox that nobody empties', () => {
  it('refuses messages beyond its bound, whole batches of them, until it is emptied', () => {
    const inbox = new Inbox(new TickPace(new VirtualClock(), 100));
    expect(inbox.pushMessages(messages(INBOX_MESSAGES_MAX - 1))).toBe(true);
    expect(inbox.pushMessages(messages(2))).toBe(false);
    expect(inbox.pushMessages(messages(1))).toBe(true);
    expect(inbox.pushMessages(messages(1))).toBe(false);
    expect(inbox.takeMessages()).toHaveLength(INBOX_MESSAGES_MAX);
    expect(inbox.pushMessages(messages(1))).toBe(true);
  });

  it('makes up for a few ticks alone', () => {
    const inbox = new Inbox(new TickPace(new VirtualClock(), 100));
    inbox.pushTicks(10 * TICKS_WAITING_MAX);
    expect(inbox.takeTicks()).toBe(TICKS_WAITING_MAX);
    expect(inbox.takeTicks()).toBe(0);
  });
});
