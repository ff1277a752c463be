import { aNode, aService, aTask } from '@skep/objects/testing';
import { expect, it } from 'vitest';
import { evacuate } from './evacuate.ts';

const service = aService();
const old = aTask({ id: 'old', serviceId: service.id, nodeId: 'n1', status: { state: 'running' } });
const successor = (nodeId, state) => aTask({ id: 'new', replacesTaskId: 'old', nodeId, status: { state } });

/** Evacuates n1 with no time to wait, in a cluster that does not change. */
async function outcomeOf({ tasks = [old], deed = 'move', state = 'ready' }) {
  let node = aNode({ id: 'n1', description: { bootId: 'b' } });
  const other = aNode({ id: 'n2', description: { hostname: 'two' }, status: { state, address: '10.0.0.2' } });
  const control = {
    getNode: async () => ({ node }),
    listNodes: async () => ({ nodes: [node, other], nextPageToken: '' }),
    listServices: async () => ({ services: [service], statuses: [], nextPageToken: '' }),
    listTasks: async () => ({ tasks, nextPageToken: '' }),
    planChanges: async () => ({ versionIndex: 100, services: [{ tasks: [{ taskId: 'old', deed }] }] }),
    evacuateNode: async ({ durationMs }) => {
      node = { ...node, evacuation: durationMs === 0 ? undefined : { startedAtMs: 0, durationMs } };
      return { node };
    },
  };
  const error = await evacuate({ control }, 'n1', { timeoutMs: 0, report: () => undefined }).catch((cause) => cause);
  return { message: error?.message, isMarked: node.evacuation !== undefined };
}

it.each([
  ['waits for a task that the scheduler can place', {}, 'it has no replacement yet'],
  ['waits for a replacement to serve', { tasks: [old, successor('n2', 'running')] }, 'on two runs, but does not serve'],
  ['waits for the old task to stop', { tasks: [{ ...old, desiredState: 'shutdown' }] }, 'is stopping'],
  ['does not wait for a task without room', { tasks: [old, successor('', 'pending')], deed: 'wait' }, undefined],
  [
    'does not take an election for a lack of room',
    { tasks: [old, successor('', 'pending')], deed: 'wait', state: 'unknown' },
    'its replacement is pending',
  ],
])('an evacuation %s', async (_name, given, want) => {
  expect(await outcomeOf(given)).toEqual({ message: want && expect.stringContaining(want), isMarked: !want });
});
