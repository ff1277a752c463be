import { describe, expect, it } from 'vitest';
import { inParallel } from './in-parallel.ts';

describe('inParallel', () => {
  it('runs every item with bounded concurrency, and returns the failures', async () => {
    let underWay = 0;
    let most = 0;
    const done: number[] = [];
    const failures = await inParallel([1, 2, 3, 4, 5, 6, 7], 3, async (item) => {
      underWay += 1;
      most = Math.max(most, underWay);
      await Promise.resolve();
      underWay -= 1;
      if (item === 4) throw new Error('four');
      done.push(item);
    });
    expect(done.sort()).toEqual([1, 2, 3, 5, 6, 7]);
    expect(most).toBe(3);
    expect(failures).toEqual([new Error('four')]);
  });
});
