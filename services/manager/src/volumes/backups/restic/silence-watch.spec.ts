import { afterEach, beforeEach, expect, it, vi } from 'vitest';
import { SilenceWatch } from './silence-watch.ts';

const MINUTE_MS = 60_000;
beforeEach(() => void vi.useFakeTimers());
afterEach(() => void vi.useRealTimers());

/** The minutes until a restic with this traffic is taken for silent. Undefined if it is not within an hour. */
function minutesUntilSilence(trafficAt, unreadBytes = 0) {
  let isSilent = false;
  const watch = new SilenceWatch({ limitMs: 10 * MINUTE_MS, onSilence: () => (isSilent = true) });
  watch.output = { readableLength: unreadBytes };
  for (let minutes = 1; minutes <= 60; minutes += 1) {
    vi.advanceTimersByTime(MINUTE_MS);
    if (isSilent) return minutes;
    expect(watch.take(`skep-traffic ${trafficAt(minutes)}`)).toBe(true);
  }
  return undefined;
}

const perMinute = (read, written) => (minutes) => `${minutes * read} ${minutes * written}`;

it('ends a restic that only refreshes its lock and prints its status', () => {
  expect(minutesUntilSilence(perMinute(2_000, 40_000))).toBe(10);
});

it.each([
  ['is on a slow line', perMinute(60_000, 0), 0],
  ['writes the same data again and again', perMinute(0, 1e8), 0],
  ['waits for the reader of its output', perMinute(0, 0), 1],
  ['has ended', () => ' ', 0],
])('leaves one alone that %s', (_, trafficAt, unreadBytes) => {
  expect(minutesUntilSilence(trafficAt, unreadBytes)).toBeUndefined();
});
