import type { NodeSpec } from '@skep/contracts';
import { aNode, anId, aService, aTask } from '@skep/objects/testing';
import { describe, expect, it } from 'vitest';
import { aCall, controlFixture, failureOf } from '../../../../testing/control-fixture.ts';

const call = aCall();
const page = { pageSize: 0, pageToken: '' };

describe('getNode and listNodes', () => {
  it('report the leader and reachability, even for a member whose object is out of date', async () => {
    const { handlers, store } = controlFixture();
    store.seed(
      { action: 'create', kind: 'node', object: aNode({ id: anId('other'), role: 'manager' }) },
      { action: 'create', kind: 'node', object: aNode({ id: anId('worker') }) },
    );
    const answer = await handlers.listNodes(page, call);
    expect(answer.selfNodeId).toBe(anId('self'));
    expect(Object.fromEntries(answer.nodes.map((node) => [node.id, node.manager]))).toEqual({
      [anId('self')]: { raftId: '00000000000000a1', address: '10.0.0.1:2377', leader: true, reachability: 'reachable' },
      [anId('other')]: {
        raftId: '00000000000000a2',
        address: '10.0.0.2:2377',
        leader: false,
        reachability: 'unreachable',
      },
      [anId('worker')]: undefined,
    });
  });

  it('call a node that is no member any more unknown, whatever its object says', async () => {
    const { handlers, store } = controlFixture();
    store.setMembers([]);
    const { node } = await handlers.getNode({ reference: 'self' }, call);
    expect(node.manager).toMatchObject({ leader: false, reachability: 'unknown' });
  });

  it.each([
    ['self', 'self'],
    ['its hostname', 'FIRST'],
    ['its id', anId('self')],
    ['the beginning of its id', 'sel'],
  ])('find a node by %s', async (_how, reference) => {
    const { handlers } = controlFixture();
    expect((await handlers.getNode({ reference }, call)).node.id).toBe(anId('self'));
  });

  it.each([
    ['a hostname of two nodes', 'twin', 'invalid-argument', `${anId('aa')}, ${anId('ab')}`],
    ['the beginning of two ids', 'a', 'invalid-argument', `${anId('aa')}, ${anId('ab')}`],
    ['nothing', '', 'invalid-argument', 'No node was specified'],
    ['a stranger', 'zz', 'not-found', 'no node "zz"'],
  ])('refuse %s', async (_situation, reference, code, message) => {
    const { handlers, store } = controlFixture();
    for (const id of ['aa', 'ab']) {
      store.seed({
        action: 'create',
        kind: 'node',
        object: aNode({ id: anId(id), description: { hostname: 'twin' } }),
      });
    }
    const failure = await failureOf(handlers.getNode({ reference }, call));
    expect(failure).toEqual({ code, message: expect.stringContaining(message) as unknown });
  });
});

describe('updateNode', () => {
  const spec = { labels: { disk: 'ssd' }, role: 'worker', availability: 'drain' } as const;

  it('records when a node was drained, whatever else changes, and when it became usable again', async () => {
    const { handlers } = controlFixture();
    const update = async (changed: Partial<NodeSpec>) => {
      const { node } = await handlers.getNode({ reference: 'self' }, call);
      const { drainDeadlineMs: _, ...rest } = node.spec;
      const request = { nodeId: node.id, versionIndex: node.meta.versionIndex, spec: { ...rest, ...changed } };
      return (await handlers.updateNode(request, call)).node;
    };
    const drained = await update({ availability: 'drain', drainDeadlineMs: 60_000 });
    expect(drained.drainStartedAtMs).toBeGreaterThan(0);
    const changed = await update({ availability: 'drain', labels: { a: 'b' } });
    expect(changed.drainStartedAtMs).toBe(drained.drainStartedAtMs);
    const active = await update({ availability: 'active' });
    expect([active.drainStartedAtMs, active.usableSinceAtMs]).toEqual([undefined, expect.any(Number)]);
    expect(await failureOf(update({ availability: 'pause', drainDeadlineMs: 1 }))).toMatchObject({
      code: 'invalid-argument',
      message: expect.stringContaining('drainDeadlineMs') as unknown,
    });
  });

  it('changes labels and availability', async () => {
    const { handlers, store } = controlFixture();
    const { node } = await handlers.updateNode({ nodeId: anId('self'), versionIndex: 1, spec }, call);
    expect(node).toMatchObject({ spec, meta: { versionIndex: 2 }, manager: { leader: true } });
    expect(store.view.get('node', anId('self'))?.manager).toMatchObject({ leader: false });
  });

  it('changes nothing when nothing is asked for', async () => {
    const { handlers, store } = controlFixture();
    const request = { nodeId: anId('self'), versionIndex: 1, spec: aNode().spec };
    expect((await handlers.updateNode(request, call)).node.meta.versionIndex).toBe(1);
    expect(store.view.versionIndex).toBe(1);
  });

  it.each([
    ['an old version', { versionIndex: 7 }, 'aborted'],
    ['an unknown node', { nodeId: 'nobody' }, 'not-found'],
    ['another role', { spec: { ...spec, role: 'manager' as const } }, 'invalid-argument'],
    ['a label without a name', { spec: { ...spec, labels: { '': 'x' } } }, 'invalid-argument'],
  ])('refuses %s', async (_situation, change, code) => {
    const { handlers } = controlFixture();
    const request = { nodeId: anId('self'), versionIndex: 1, spec, ...change };
    expect((await failureOf(handlers.updateNode(request, call))).code).toBe(code);
  });
});

