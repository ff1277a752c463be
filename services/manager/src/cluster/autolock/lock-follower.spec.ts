import { VirtualClock } from '@skep/testing';
import { expect, it, vi } from 'vitest';
import { silentLogger } from '../../../testing/silent-logger.ts';
import { LockFollower } from './lock-follower.ts';

it('ignores the keys that a replay passes through, and pending ones', async () => {
  let autolock = { enabled: true, unlockKey: 'old', pendingUnlockKey: '' };
  let onDisk = 'current';
  const written = [];
  const listeners = new Set<() => void>();
  const store = {
    view: { cluster: () => ({ autolock }) },
    subscribe: (listener) => {
      listeners.add(listener);
      return () => listeners.delete(listener);
    },
    rotateDataKey: vi.fn(),
    readBarrier: vi.fn(async () => {
      if (autolock.unlockKey === 'old') autolock = { enabled: true, unlockKey: 'current', pendingUnlockKey: 'next' };
    }),
  };
  const lock = {
    matches: async (key) => key === onDisk,
    follow: async (key) => {
      written.push(key);
      onDisk = key;
      return 'none';
    },
  };
  const end = new AbortController();
  const running = new LockFollower({ store, lock, clock: new VirtualClock(), logger: silentLogger() }).run(end.signal);
  await vi.waitFor(() => expect(written).toEqual(['current']));
  autolock = { enabled: true, unlockKey: 'next', pendingUnlockKey: '' };
  for (const listener of [...listeners]) listener();
  await vi.waitFor(() => expect(written).toEqual(['current', 'next']));
  end.abort();
  await running;
});
