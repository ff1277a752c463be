import { VirtualClock } from '@skep/testing';
import { expect, it, onTestFinished, vi } from 'vitest';
import { ProjectMounts } from './project-mounts.ts';

it('looks at the tasks only after one has changed', async () => {
  const [clock, stop, tasks] = [new VirtualClock(), new AbortController(), vi.fn(() => [])];
  onTestFinished(() => stop.abort());
  const mounts = new ProjectMounts({ clock, tasks, directory: '/nowhere' });
  void mounts.run(stop.signal);
  await clock.advance(5_000);
  tasks.mockClear();
  await clock.advance(600_000);
  expect(tasks).not.toHaveBeenCalled();
  mounts.noteTaskChange();
  await clock.settle();
  expect(tasks).toHaveBeenCalledTimes(2);
});
