import { aCluster, aService, anId } from '@skep/objects/testing';
import { Store } from '@skep/store';
import { VirtualClock } from '@skep/testing';
import { describe, expect, it } from 'vitest';
import { copyOf, DryRun } from '../../api/operator/plans/dry-run.ts';
import { timeSliced } from './time-slice.ts';

/** Each of its steps takes 15 ms. */
function* work(clock: VirtualClock, steps: number): Generator<void, string, void> {
  for (let step = 0; step < steps; step += 1) {
    clock.stall(15);
    yield;
  }
  return 'done';
}

describe('long work in turns', () => {
  it('lets others do something after a few steps, and comes to its end', async () => {
    const clock = new VirtualClock();
    let others = 0;
    const count = (): void => {
      others += 1;
      if (others < 1_000) setImmediate(count);
    };
    setImmediate(count);
    const limit = { clock, endsAtMs: 1_000, signal: new AbortController().signal };
    expect(await timeSliced(work(clock, 10), limit)).toBe('done');
    expect(others).toBeGreaterThanOrEqual(4);
  });

  it('is given up when its time is over, or nobody waits for it any more', async () => {
    const clock = new VirtualClock();
    const { signal } = new AbortController();
    expect(await timeSliced(work(clock, 100), { clock, endsAtMs: 200, signal })).toBeUndefined();
    const gone = AbortSignal.abort();
    expect(await timeSliced(work(clock, 100), { clock, endsAtMs: 1e9, signal: gone })).toBeUndefined();
  });
});

describe('time-sliced work', () => {
  it('can be interrupted between services, and while the store is copied', () => {
    const store = new Store();
    const ids = Array.from({ length: 2_000 }, (_, at) => anId(`s${at}x`));
    const create = { action: 'create' } as const;
    const services = ids.map((id) => {
      const spec = { annotations: { name: id }, mode: { kind: 'replicated', replicas: 0 } } as const;
      return { ...create, kind: 'service', object: aService({ id, spec }) } as const;
    });
    const actions = [{ ...create, kind: 'cluster', object: aCluster() } as const, ...services];
    store.apply(1, { preconditions: [], actions, atMs: 1 });
    const copying = copyOf(store);
    let interruptions = 0;
    let step = copying.next();
    for (; step.done !== true; step = copying.next()) interruptions += 1;
    expect(interruptions).toBe(2);
    expect([...new DryRun(step.value, 1).run(1)].length).toBeGreaterThanOrEqual(ids.length);
  });
});
