import { setImmediate as nextTurn } from 'node:timers/promises';
import { expect, it } from 'vitest';
import { LoopClock } from './loop-clock.ts';

const { signal } = new AbortController();

it.each(['inMemory', 'withRealIo'] as const)('%s wakes each sleeper at exactly its time', async (kind) => {
  const clock = LoopClock[kind]();
  const woken: number[] = [];
  await Promise.all([7, 2, 4].map((ms) => clock.sleep(ms, signal).then(() => woken.push(clock.monotonicMs()))));
  expect(woken).toEqual([2, 4, 7]);
});

it('stops once its last sleeper is aborted', async () => {
  const clock = LoopClock.inMemory();
  const stop = new AbortController();
  const sleeping = clock.sleep(60_000, stop.signal);
  stop.abort();
  await sleeping;
  for (let turn = 0; turn < 10; turn += 1) await nextTurn();
  expect(clock.monotonicMs()).toBe(1);
});
