import type { Clock } from '@skep/ports';
import { describe, expect, it, vi } from 'vitest';
import { whenListening } from './waiting-connections.ts';

/** A fake clock that advances only in `sleep`. */
function aClock(): Clock {
  let nowMs = 0;
  const now = (): number => nowMs;
  const sleep = async (durationMs: number): Promise<void> => {
    nowMs += durationMs;
  };
  return { monotonicMs: now, wallTimeMs: now, sleep };
}

describe('the wait for a container to listen', () => {
  it.each([
    { name: 'ends when its program listens', health: 'none', listensAtMs: 300, goneAtMs: Infinity, want: 300 },
    {
      name: 'times out if it never listens',
      health: 'none',
      listensAtMs: Infinity,
      goneAtMs: Infinity,
      want: 2_000,
    },
    { name: 'ends when the container ends', health: 'none', listensAtMs: Infinity, goneAtMs: 100, want: 100 },
    { name: 'is skipped if it has a health check', health: 'starting', listensAtMs: 300, goneAtMs: Infinity, want: 0 },
  ] as const)('$name', async ({ health, listensAtMs, goneAtMs, want }) => {
    const clock = aClock();
    const state = () => (clock.monotonicMs() >= goneAtMs ? undefined : clock.monotonicMs() >= listensAtMs);
    const isListening = vi.fn(async () => state());
    // The engine's resolver has a socket from the start.
    const tcpSocketCount = async () => (state() === undefined ? 0 : 1 + Number(state()));
    await whenListening({ isListening, tcpSocketCount }, clock, { pid: 7, health }, new AbortController().signal);
    expect(clock.monotonicMs()).toBe(want);
    expect(isListening.mock.calls.length).toBeLessThanOrEqual(2);
  });
});
