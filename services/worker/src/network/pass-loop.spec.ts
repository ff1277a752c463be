import { assert } from '@skep/base';
import type { Logger } from '@skep/ports';
import { VirtualClock } from '@skep/testing';
import { describe, expect, it } from 'vitest';
import { PassLoop } from './pass-loop.ts';

const silent: Logger = { debug: () => {}, info: () => {}, warn: () => {}, error: () => {}, child: () => silent };

const atLeisure = async (): Promise<void> => {};

function begin(outcomes: readonly ('ok' | 'fails')[]) {
  const clock = new VirtualClock();
  const passesAtMs: number[] = [];
  const looksAtMs: number[] = [];
  const pass = async (isLook: boolean): Promise<void> => {
    passesAtMs.push(clock.monotonicMs());
    if (isLook) looksAtMs.push(clock.monotonicMs());
    if (outcomes[passesAtMs.length - 1] === 'fails') throw new Error('the kernel said no');
  };
  const stop = new AbortController();
  const loop = new PassLoop({ pass, atLeisure, resyncPeriodMs: 25_000, clock, logger: silent });
  const running = loop.run(stop.signal);
  return { clock, loop, passesAtMs, looksAtMs, end: () => (stop.abort(), running) };
}

describe('the loop of passes', () => {
  it('goes at once when asked, and looks when that is due, whatever passes there are in between', async () => {
    const { clock, loop, passesAtMs, looksAtMs, end } = begin([]);
    for (const waitMs of [24_000, 24_000, 24_000]) {
      await clock.advance(waitMs);
      loop.request();
      await clock.settle();
    }
    await end();
    expect(passesAtMs).toEqual([0, 24_000, 25_000, 48_000, 50_000, 72_000]);
    expect(looksAtMs).toEqual([0, 25_000, 50_000]);
  });

  it('looks at once when asked to, also when a look is under way', async () => {
    const clock = new VirtualClock();
    const looks: boolean[] = [];
    const stop = new AbortController();
    const pass = async (isLook: boolean): Promise<void> => {
      looks.push(isLook);
      if (looks.length === 1) loop.requestResync();
    };
    const loop = new PassLoop({ pass, atLeisure, resyncPeriodMs: 25_000, clock, logger: silent });
    const running = loop.run(stop.signal);
    await clock.settle();
    loop.request();
    await clock.settle();
    stop.abort();
    await running;
    expect(looks).toEqual([true, true, false]);
  });

  it('tries again soon after a failure, ever more slowly', async () => {
    const { clock, passesAtMs, looksAtMs, end } = begin(['fails', 'fails', 'fails', 'ok']);
    for (let step = 0; step < 10; step += 1) await clock.advance(250);
    await end();
    expect(passesAtMs).toEqual([0, 250, 750, 1_750]);
    // None of those that failed has seen everything.
    expect(looksAtMs).toEqual(passesAtMs);
  });

  it('ends with an assertion that fails', async () => {
    const pass = async (): Promise<void> => assert(false, 'a mistake of ours');
    const loop = new PassLoop({ pass, atLeisure, resyncPeriodMs: 1, clock: new VirtualClock(), logger: silent });
    await expect(loop.run(new AbortController().signal)).rejects.toThrow('a mistake of ours');
  });
});
