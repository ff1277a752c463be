import { VirtualClock } from '@skep/testing';
import { describe, expect, it } from 'vitest';
import { WakeSignal } from '../base/wake-signal.ts';
import { interruptible } from './interruptible.ts';

function begin(act: () => Promise<void>) {
  const clock = new VirtualClock();
  const wake = new WakeSignal(clock);
  const work = Promise.withResolvers<void>();
  const whole = interruptible(work.promise, { wake, act });
  return { clock, wake, work, whole };
}

describe('interruptible work', () => {
  it('runs the urgent action on every wake-up, and waits for a running one to finish', async () => {
    const done: string[] = [];
    const slow = Promise.withResolvers<void>();
    const { clock, wake, work, whole } = begin(async () => {
      done.push('begun');
      if (done.length > 2) await slow.promise;
      done.push('ended');
    });
    await clock.settle();
    expect(done).toEqual([]);
    wake.raise();
    await clock.settle();
    wake.raise();
    await clock.settle();
    expect(done).toEqual(['begun', 'ended', 'begun']);
    work.resolve();
    slow.resolve();
    await whole;
    expect(done).toEqual(['begun', 'ended', 'begun', 'ended']);
  });

  it('finishes before it rejects with the error of the urgent action', async () => {
    const { clock, wake, work, whole } = begin(() => Promise.reject(new Error('the kernel said no')));
    let hasEnded = false;
    const outcome = whole.catch(String).finally(() => {
      hasEnded = true;
    });
    wake.raise();
    await clock.settle();
    expect(hasEnded).toBe(false);
    work.resolve();
    expect(await outcome).toBe('Error: the kernel said no');
  });
});
