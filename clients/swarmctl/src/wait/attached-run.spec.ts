import { aTask } from '@skep/objects/testing';
import { expect, it } from 'vitest';
import { JobTask, NotStarted } from './attached-run.ts';

it.each([
  ['created', 'orphaned', true],
  ['started', 'failed', true],
  ['started', 'orphaned', false],
  ['started', 'shutdown', false],
])('waiting until %s, takes a task that is %s for one that never ran: %s', async (stage, state, neverRan) => {
  const control = { listTasks: async () => ({ tasks: [aTask({ status: { state } })], nextPageToken: '' }) };
  const error = await new JobTask({ control }, 'job', {}, new AbortController().signal)
    .until(stage)
    .catch((thrown) => thrown);
  expect(error.message).toContain(neverRan ? 'did not start' : 'may have started');
  expect(error instanceof NotStarted).toBe(neverRan);
});
