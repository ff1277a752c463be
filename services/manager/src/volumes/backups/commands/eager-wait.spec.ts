import { expect, it } from 'vitest';
import { waitEagerly } from './eager-wait.ts';

it.each([
  ['finds an early end soon', 230, 60_000, true, 300],
  ['looks at the usual period later', 3_100, 60_000, true, 3_500],
  ['gives up at the limit', 99_000, 60_000, false, 60_000],
  ['gives up at a short limit', 99_000, 1_000, false, 1_000],
  ['looks once without any time', 99_000, 0, false, 0],
])('%s', async (_, holdsAtMs, limitMs, wanted, endsAtMs) => {
  let nowMs = 0;
  const waitUntil = async (condition, waitMs, periodMs) => {
    for (const lastMs = nowMs + waitMs; !condition(); nowMs += periodMs) if (nowMs >= lastMs) return false;
    return true;
  };
  expect([await waitEagerly({ waitUntil }, () => nowMs >= holdsAtMs, limitMs, 500), nowMs]).toEqual([wanted, endsAtMs]);
});
