import { aTask } from '@skep/objects/testing';
import { expect, it } from 'vitest';
import { currentTasks } from './current-tasks.ts';

it.each([
  { name: 'an updated replica', states: ['shutdown', 'shutdown', 'running'], want: [2] },
  { name: 'a migration', states: ['complete', 'complete'], want: [1] },
  { name: 'a crash loop that waits', states: ['failed', 'failed', 'ready'], nowMs: 1e9, want: [1, 2] },
  { name: 'a crash loop that runs', states: ['failed', 'failed', 'running'], want: [1, 2] },
  { name: 'a replica that crashed long ago', states: ['failed', 'running'], nowMs: 1e9, want: [1] },
])('picks the current tasks of $name', ({ states, nowMs = 0, want }) => {
  const tasks = states.map((state, at) => {
    const container = { containerId: 'c', pid: Number(state === 'running') };
    return aTask({ slot: 1, nodeId: 'n', meta: { createdAtMs: at }, status: { state, timestampMs: 0, container } });
  });
  expect(currentTasks(tasks, nowMs).map((task) => tasks.indexOf(task))).toEqual(want);
});
