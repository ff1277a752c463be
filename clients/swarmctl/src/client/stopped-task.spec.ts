import { aTask } from '@skep/objects/testing';
import { expect, it } from 'vitest';
import { findTaskEnd } from './stopped-task.ts';

it.each([
  [{ error: 'interrupted: its node is drained' }, 'stopped'],
  [{ causedByNode: true }, 'stopped'],
  [{}, 'exited'],
])('tells a stop from an exit with the same code: %j', async (more, end) => {
  const status = { state: 'failed', container: { containerId: 'c', pid: 0, exitCode: 143 }, ...more };
  expect(await findTaskEnd({ control: { getTask: async () => ({ task: aTask({ status }) }) } }, 't')).toBe(end);
});
