import { setImmediate as nextTurn } from 'node:timers/promises';
import { describe, expect, it } from 'vitest';
import { Permits } from './permits.ts';

const never = new AbortController().signal;

/** Work that goes on until it is told to end. */
function work() {
  const { promise, resolve } = Promise.withResolvers<void>();
  return { act: () => promise, end: () => resolve() };
}

describe('permits', () => {
  it('let no more than their number work at a time, in the order of asking', async () => {
    const permits = new Permits(2);
    const started: number[] = [];
    const works = [work(), work(), work(), work()];
    const all = works.map(({ act }, index) =>
      permits.hold(never, async () => {
        started.push(index);
        await act();
      }),
    );
    await nextTurn();
    expect(started).toEqual([0, 1]);
    works[1]?.end();
    await all[1];
    await nextTurn();
    expect(started).toEqual([0, 1, 2]);
    for (const { end } of works) end();
    await Promise.all(all);
    expect(started).toEqual([0, 1, 2, 3]);
  });

  it('come back when the work fails', async () => {
    const permits = new Permits(1);
    await expect(permits.hold(never, async () => Promise.reject(new Error('no')))).rejects.toThrow('no');
    expect(await permits.hold(never, async () => 'yes')).toBe('yes');
  });

  it('are not taken by one who stopped waiting', async () => {
    const permits = new Permits(1);
    const first = work();
    const holding = permits.hold(never, first.act);
    const stop = new AbortController();
    const waiting = permits.hold(stop.signal, async () => 'never');
    stop.abort(new Error('given up'));
    await expect(waiting).rejects.toThrow('given up');
    first.end();
    await holding;
    expect(await permits.hold(never, async () => 'free')).toBe('free');
  });
});
