import { assert } from '@skep/base';
import type { Logger } from '@skep/ports';
import { VirtualClock } from '@skep/testing';
import { describe, expect, it } from 'vitest';
import { PassLoop } from './pass-loop.ts';

const silent: Logger = { debug: () => {}, info: () => {}, warn: () => {}, error: () => {}, child: () => silent };

const onIdle = async (): Promise<void> => {};

function begin(outcomes: readonly ('ok' | 'fails')[]) {
  const clock = new VirtualClock();
  const passesAtMs: number[] = [];
  const resyncsAtMs: number[] = [];
  const pass = async (isResync: boolean): Promise<void> => {
    passesAtMs.push(clock.monotonicMs());
    if (isResync) resyncsAtMs.push(clock.monotonicMs());
    if (outcomes[passesAtMs.length - 1] === 'fails') throw new Error('the kernel said no');
  };
  const stop = new AbortController();
  const loop = new PassLoop({ pass, onIdle, resyncPeriodMs: 25_000, clock, logger: silent });
  const running = loop.run(stop.signal);
  return { clock, loop, passesAtMs, resyncsAtMs, end: () => (stop.abort(), running) };
}

describe('the pass loop', () => {
  it('runs a pass at once on request, and resyncs on schedule regardless of other passes', async () => {
    const { clock, loop, passesAtMs, resyncsAtMs, end } = begin([]);
    for (const waitMs of [24_000, 24_000, 24_000]) {
      await clock.advance(waitMs);
      loop.request();
      await clock.settle();
    }
    await end();
    expect(passesAtMs).toEqual([0, 24_000, 25_000, 48_000, 50_000, 72_000]);
    expect(resyncsAtMs).toEqual([0, 25_000, 50_000]);
  });

  it('resyncs at once on request, even if requested during a resync', async () => {
    const clock = new VirtualClock();
    const resyncs: boolean[] = [];
    const stop = new AbortController();
    const pass = async (isResync: boolean): Promise<void> => {
      resyncs.push(isResync);
      if (resyncs.length === 1) loop.requestResync();
    };
    const loop = new PassLoop({ pass, onIdle, resyncPeriodMs: 25_000, clock, logger: silent });
    const running = loop.run(stop.signal);
    await clock.settle();
    loop.request();
    await clock.settle();
    stop.abort();
    await running;
    expect(resyncs).toEqual([true, true, false]);
  });

  it('retries a failed pass with exponential backoff', async () => {
    const { clock, passesAtMs, resyncsAtMs, end } = begin(['fails', 'fails', 'fails', 'ok']);
    for (let step = 0; step < 10; step += 1) await clock.advance(250);
    await end();
    expect(passesAtMs).toEqual([0, 250, 750, 1_750]);
    // A failed resync is incomplete, so each retry is a resync too.
    expect(resyncsAtMs).toEqual(passesAtMs);
  });

  it('rejects when an assertion fails', async () => {
    const pass = async (): Promise<void> => assert(false, 'a mistake of ours');
    const loop = new PassLoop({ pass, onIdle, resyncPeriodMs: 1, clock: new VirtualClock(), logger: silent });
    await expect(loop.run(new AbortController().signal)).rejects.toThrow('a mistake of ours');
  });
});
