import { expect, it } from 'vitest';
import { isAbandoned } from './repository-locks.ts';

const HOSTS = { all: ['up', 'down'], cleared: ['up'] };

it.each([
  [{ hostname: 'up', isExclusive: true }, true],
  [{ hostname: 'down' }, true],
  [{ hostname: 'down', isExclusive: true }, false],
  [{ hostname: 'laptop' }, false],
  [{ hostname: 'laptop', refreshedAtMs: -31 * 60_000 }, true],
])('takes the lock %j for abandoned: %s', (lock, expected) => {
  expect(isAbandoned({ isExclusive: false, refreshedAtMs: 0, ...lock }, HOSTS, 0)).toBe(expected);
});
