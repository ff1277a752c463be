import { VirtualClock } from '@skep/testing';
import { expect, it } from 'vitest';
import { DirtyKeys } from './dirty-keys.ts';

it('wakes a wait that follows at once on one with a time limit that was cut short', async () => {
  const keys = new DirtyKeys();
  const { signal } = new AbortController();
  const first = keys.wait({ clock: new VirtualClock(), durationMs: 60_000 }, signal);
  keys.mark('a');
  await first;
  expect([...keys.take()]).toEqual(['a']);
  const second = keys.wait(undefined, signal);
  // What the first wait has left behind runs now.
  await new Promise((resolve) => setImmediate(resolve));
  keys.mark('b');
  await second;
  expect([...keys.take()]).toEqual(['b']);
});
