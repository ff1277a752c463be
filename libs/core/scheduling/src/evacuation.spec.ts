import { aCluster, aNode, aService, aTask } from '@skep/objects/testing';
import { Store } from '@skep/store';
import { expect, it } from 'vitest';
import { computePlacements } from './compute-placements.ts';

const node = aNode({
  evacuation: { bootId: 'boot1', startedAtMs: 1, durationMs: 60_000 },
  description: { volumes: { names: ['data'] } },
});
const mounting = (source) => ({ container: { mounts: [{ type: 'volume', source, target: '/d', readOnly: false }] } });

it.each([
  ['no replicated task', {}, 'no suitable node (1 node about to reboot)'],
  ['no task with a new volume', { spec: mounting('new') }, 'no suitable node (1 node about to reboot)'],
  ['a global task', { slot: 0, nodeId: node.id }, 'assigned'],
  ['a task whose volume it has', { spec: mounting('data') }, 'assigned'],
])('a node that is evacuated takes %s', (_name, given, want) => {
  const service = aService({ spec: { task: given.spec ?? {} } });
  const task = aTask({ serviceId: service.id, nodeId: '', networks: [], status: { state: 'pending' }, ...given });
  const objects = { cluster: aCluster(), node, service, task };
  const actions = Object.entries(objects).map(([kind, object]) => ({ action: 'create', kind, object }));
  const store = new Store();
  store.apply(1, { preconditions: [], actions, atMs: 1 });
  const { status } = computePlacements(store, 1_000).changes[0].actions[0].object;
  expect(status.error || status.state).toBe(want);
});
