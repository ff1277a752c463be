import { VirtualClock } from '@skep/testing';
import { describe, expect, it } from 'vitest';
import { RegistrationPace } from './registration-pace.ts';

const never = new AbortController().signal;

describe('the rate limit on registrations', () => {
  it('allows a burst of three and then one every two seconds, for each node separately', async () => {
    const clock = new VirtualClock();
    const pace = new RegistrationPace(clock);
    let count = 0;
    const restart = async (): Promise<void> => {
      for (let at = 0; at < 6; at += 1) {
        await pace.turn('crashing', never);
        count += 1;
      }
    };
    const restarts = restart();
    const counts: number[] = [];
    for (let round = 0; round < 4; round += 1) {
      await clock.settle();
      counts.push(count);
      await pace.turn(`other${round}`, never);
      await clock.advance(2_000);
    }
    await restarts;
    expect(counts).toEqual([3, 4, 5, 6]);
  });

  it('does not charge an attempt that is aborted', async () => {
    const clock = new VirtualClock();
    const pace = new RegistrationPace(clock);
    for (let at = 0; at < 3; at += 1) await pace.turn('crashing', never);
    const gone = new AbortController();
    const waiting = pace.turn('crashing', gone.signal);
    gone.abort();
    await waiting;
    let isIn = false;
    const next = pace.turn('crashing', never).then(() => {
      isIn = true;
    });
    await clock.advance(2_000);
    expect(isIn).toBe(true);
    await next;
  });
});
