import { expect, it, vi } from 'vitest';
import { repeat } from './repeat.ts';

const failingOnce = () => vi.fn().mockRejectedValueOnce(new Error('no leader')).mockResolvedValue('done');

it('repeats until there is a result, even a falsy one', async () => {
  const results = [undefined, undefined, false, true];
  expect(await repeat({ pauseMs: 0 }, () => results.shift())).toBe(false);
});

it('goes on only after a tolerated error, and only until the timeout', async () => {
  const tolerant = { pauseMs: 0, tolerates: () => true };
  expect(await repeat(tolerant, failingOnce())).toBe('done');
  await expect(repeat({ pauseMs: 0 }, failingOnce())).rejects.toThrow('no leader');
  await expect(repeat({ ...tolerant, timeoutMs: 0 }, failingOnce())).rejects.toThrow('no leader');
});

it('ends a pause at the signal', async () => {
  const stop = new AbortController();
  const { signal } = stop;
  expect(await repeat({ pauseMs: 3_600_000, signal }, () => (signal.aborted ? 'stopped' : stop.abort()))).toBe(
    'stopped',
  );
});
