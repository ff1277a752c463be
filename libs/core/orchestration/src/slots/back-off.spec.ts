import type { Task } from '@skep/contracts';
import { type ResolvedRestartPolicy, resolveRestartPolicy } from '@skep/objects';
import { aTask } from '@skep/objects/testing';
import fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { BACK_OFF_MS_MAX, computeBackOff, RESTART_HISTORY_MAX, STABLE_RUN_MS } from './back-off.ts';

const NOW = 10_000_000;
const DEFAULT_POLICY = resolveRestartPolicy(aTask().spec);

/** A task that has just failed after running for `ranForMs`, and after `inARow` consecutive restarts. */
function failed(inARow: number, ranForMs?: number, id = 'a'): Task {
  const runningSince = ranForMs === undefined ? {} : { runningSinceMs: NOW - ranForMs };
  return aTask({
    id,
    status: { state: 'failed', timestampMs: NOW, appliedAtMs: NOW, ...runningSince },
    restarts: { count: inARow, inARow },
  });
}

const waitAfter = (inARow: number, policy: Partial<ResolvedRestartPolicy> = {}, id = 'a') =>
  computeBackOff(failed(inARow, 10, id), { ...DEFAULT_POLICY, ...policy }, NOW);

describe('the wait before a restart', () => {
  it('is the delay of the policy, 5 s by default, the first time', () => {
    expect(waitAfter(0)).toEqual({ waitMs: 5_000, record: { count: 1, inARow: 1 }, isCrashLoop: false });
  });

  it.each([
    [1, 10_000],
    [2, 20_000],
    [3, 40_000],
    [6, 300_000],
    [1_000, 300_000],
  ])('after %s consecutive restarts is up to 20%% shorter than %s ms', (inARow, fullMs) => {
    const { waitMs, isCrashLoop } = waitAfter(inARow);
    expect(waitMs).toBeGreaterThan(fullMs * 0.8 - 1);
    expect(waitMs).toBeLessThanOrEqual(fullMs);
    expect(isCrashLoop).toBe(true);
  });

  it('is reset by a stable run, while the total restart count continues', () => {
    const { waitMs, record } = computeBackOff(failed(7, STABLE_RUN_MS), DEFAULT_POLICY, NOW);
    expect({ waitMs, record }).toEqual({ waitMs: 5_000, record: { count: 8, inARow: 1 } });
    expect(computeBackOff(failed(7, STABLE_RUN_MS - 1), DEFAULT_POLICY, NOW).record.inARow).toBe(8);
    expect(computeBackOff(failed(7), DEFAULT_POLICY, NOW).record.inARow).toBe(8);
  });

  it("grows even when the policy's delay is 0", () => {
    expect(waitAfter(0, { delayMs: 0 }).waitMs).toBe(0);
    expect(waitAfter(3, { delayMs: 0 }).waitMs).toBeGreaterThanOrEqual(6_400);
  });

  it.each([
    [10, 10],
    [4_000_000_000, RESTART_HISTORY_MAX],
  ])('with a limit of %s attempts in a window grows only after %s consecutive restarts', (maxAttempts, inARow) => {
    const limited = { maxAttempts, windowMs: 120_000 };
    expect(waitAfter(inARow - 1, limited)).toMatchObject({ waitMs: 5_000, isCrashLoop: false });
    const { waitMs, isCrashLoop } = waitAfter(inARow, limited);
    expect(waitMs).toBeGreaterThanOrEqual(8_000);
    expect(waitMs).toBeLessThanOrEqual(10_000);
    expect(isCrashLoop).toBe(true);
  });

  it('differs from task to task, so that replicas do not start together', () => {
    const waits = new Set(Array.from({ length: 50 }, (_, index) => waitAfter(4, {}, `task${index}`).waitMs));
    expect(waits.size).toBeGreaterThan(40);
  });

  it('is deterministic, at least the delay, and at most the larger of the delay and the backoff cap', () => {
    fc.assert(
      fc.property(fc.nat(1_000_000), fc.nat(100_000), fc.string({ minLength: 1 }), (delayMs, inARow, id) => {
        const { waitMs } = waitAfter(inARow, { delayMs }, id);
        expect(waitMs).toBeGreaterThanOrEqual(delayMs);
        expect(waitMs).toBeLessThanOrEqual(Math.max(delayMs, BACK_OFF_MS_MAX));
        expect(computeBackOff(failed(inARow, 10, id), { ...DEFAULT_POLICY, delayMs }, NOW + 60_000).waitMs).toBe(
          waitMs,
        );
      }),
    );
  });
});
