import { aNode, aService, aTask } from '@skep/objects/testing';
import { expect, it } from 'vitest';
import { describeInterruptions } from './node.ts';

it.each([
  [{}, true],
  [{ 'com.skep.attached-run': 'true' }, false],
])('warns that a drain stops a job, and offers "job run" if the job stays: %j', async (labels, isOffered) => {
  const task = { restart: { condition: 'none' } };
  const service = aService({ spec: { annotations: { labels }, mode: { kind: 'replicated-job' }, task } });
  const tasks = [aTask({ serviceId: service.id, status: { state: 'running' } })];
  const control = {
    getNode: async () => ({ node: aNode() }),
    listServices: async () => ({ services: [service], statuses: [], nextPageToken: '' }),
    listTasks: async () => ({ tasks, nextPageToken: '' }),
  };
  const [warning] = await describeInterruptions({ control }, 'n', undefined);
  expect([warning.includes('The drain stops it'), warning.includes('job run')]).toEqual([true, isOffered]);
});
