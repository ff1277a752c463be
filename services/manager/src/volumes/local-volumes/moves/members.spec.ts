import { aContainer, anId, aNode, aService, aTask } from '@skep/objects/testing';
import { describe, expect, it } from 'vitest';
import { aCall, controlFixture, failureOf, OPEN_GUARD, operatorApiOf } from '../../../../testing/control-fixture.ts';
import { memberProblems } from '../../../monitoring/problems/member-problems.ts';
import { targetRefusal } from './move-refusals.ts';

const call = aCall({ caller: { kind: 'user', userId: anId('u') } });
const ADMIN = { name: 'root', role: 'admin', stacks: [] };
const PORT = { name: '', protocol: 'tcp', targetPort: 80, publishedPort: 5432, publishMode: 'host' };
const mount = (source, more) => ({ type: 'volume', source, target: `/${source}`, readOnly: false, ...more });
const node = (hostname, more) => ['node', aNode({ id: anId(hostname), description: { hostname }, ...more })];
const pin = (id, host, more) => ['pin', { id, nodeId: anId(host), hostname: host, unused: false, ...more }];
const service = (name, mounts, { task: template, ...spec } = {}) => [
  'service',
  aService({ id: anId(name), spec: { annotations: { name }, task: { container: { mounts }, ...template }, ...spec } }),
];
const task = ([, { id, spec }], slot, host, more) => [
  'task',
  aTask({
    ...{ id: anId(`${spec.annotations.name}${slot}`), serviceId: id, serviceName: spec.annotations.name, slot },
    ...{ nodeId: anId(host), spec: spec.task, desiredState: 'running', status: { state: 'running' }, ...more },
  }),
];

function cluster(objects, caller = ADMIN) {
  const { store, dependencies } = controlFixture();
  store.seed(
    ...store.view.list('node').map(({ id }) => ({ action: 'remove', kind: 'node', id })),
    ...objects.map(([kind, object]) => ({ action: 'create', kind, object })),
  );
  const api = operatorApiOf(dependencies, { guard: { ...OPEN_GUARD, principalOf: () => caller } });
  return { view: store.view, api, move: (name, to = '') => api.VolumeOperations.moveVolume({ name, node: to }, call) };
}

describe('members', () => {
  const OWN = mount('kv-{{.Task.Slot}}');
  const KV = service('kv', [OWN]);
  const members = (second, facts, kv = KV) => [
    kv,
    task(kv, 1, 'w1'),
    task(kv, 2, second),
    pin('kv-1', 'w1'),
    pin('kv-2', second, facts),
  ];
  const MOVED = { formerNodeId: anId('w2') };

  it('go to a node without another one, although it is busier', async () => {
    const busy = service('busy', []);
    const load = [busy, ...[1, 2, 3].map((slot) => task(busy, slot, 'w3'))];
    const { operation, warnings } = await cluster([node('w1'), node('w2'), node('w3'), ...members('w2'), ...load]).move(
      'kv-2',
    );
    expect({ target: operation.targetNodeId, warnings }).toEqual({ target: anId('w3'), warnings: undefined });
  });

  it.each(['', 'w1'])('share a node with a warning, if the target is "%s"', async (to) => {
    const { warnings } = await cluster([node('w1'), node('w2'), ...members('w2')]).move('kv-2', to);
    expect(warnings.items).toEqual([
      expect.stringMatching(/2 members of service kv .* same node, w1.* move kv-2 NODE/),
    ]);
  });

  it.each([
    [{}, 'Node w2 can take one.'],
    [{ spec: { availability: 'drain' } }, '--availability active w2'],
    [{ status: { state: 'down' } }, 'when it is back'],
  ])('are a problem after a move brought them together: %j', async (facts, reason) => {
    const { api } = cluster([node('w1'), node('w2', facts), ...members('w1', MOVED)]);
    expect((await api.Problems.listProblems({}, call)).problems).toContainEqual(
      expect.objectContaining({
        title: '2 members of kv are on node w1',
        reason: expect.stringContaining(reason),
        command: 'swarmctl volume move kv-2 w2',
      }),
    );
  });

  const CONSTRAINED = service('kv', [OWN], { task: { placement: { constraints: ['node.hostname==w1'] } } });
  const SHARING = service('kv', [OWN, mount('shared')]);
  it.each([
    ['apart', [node('w2'), node('w3'), ...members('w3', MOVED)]],
    ['together from the start', [node('w2'), ...members('w1')]],
    ['on the only node', members('w1', MOVED)],
    ['on the only suitable node', [node('w2'), ...members('w1', MOVED, CONSTRAINED)]],
    ['bound by a shared volume', [node('w2'), ...members('w1', MOVED, SHARING), pin('shared', 'w1')]],
    ['scaled away', [node('w2'), KV, task(KV, 1, 'w1'), pin('kv-1', 'w1'), pin('kv-2', 'w1', MOVED)]],
  ])('are no problem when %s', (_name, objects) => {
    expect(memberProblems(cluster([node('w1'), ...objects]).view)).toEqual([]);
  });
});

describe('a target', () => {
  const withPort = (name) => service(name, [mount(name)], { endpoint: { ports: [PORT] } });
  const [A, B] = [withPort('a'), withPort('b')];
  const BASE = [node('w1'), node('w2'), A, task(A, 1, 'w1', { ports: [PORT] }), pin('a', 'w1')];
  const arriving = (id) => pin(id, 'gone', { operation: { kind: 'restore', targetNodeId: anId('w2') } });
  const refusalOn = (host, objects, volume = 'a') => {
    const { view } = cluster([...BASE, ...objects]);
    return targetRefusal(view, [volume], view.get('node', anId(host)));
  };

  it.each([
    ['service b', [B, task(B, 1, 'w2', { ports: [PORT] })]],
    ['service b', [B, arriving('b')]],
    ['container tool', [['container', aContainer({ name: 'tool', nodeId: anId('w2'), spec: { ports: [PORT] } })]]],
  ])('is refused or passed over if %s has the host port', async (holder, objects) => {
    const { message } = await failureOf(cluster([...BASE, ...objects]).move('a', 'w2'));
    expect(message).toContain(`host port 5432/tcp, which ${holder} has on node w2`);
    expect((await cluster([...BASE, ...objects, node('w3')]).move('a')).operation.targetNodeId).toBe(anId('w3'));
  });

  it.each([
    ['its own task', 'w1', []],
    ['a task that has ended', 'w2', [B, task(B, 1, 'w2', { ports: [PORT], status: { state: 'failed' } })]],
    ['another protocol', 'w2', [B, task(B, 1, 'w2', { ports: [{ ...PORT, protocol: 'udp' }] })]],
  ])('is not refused for the port of %s', (_name, host, objects) => {
    expect(refusalOn(host, objects)).toBeUndefined();
  });

  it("is the node to which the task's other volume is going", () => {
    const objects = [service('pg', [mount('db'), mount('wal')]), pin('db', 'gone'), arriving('wal')];
    expect(refusalOn('w1', objects, 'db')).toContain('on its way to node w2');
    expect(refusalOn('w2', objects, 'db')).toBeUndefined();
  });
});