describe('getTask and listTasks', () => {
  function withTasks() {
    const fixture = controlFixture();
    const task = (id: string, service: string, nodeId: string, desiredState: 'running' | 'shutdown') =>
      ({
        action: 'create',
        kind: 'task',
        object: aTask({ id: anId(id), serviceId: anId(service), nodeId, desiredState }),
      }) as const;
    const service = (name: string) =>
      ({
        action: 'create',
        kind: 'service',
        object: aService({ id: anId(name), spec: { annotations: { name } } }),
      }) as const;
    fixture.store.seed(
      service('web'),
      service('api'),
      task('t1', 'web', anId('self'), 'running'),
      task('t2', 'web', '', 'running'),
      task('t3', 'api', anId('self'), 'shutdown'),
      task('t4', 'gone', anId('self'), 'running'),
    );
    return fixture;
  }

  it.each([
    ['everything', {}, ['t1', 't2', 't3', 't4']],
    ['a service', { services: ['web'] }, ['t1', 't2']],
    ['two services', { services: ['api', 'web'] }, ['t1', 't2', 't3']],
    ['a node', { nodes: ['self'] }, ['t1', 't3', 't4']],
    ['a service on a node', { services: ['web'], nodes: ['first'] }, ['t1']],
    ['a desired state', { desiredStates: ['shutdown' as const] }, ['t3']],
    ['a service in a desired state', { services: ['web'], desiredStates: ['shutdown' as const] }, []],
  ])('list %s', async (_name, request, want) => {
    const { handlers } = withTasks();
    const answer = await handlers.listTasks({ services: [], nodes: [], desiredStates: [], ...page, ...request }, call);
    expect(answer.tasks.map((task) => task.id)).toEqual(want.map(anId));
  });

  it('find a task by the beginning of its id, when it is the only one', async () => {
    const { handlers } = withTasks();
    expect((await handlers.getTask({ reference: 't3' }, call)).task.id).toBe(anId('t3'));
    expect((await failureOf(handlers.getTask({ reference: 't' }, call))).code).toBe('invalid-argument');
  });
});

describe('getNetwork and listNetworks', () => {
  it('give networks by name, id and page', async () => {
    const { handlers } = controlFixture();
    expect((await handlers.getNetwork({ reference: 'skep' }, call)).network.id).toBe(anId('network'));
    expect((await handlers.listNetworks(page, call)).networks).toHaveLength(1);
  });
});

describe('evacuateNode', () => {
  function clusterWith({ description = { bootId: 'boot1' } }) {
    const { handlers, store } = controlFixture();
    store.seed({ action: 'create', kind: 'node', object: aNode({ id: anId('w1'), description }) });
    return (durationMs) => handlers.evacuateNode({ reference: anId('w1'), durationMs }, call);
  }

  it('sets, renews and clears the mark', async () => {
    const evacuate = clusterWith({});
    expect((await evacuate(1_000)).node.evacuation).toMatchObject({ bootId: 'boot1', durationMs: 1_000 });
    expect((await evacuate(2_000)).node.evacuation).toMatchObject({ durationMs: 2_000 });
    const { node } = await evacuate(0);
    expect(node.evacuation).toBeUndefined();
    expect((await evacuate(0)).node.meta).toEqual(node.meta);
  });

  it.each([
    [{ description: {} }, 1, 'it runs no worker'],
    [{}, -1, 'out of range'],
    [{}, 86_400_001, 'out of range'],
  ])('refuses %j for %i ms', async (given, durationMs, want) => {
    expect((await failureOf(clusterWith(given)(durationMs))).message).toContain(want);
  });
});
