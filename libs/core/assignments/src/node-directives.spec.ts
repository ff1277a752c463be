import { differenceOf } from '@skep/objects';
import { aCluster, aNode, aService, aTask, anId } from '@skep/objects/testing';
import { Store } from '@skep/store';
import { describe, expect, it } from 'vitest';
import { computeDirectives } from './node-directives.ts';

const CREDENTIALS = { registry: 'docker.io', registryAuth: 'secret' };

/** The directives of a node with two running tasks of app:1, whose service now has app:2. */
function directivesDuring(status) {
  const service = aService({
    spec: { task: { container: { image: 'app:2' } } },
    registryCredentials: CREDENTIALS,
    updateStatus: { state: 'updating', startedAtMs: 5, ...status },
  });
  const tasks = ['t1', 't2'].map((name) => {
    const spec = { container: { image: 'app:1' } };
    return aTask({ id: anId(name), serviceId: service.id, nodeId: 'n', spec, status: { state: 'running' } });
  });
  const store = new Store();
  const actions = [
    { action: 'create', kind: 'service', object: service },
    ...tasks.map((object) => ({ action: 'create', kind: 'task', object })),
  ];
  store.apply(1, { preconditions: [], actions, atMs: 1 });
  return computeDirectives(store, 'n');
}

it('orders one pull for each service, with its credentials', () => {
  expect(directivesDuring({ prepulling: true })).toMatchObject({
    prepulls: { items: [{ taskId: anId('t1'), image: 'app:2', orderedAtMs: 5 }] },
    credentials: [{ credentials: CREDENTIALS }],
  });
});

it('orders another attempt when the update is resumed', () => {
  expect(directivesDuring({ prepulling: true, resumedAtMs: 9 }).prepulls.items).toMatchObject([{ orderedAtMs: 9 }]);
});

it.each([{ prepulledAtMs: 7 }, { state: 'paused', prepulling: true }])('withdraws both at %o', (status) => {
  const { prepulls, credentials } = directivesDuring(status);
  expect([prepulls, credentials]).toEqual([undefined, []]);
});

it.each([
  [[], undefined],
  [[{ kind: 'disk filling' }], CREDENTIALS],
])('names the former images that have a digest, with credentials only for a filling disk: %j', (items, credentials) => {
  const [now, old] = ['1', '2'].map((digit) => `app@sha256:${digit.repeat(64)}`);
  const specs = [now, old, 'app:moving'].map((image) => aService({ spec: { task: { container: { image } } } }).spec);
  const former = [1, 2].map((at) => ({ changes: differenceOf(specs[at - 1], specs[at]) }));
  const service = aService({ spec: specs[0], history: { former }, registryCredentials: CREDENTIALS });
  const view = Store.of(1, [
    { kind: 'node', object: aNode({ id: 'n', description: { faults: { items } } }) },
    { kind: 'service', object: service },
    { kind: 'task', object: aTask({ serviceId: service.id, nodeId: 'n', status: { state: 'running' } }) },
  ]);
  expect(computeDirectives(view, 'n').formerImages.items).toEqual([{ image: old, credentials }]);
});

