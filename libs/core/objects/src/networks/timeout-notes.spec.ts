import { expect, it } from 'vitest';
import { timeoutNotes } from './timeout-notes.ts';

it("names each timeout and its option once, and none for a task's own 504", () => {
  const slow = { route: 'a.test/api', status: 504, timeout: { durationMs: 90_000, isIdleTimeout: false } };
  const call = { route: 'b.test', status: 504, timeout: { durationMs: 3_600_000, isIdleTimeout: true } };
  expect(timeoutNotes([slow, { route: 'c.test', status: 504 }, call, slow])).toEqual([
    expect.stringMatching(/^504 on a.test\/api: .* within 1m30s\. .* "timeout"\.$/),
    expect.stringMatching(/^504 on b.test: .* within 1h\. .* "idle-timeout"\.$/),
  ]);
});
