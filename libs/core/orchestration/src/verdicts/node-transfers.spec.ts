import { aNode, anId, aService, aTask } from '@skep/objects/testing';
import { expect, it } from 'vitest';
import { verdictOn } from '../../testing/verdict.ts';

const transfer = (doneBytes) => ({ doneBytes, totalBytes: 10, presentBytes: 0 });
const own = (doneBytes, status = {}) => ({ status: { state: 'preparing', transfer: transfer(doneBytes), ...status } });
const old = (status) => ({ specVersion: 1, spec: { container: { image: 'app:old' } }, status });
const ahead = (doneBytes, report = {}) =>
  old({ state: 'running', prepull: { orderedAtMs: 5, error: '', transfer: transfer(doneBytes), ...report } });

/** The wait begins at time 0. */
it.each([
  ['the furthest report of a node', [own(3), ahead(7), own(5)], [7]],
  ['a finished copy whose task runs', [own(10, { state: 'running', runningSinceMs: 1 })], [10]],
  ['a finished prefetch whose task has stopped', [{ ...ahead(10, { done: true }), desiredState: 'shutdown' }], [10]],
  ['no copy from before the wait', [own(10, { state: 'running', runningSinceMs: -1 })], undefined],
  ['no copy of the former image', [old(own(10).status)], undefined],
  ['no copy whose task is to stop', [{ ...own(3), desiredState: 'shutdown' }], undefined],
  ['no prefetch that has failed', [ahead(3, { done: true, error: 'no space' })], undefined],
  ['no prefetch of an earlier update', [ahead(10, { orderedAtMs: 1 })], undefined],
  ['no prefetch of a paused update', [ahead(3)], undefined, 'paused'],
])('a waiting command is shown %s', (_, given, expected, state = 'updating') => {
  const { transfers } = verdictOn({
    service: aService({
      specVersion: 2,
      spec: { mode: { kind: 'replicated', replicas: 3 } },
      updateStatus: { state, startedAtMs: 5, message: '' },
    }),
    nodes: [aNode({ id: anId('n1') })],
    tasks: given.map((task, at) => aTask({ id: `t${at}`, slot: at + 1, nodeId: anId('n1'), specVersion: 2, ...task })),
  });
  expect(transfers?.items.map((item) => item.transfer.doneBytes)).toEqual(expected);
});
