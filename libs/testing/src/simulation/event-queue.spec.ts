import fc from 'fast-check';
import { expect, it } from 'vitest';
import { EventQueue, type TimedEvent } from './event-queue.ts';

/** Few delays, so that many events fall on one instant. */
const aStep = fc.record({ isPush: fc.boolean(), delayMs: fc.nat({ max: 3 }) });

it('gives the earliest event, and of one instant the one that was made first', () => {
  fc.assert(
    fc.property(fc.array(aStep, { maxLength: 200, size: 'max' }), (steps) => {
      const queue = new EventQueue<TimedEvent>();
      const waiting: TimedEvent[] = [];
      let nowMs = 0;
      for (const [sequence, { isPush, delayMs }] of steps.entries()) {
        const atMs = nowMs + delayMs;
        if (isPush) {
          queue.push({ atMs, sequence }, delayMs === 0);
          waiting.push({ atMs, sequence });
          continue;
        }
        const [first] = waiting.sort((a, b) => a.atMs - b.atMs || a.sequence - b.sequence);
        const due = first !== undefined && first.atMs <= atMs ? waiting.shift() : undefined;
        expect(queue.takeUntil(atMs)).toEqual(due);
        nowMs = due?.atMs ?? atMs;
      }
    }),
  );
});
