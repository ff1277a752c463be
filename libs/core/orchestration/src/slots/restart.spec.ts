import type { RestartPolicy, Task } from '@skep/contracts';
import { aService, anId, aTask } from '@skep/objects/testing';
import { Store } from '@skep/store';
import fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { computeRestart } from './restart.ts';
import { ServiceContext } from '../task-condition.ts';

type WindowPolicy = Required<Pick<RestartPolicy, 'delayMs' | 'windowMs' | 'maxAttempts'>>;

/** How many tasks with these lifetimes fail before the policy stops restarting. Undefined if it never stops. */
function attemptsOf(policy: WindowPolicy, lifetimesMs: readonly number[]): number | undefined {
  const service = aService({ spec: { task: { restart: policy } } });
  const history: Task[] = [];
  let now = 1_000_000;
  for (const [at, lifetimeMs] of lifetimesMs.entries()) {
    const verdict = computeRestart(
      new ServiceContext(new Store(), service, now, () => ''),
      history,
      service.specVersion,
    );
    if (verdict.kind === 'rest') return at;
    const { notBeforeMs, restarts } = verdict;
    const task = aTask({
      id: anId(`t${at}x`),
      meta: { createdAtMs: now },
      spec: service.spec.task,
      startNotBeforeMs: notBeforeMs,
      ...(restarts === undefined ? {} : { restarts }),
    });
    now = notBeforeMs + lifetimeMs;
    const status = { ...task.status, state: 'failed', appliedAtMs: now, runningSinceMs: notBeforeMs } as const;
    history.unshift({ ...task, status });
  }
  return undefined;
}

/** A reference model of `attemptsOf` in which each restart waits only for the policy's delay. */
function attemptsWithoutBackOff(
  { delayMs, windowMs, maxAttempts }: WindowPolicy,
  lifetimesMs: readonly number[],
): number | undefined {
  const endsMs: number[] = [];
  for (const lifetimeMs of lifetimesMs.slice(0, -1)) {
    const endMs = (endsMs.at(-1) ?? 0) + delayMs + lifetimeMs;
    const within = endsMs.filter((before) => before > endMs - windowMs);
    endsMs.push(endMs);
    if (within.length >= maxAttempts) return endsMs.length;
  }
  return undefined;
}

describe('a limit of restarts within a window', () => {
  it('is reached at the same attempt with and without backoff', () => {
    const aPolicy = fc.record({
      delayMs: fc.constantFrom(0, 500, 5_000),
      windowMs: fc.constantFrom(10_000, 60_000, 120_000),
      maxAttempts: fc.integer({ min: 1, max: 6 }),
    });
    const lifetimes = fc.array(fc.constantFrom(0, 100, 3_000, 20_000, 50_000, 70_000), { maxLength: 30 });
    fc.assert(
      fc.property(aPolicy, lifetimes, (policy, lifetimesMs) => {
        expect(attemptsOf(policy, lifetimesMs)).toBe(attemptsWithoutBackOff(policy, lifetimesMs));
      }),
      { numRuns: 500 },
    );
  });
});
