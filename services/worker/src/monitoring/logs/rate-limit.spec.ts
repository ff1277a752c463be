import { VirtualClock } from '@skep/testing';
import { expect, it } from 'vitest';
import { RateLimit } from './rate-limit.ts';

it('limits concurrent callers to its rate in total, and allows only a short burst after idling', async () => {
  const clock = new VirtualClock();
  const limit = new RateLimit(clock, 1_000);
  const { signal } = new AbortController();
  let taken = 0;
  const take = async (): Promise<void> => {
    for (;;) {
      await limit.take(10, signal);
      taken += 10;
    }
  };
  await clock.advance(60_000);
  void take();
  void take();
  await clock.advance(10_000);
  expect(taken).toBeGreaterThan(9_900);
  expect(taken).toBeLessThan(10_300);
});
