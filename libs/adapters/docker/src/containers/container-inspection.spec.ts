import { expect, it } from 'vitest';
import { toInspection } from './container-inspection.ts';

it.each([
  ['paused', 0, undefined, 'starting'],
  ['running', 2, undefined, 'starting'],
  ['running', 3, undefined, 'unhealthy'],
  ['running', 1, 1, 'unhealthy'],
])('reads a %s container marked unhealthy after %i of %s failures as %s', (Status, FailingStreak, Retries, health) => {
  const State = { Status, Health: { Status: 'unhealthy', FailingStreak } };
  expect(toInspection({ State, Config: { Healthcheck: { Retries } } }).health).toBe(health);
});
