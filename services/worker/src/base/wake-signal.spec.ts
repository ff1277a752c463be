import { VirtualClock } from '@skep/testing';
import { describe, expect, it } from 'vitest';
import { WakeSignal } from './wake-signal.ts';

const never = new AbortController().signal;

describe('a wake signal', () => {
  it('wakes the one who waits', async () => {
    const wake = new WakeSignal(new VirtualClock());
    const waiting = wake.wait(1_000, never);
    wake.raise();
    expect(await waiting).toBe(true);
  });

  it('is not lost when it is raised before the wait, and counts once', async () => {
    const clock = new VirtualClock();
    const wake = new WakeSignal(clock);
    wake.raise();
    wake.raise();
    expect(await wake.wait(1_000, never)).toBe(true);
    const second = wake.wait(1_000, never);
    await clock.advance(1_000);
    expect(await second).toBe(false);
  });

  it('lets go when the signal aborts', async () => {
    const stop = new AbortController();
    const waiting = new WakeSignal(new VirtualClock()).wait(1_000, stop.signal);
    stop.abort();
    expect(await waiting).toBe(false);
  });
});
