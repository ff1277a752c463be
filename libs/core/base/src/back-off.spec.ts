import { expect, it } from 'vitest';
import { backOffMs } from './back-off.ts';

it('doubles from the first pause to the longest, and stays there for any number of failures', () => {
  const counts = [0, 1, 2, 3, 4, 5_000];
  expect(counts.map((count) => backOffMs(count, 100, 500))).toEqual([0, 100, 200, 400, 500, 500]);
});
