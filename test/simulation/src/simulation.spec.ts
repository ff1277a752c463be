import { describe, expect, it } from 'vitest';
import { simulate } from './sim-run.ts';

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
});
