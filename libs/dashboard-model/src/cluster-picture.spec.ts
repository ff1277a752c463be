import { aNode, aService, aTask } from '@skep/objects/testing';
import { expect, it } from 'vitest';
import { ClusterPicture } from './cluster-picture.ts';
import { toNodeSummary, toServiceSummary, toTaskRow } from './summaries.ts';

const node = toNodeSummary(aNode({ id: 'n1', description: { hostname: 'alpha' } }));
const web = { ...toServiceSummary(aService({ id: 's1' })), name: 'web', replicas: 3 };
const row = (id, parts = {}) =>
  toTaskRow(
    aTask({
      id,
      serviceId: 's1',
      slot: 1,
      nodeId: 'n1',
      desiredState: 'running',
      status: { state: 'running' },
      ...parts,
    }),
  );
const ids = (tasks) => tasks.map(({ id }) => id);

function pictureOf(...tasks) {
  const picture = new ClusterPicture();
  picture.apply({ nodes: [node], services: [web], tasks });
  return picture;
}

it('finds tasks by service and by node', () => {
  const picture = pictureOf(row('a'), row('b', { nodeId: 'n2' }), row('c', { serviceId: 's2' }));
  expect(ids(picture.tasksOfService('s1'))).toEqual(['a', 'b']);
  expect(ids(picture.tasksOnNode('n1'))).toEqual(['a', 'c']);
  expect(picture.tasksOnNode('unknown')).toEqual([]);
});

it('moves a task to its node when it is assigned, and keeps one copy of a repeated row', () => {
  const picture = pictureOf(row('a', { nodeId: '', status: { state: 'pending' } }));
  picture.apply({ tasks: [row('a'), row('a')] });
  expect(picture.tasksOnNode('')).toEqual([]);
  expect(picture.tasksOnNode('n1')).toMatchObject([{ id: 'a', state: 'running' }]);
  expect(picture.tasksOfService('s1')).toMatchObject([{ id: 'a', state: 'running' }]);
});

it('removes objects of every kind, and ignores an unknown ID', () => {
  const picture = pictureOf(row('a'), row('b'));
  picture.apply({ removedIds: ['a', 'n1', 's1', 'unknown'] });
  expect([...picture.nodes.keys(), ...picture.services.keys(), ...picture.tasks.keys()]).toEqual(['b']);
  expect(ids(picture.tasksOfService('s1'))).toEqual(['b']);
  expect(ids(picture.tasksOnNode('n1'))).toEqual(['b']);
});

it.each([
  ['web.2', { slot: 2 }],
  ['web.alpha', { slot: 0 }],
  ['web.0123456789ab', { slot: 0, nodeId: '0123456789abcdef' }],
  ['(removed).1', { serviceId: 'gone' }],
])('names a task %s', (name, parts) => {
  const picture = pictureOf(row('a', parts));
  expect(picture.nameOfTask(picture.tasks.get('a'))).toBe(name);
});
