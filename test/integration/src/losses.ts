// Assertions that nothing was lost. The suite never retries a file in which one of them has failed.
import { type LoadSummary, LOSS_MARK } from '@skep/testing';
import { expect } from 'vitest';

/** `lost` lists rows, writes or packets that are known to be gone. A question without an answer is not a loss. */
export function expectNoneLost(what: string, lost: readonly unknown[]): void {
  expect(lost, `${LOSS_MARK} ${what}`).toEqual([]);
}

/** Compares data that was read successfully with what was written. Read it outside of `eventually`. */
export function expectIntact(what: string, found: unknown, written: unknown): void {
  expect(found, `${LOSS_MARK} ${what}`).toEqual(written);
}

/** The requests of a load that were refused, reset, never answered, or answered with an error. */
export function lostRequests({ requests, failures, badStatusCount }: LoadSummary): string[] {
  const lost = failures.map(({ atMs, error }) => `${error} after ${atMs} ms`);
  if (badStatusCount > 0) lost.push(`${badStatusCount} of ${requests} answered with an error`);
  return lost;
}

/** Fails the test but does not throw, so that it can stand in a `finally` block without hiding another error. */
export function expectNoLostRequest(summary: LoadSummary, name = 'a load'): void {
  expect.soft(lostRequests(summary), `${LOSS_MARK} requests of ${name}`).toEqual([]);
}