describe('an update that does not wait for pulls', () => {
  const STOPPED = { desiredState: 'shutdown', status: { state: 'shutdown' }, meta: { updatedAtMs: 6 } };

  /** The tasks that are to report on a pull, and the credentials that come with it. */
  function ordered({ status, node, placement, tasks = [{}] }) {
    const service = aService({
      spec: { task: { container: { image: 'app:2' }, placement } },
      registryCredentials: CREDENTIALS,
      updateStatus: { state: 'updating', startedAtMs: 5, ...status },
    });
    const old = { serviceId: service.id, nodeId: 'n', spec: { container: { image: 'app:1' } } };
    const view = Store.of(1, [
      { kind: 'cluster', object: aCluster() },
      { kind: 'node', object: aNode({ id: 'n', ...node }) },
      { kind: 'service', object: service },
      ...tasks.map((task, at) => ({
        kind: 'task',
        object: aTask({ id: `t${at}`, ...old, status: { state: 'running' }, ...task }),
      })),
    ]);
    const { prepulls, credentials } = computeDirectives(view, 'n');
    return [prepulls?.items.map(({ taskId }) => taskId), credentials.length];
  }

  it.each([
    ['from its start', {}, 't0'],
    ['as a rollback', { status: { state: 'rollback-started' } }, 't0'],
    ['while its canaries run', { status: { state: 'canary' } }, 't0'],
    ["after it has stopped the node's task", { tasks: [STOPPED] }, 't0'],
    ['through a task that can still report', { tasks: [STOPPED, {}] }, 't1'],
  ])('orders one %s', (_, given, taskId) => {
    expect(ordered(given)).toEqual([[taskId], 1]);
  });

  it.each([
    ['while it is paused', { status: { state: 'paused' } }],
    ['after its end', { status: { state: 'completed' }, tasks: [STOPPED] }],
    ['after a stage of pulls', { status: { prepulledAtMs: 7 } }],
    ['for a task that ended before it', { tasks: [{ ...STOPPED, meta: { updatedAtMs: 4 } }] }],
    ['if the image stays', { tasks: [{ spec: { container: { image: 'app:2' } } }] }],
    ['on a drained node', { node: { spec: { availability: 'drain' } } }],
    ['on a node that the constraints exclude', { placement: { constraints: ['node.labels.a==b'] } }],
  ])('orders none %s', (_, given) => {
    expect(ordered(given)).toEqual([undefined, 0]);
  });
});

const A = { registry: 'a.test', registryAuth: 'key of a' };
const B = { registry: 'b.test', registryAuth: 'key of b' };

it.each([
  { tasks: ['a.test'], want: [A] },
  { tasks: ['c.test'], want: [] },
  { tasks: ['a.test', 'b.test'], want: [A, B] },
  { tasks: ['c.test', 'b.test'], want: [B] },
  { tasks: ['a.test preparing shutdown', 'b.test'], want: [B] },
  { tasks: ['a.test running', 'b.test'], want: [B] },
])('gives only the credentials of the registries that a node is to pull from: $tasks', ({ tasks, want }) => {
  const service = aService({ registryCredentials: B, formerCredentials: { items: [A] } });
  const objects = tasks.map((text, index) => {
    const [registry, state = 'preparing', desiredState = 'running'] = text.split(' ');
    const spec = { container: { image: `${registry}/app:1` } };
    return aTask({ id: `t${index}`, serviceId: service.id, nodeId: 'n', spec, desiredState, status: { state } });
  });
  const store = new Store();
  const actions = [
    { action: 'create', kind: 'service', object: service },
    ...objects.map((object) => ({ action: 'create', kind: 'task', object })),
  ];
  store.apply(1, { preconditions: [], actions, atMs: 1 });
  expect(computeDirectives(store, 'n').credentials.map((entry) => entry.credentials)).toEqual(want);
});

it.each([
  ['a migration with retries', { condition: 'on-failure', isAwaited: true }, ['s']],
  ['work that may not be retried', { condition: 'none' }, ['s']],
  ['a queue worker', { condition: 'on-failure' }, undefined],
  ['a service that always restarts', { condition: 'any' }, undefined],
])('says whether a service ends: %s', (_title, { condition, isAwaited = false }, serviceIds) => {
  const service = aService({ id: 's', spec: { annotations: { name: 'work' }, task: { restart: { condition } } } });
  const dependsOn = { services: isAwaited ? [{ service: 'work', condition: 'completed' }] : [] };
  const status = { state: 'running' };
  const view = Store.of(1, [
    { kind: 'service', object: service },
    { kind: 'service', object: aService({ spec: { dependsOn } }) },
    { kind: 'task', object: aTask({ serviceId: 's', nodeId: 'n', spec: service.spec.task, status }) },
  ]);
  expect(computeDirectives(view, 'n').endingServices?.serviceIds).toEqual(serviceIds);
});
