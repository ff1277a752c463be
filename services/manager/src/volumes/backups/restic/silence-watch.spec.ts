import { afterEach, beforeEach, expect, it, vi } from 'vitest';
import { SilenceWatch } from './silence-watch.ts';

const MINUTE_MS = 60_000;
beforeEach(() => void vi.useFakeTimers());
afterEach(() => void vi.useRealTimers());

/** The minutes until a restic that reads so much in each is taken for silent. Undefined if it is not within an hour. */
function minutesUntilSilence(bytesPerMinute, unreadBytes = 0) {
  let isSilent = false;
  const watch = new SilenceWatch({ limitMs: 10 * MINUTE_MS, onSilence: () => (isSilent = true) });
  watch.output = { readableLength: unreadBytes };
  for (let minutes = 1; minutes <= 60; minutes += 1) {
    vi.advanceTimersByTime(MINUTE_MS);
    if (isSilent) return minutes;
    expect(watch.take(`skep-traffic ${minutes * bytesPerMinute} ${minutes * 1e9}`)).toBe(true);
  }
  return undefined;
}

it('ends a restic that only refreshes its lock and prints its status', () => {
  expect(minutesUntilSilence(2_000)).toBe(10);
});

it('leaves one on a slow line alone', () => {
  expect(minutesUntilSilence(60_000)).toBeUndefined();
});

it('leaves one alone that waits for the reader of its output', () => {
  expect(minutesUntilSilence(0, 1)).toBeUndefined();
});
