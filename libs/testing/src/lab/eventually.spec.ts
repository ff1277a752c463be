import { afterEach, beforeEach, describe, expect, it, vi } from 'vitest';
import { eventually } from './eventually.ts';

beforeEach(() => void vi.useFakeTimers().setTimerTickMode('nextTimerAsync'));
afterEach(() => void vi.useRealTimers());

describe('eventually', () => {
  it('returns the first answer after failures and falsehoods', async () => {
    let attempts = 0;
    const attempt = (): string | false => {
      attempts += 1;
      if (attempts === 1) throw new Error('not yet');
      return attempts > 2 && `attempt ${attempts}`;
    };
    expect(await eventually(attempt, { timeoutMs: 5_000, intervalMs: 1, what: 'an answer' })).toBe('attempt 3');
  });

  it('takes undefined and 0 for answers', async () => {
    expect(await eventually(() => undefined, { timeoutMs: 100, what: 'nothing' })).toBeUndefined();
    expect(await eventually(() => 0, { timeoutMs: 100, what: 'zero' })).toBe(0);
  });

  it('names what was awaited and repeats the last failure at the deadline', async () => {
    const refused = eventually(() => Promise.reject(new Error('connection refused')), {
      timeoutMs: 20,
      intervalMs: 5,
      what: 'a new leader',
    });
    await expect(refused).rejects.toMatchObject({
      code: 'deadline',
      message: expect.stringMatching(/^a new leader did not happen within 20 ms .*: connection refused$/) as string,
    });
  });

  it.each([
    [0, 50],
    [200, 400],
    [3_000, 1_000],
  ])('pauses after an attempt of %i ms for %i ms', async (attemptMs, pauseMs) => {
    const starts = [];
    const attempt = () => {
      starts.push(performance.now());
      vi.advanceTimersByTime(attemptMs);
      return starts.length === 2;
    };
    await eventually(attempt, { timeoutMs: 60_000, what: 'a second attempt' });
    expect(starts[1] - starts[0]).toBe(attemptMs + pauseMs);
  });

  it('gives up on an attempt that never ends', async () => {
    const hanging = eventually(() => new Promise(() => undefined), { timeoutMs: 20, what: 'an end' });
    await expect(hanging).rejects.toMatchObject({ code: 'deadline' });
  });
});
