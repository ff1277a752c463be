import { aService, aTask } from '@skep/objects/testing';
import { expect, it } from 'vitest';
import { computeOutages } from './outages.ts';

const moves = { deed: 'move', reason: 'its node is down' };
const waits = (reason) => ({ deed: 'wait', reason });
const blocked = (obstacle) => ({ ...waits('in any words'), obstacle });
const noRoom = blocked({ text: 'insufficient memory on 1 node' });
const global = { mode: { kind: 'global' } };

it.each([
  ['a replica that moves', {}, { n1: moves }, undefined],
  ['a replica without room', {}, { n1: noRoom }, 'no other node can run it (insufficient memory on 1 node)'],
  ['one of two replicas without room', {}, { n1: noRoom, n2: undefined }, undefined],
  ['a pinned volume', {}, { n1: blocked({ text: '', volume: 'data' }) }, 'its volume "data" is on this node'],
  ['a fenced task', { task: { fenceAfterMs: 5_000 } }, { n1: moves }, expect.stringContaining('fenced')],
  ['on-node-down never', { onNodeDown: { action: 'keep' } }, { n1: undefined }, expect.stringContaining('wait')],
  ['the only global task', global, { n1: { deed: 'stop', reason: '' } }, expect.stringContaining('global')],
  ['one of two global tasks', global, { n1: { deed: 'stop', reason: '' }, n2: undefined }, undefined],
  ['a job', { mode: { kind: 'global-job' } }, { n1: noRoom }, undefined],
  ['a preempted task', {}, { n2: noRoom }, 'a task of higher priority takes its place'],
  ['a service without tasks', {}, {}, undefined],
])('the outage of %s', (_name, spec, plannedByNode, reason) => {
  const service = aService({ spec });
  const tasks = Object.keys(plannedByNode).map((nodeId) =>
    aTask({ id: nodeId, nodeId, serviceId: service.id, spec: service.spec.task, status: { state: 'running' } }),
  );
  const planned = Object.entries(plannedByNode).flatMap(([taskId, one]) => (one ? [{ ...one, taskId }] : []));
  expect(computeOutages({ nodeId: 'n1', services: [service], tasks }, { services: [{ tasks: planned }] })).toEqual(
    reason === undefined ? [] : [{ service: service.spec.annotations.name, reason }],
  );
});
