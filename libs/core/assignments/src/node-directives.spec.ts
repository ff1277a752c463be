import { aService, aTask, anId } from '@skep/objects/testing';
import { Store } from '@skep/store';
import { expect, it } from 'vitest';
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

const A = { registry: 'a.test', registryAuth: 'key of a' };
const B = { registry: 'b.test', registryAuth: 'key of b' };

it.each([
  { tasks: ['a.test'], single: [A], mixed: [] },
  { tasks: ['c.test'], single: [], mixed: [] },
  { tasks: ['a.test', 'b.test'], single: [], mixed: [A, B] },
  { tasks: ['c.test', 'b.test'], single: [], mixed: [B] },
  { tasks: ['a.test preparing shutdown', 'b.test'], single: [], mixed: [B] },
  { tasks: ['a.test running', 'b.test'], single: [B], mixed: [] },
])('gives an older worker no credentials that it could send elsewhere: $tasks', ({ tasks, single, mixed }) => {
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
  const { credentials, credentialsByRegistry } = computeDirectives(store, 'n');
  const lists = [credentials, credentialsByRegistry?.items ?? []];
  expect(lists.map((list) => list.map((entry) => entry.credentials))).toEqual([single, mixed]);
});
