import { afterEach, beforeEach, expect, it, vi } from 'vitest';
import { PullWatch } from './pull-watch.ts';

beforeEach(() => void vi.useFakeTimers());
afterEach(() => void vi.useRealTimers());

it.each([
  { step: 'Waiting', otherSeconds: 600, abortedAfter: 900 },
  { step: 'Pulling fs layer', otherSeconds: 600, abortedAfter: 660 },
  { step: 'Waiting', otherSeconds: 0, abortedAfter: 300 },
  { step: 'Pulling fs layer', otherSeconds: 0, abortedAfter: 60 },
  { step: 'Downloading', otherSeconds: 600, abortedAfter: 60 },
])('gives up at "$step" after $abortedAfter s beside a download of $otherSeconds s', (given) => {
  const activity = { moves: 0 };
  const [watch, other] = [1, 2].map(() => new PullWatch(new AbortController().signal, 60_000, activity));
  watch.note('done', 'Download complete');
  watch.note('layer', given.step);
  let seconds = 0;
  for (; !watch.signal.aborted; seconds += 1) {
    if (seconds < given.otherSeconds) other.note('large', 'Downloading');
    vi.advanceTimersByTime(1_000);
  }
  expect(seconds).toBe(given.abortedAfter);
});
