import { expect, it } from 'vitest';
import { checkLevelOff } from './level-off.ts';

const check = (...values) => checkLevelOff([{ resource: 'descriptors', owner: 'm1', values }]);

it('finds steady growth', () => {
  expect(check(30, 35, 40, 45, 50, 55)).toEqual(['descriptors of m1 grew from 42.5 to 52.5: 30 35 40 45 50 55']);
});

it('accepts growth that ends in the first third', () => {
  expect(check(10, 30, 50, 51, 50, 52)).toEqual([]);
});

it('accepts a single peak', () => {
  expect(check(30, 30, 30, 30, 30, 30, 30, 30, 90)).toEqual([]);
});

it('does not judge a short run', () => {
  expect(check(10, 50, 90)).toEqual([]);
});
