import { describe, expect, it } from 'vitest';
import { simulate } from './sim-run.ts';

/** Outside of the range of seeds.spec.ts. */
const SEEDS = [1_001, 1_002, 1_003];

describe('a simulated cluster', () => {
  it('does the same again from the same seed', async () => {
    for (const seed of [4, 30]) {
      const first = await simulate(seed);
      const second = await simulate(seed);
      expect(second.traceHash).toBe(first.traceHash);
      expect(second).toEqual(first);
    }
  });

  it('does something else from another seed', async () => {
    expect((await simulate(4)).traceHash).not.toBe((await simulate(5)).traceHash);
  });

  it.each(SEEDS)('keeps its promises under the faults of seed %d', async (seed) => {
    const { finding, isUndecided } = await simulate(seed);
    expect(finding, `to reproduce: npm run simulate -- --seed ${seed} --trace`).toBeUndefined();
    expect(isUndecided, 'whether what the clients saw was too hard to judge').toBe(false);
  });
});
