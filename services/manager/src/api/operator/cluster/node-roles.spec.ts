import { aNode, anId } from '@skep/objects/testing';
import { describe, expect, it } from 'vitest';
import { ReplicationError } from '../../../state/replicated-store.ts';
import { aCall, type ControlFixture, controlFixture, failureOf } from '../../../../testing/control-fixture.ts';

/** Three managers, of which self leads; `unreachable` do not answer. */
function threeManagers(unreachable: readonly string[] = []): ControlFixture {
  const fixture = controlFixture();
  const names = ['self', 'other', 'third'];
  fixture.store.setMembers(
    names.map((name, index) => ({
      raftId: `00000000000000a${index + 1}`,
      nodeId: anId(name),
      address: `10.0.0.${index + 1}:2377`,
      voter: true,
      reachable: !unreachable.includes(name),
      featureLevel: 1,
    })),
  );
  for (const name of ['other', 'third']) {
    const object = aNode({
      id: anId(name),
      description: { hostname: name },
      spec: { role: 'manager' },
      role: 'manager',
    });
    fixture.store.seed({ action: 'create', kind: 'node', object });
  }
  return fixture;
}

describe('demoteNode', () => {
  it('takes the member out and makes the node a worker', async () => {
    const { handlers, store } = threeManagers();
    const { node } = await handlers.demoteNode({ reference: 'other' }, aCall());
    expect(node.spec.role).toBe('worker');
    expect(store.members().map(({ nodeId }) => nodeId)).toEqual([anId('self'), anId('third')]);
  });

  it('takes out all of a node that was added twice, and lets it hand over first when it leads', async () => {
    const { handlers, store } = threeManagers();
    const twice = ['self', 'other'].map((name, at) => ({
      raftId: `000000000000000${at}`,
      nodeId: anId(name),
      address: '10.0.0.9:2377',
      voter: false,
      reachable: false,
      featureLevel: 1,
    }));
    store.setMembers([...twice, ...store.members()]);
    await handlers.demoteNode({ reference: 'other' }, aCall());
    expect(store.members().filter(({ nodeId }) => nodeId === anId('other'))).toEqual([]);
    const failure = await failureOf(handlers.demoteNode({ reference: 'self' }, aCall()));
    expect(failure).toMatchObject({
      code: 'aborted',
      message: expect.stringContaining('transferred leadership') as unknown,
    });
  });

  it('is refused with the missing managers named when the rest would be no majority, and changes nothing', async () => {
    const { handlers, store } = threeManagers(['third']);
    const failure = await failureOf(handlers.demoteNode({ reference: 'other' }, aCall()));
    expect(failure).toMatchObject({
      code: 'failed-precondition',
      message: expect.stringContaining('third (10.0.0.3:2377)') as unknown,
    });
    expect(store.view.get('node', anId('other'))?.spec.role).toBe('manager');
    expect(store.members()).toHaveLength(3);
  });

  it('lets a leader hand over first', async () => {
    const { handlers, store } = threeManagers();
    const failure = await failureOf(handlers.demoteNode({ reference: 'self' }, aCall()));
    expect(failure).toMatchObject({
      code: 'aborted',
      message: expect.stringContaining('transferred leadership') as unknown,
    });
    expect(store.leadership().role).toBe('follower');
    expect(store.members()).toHaveLength(3);
  });

  it('keeps the last manager', async () => {
    const { handlers, store } = threeManagers();
    store.setMembers(store.members().slice(0, 1));
    const failure = await failureOf(handlers.demoteNode({ reference: 'self' }, aCall()));
    expect(failure).toMatchObject({
      code: 'failed-precondition',
      message: expect.stringContaining('last manager') as unknown,
    });
  });

  it('finishes what was cut off after the wish was stored', async () => {
    const { handlers, store } = threeManagers();
    const members = store.members();
    await handlers.demoteNode({ reference: 'other' }, aCall());
    store.setMembers(members);
    await handlers.demoteNode({ reference: 'other' }, aCall());
    expect(store.members()).toHaveLength(2);
  });
});

describe('promoteNode', () => {
  it('gives the node the role of a manager, once', async () => {
    const { handlers, store } = controlFixture();
    store.seed({
      action: 'create',
      kind: 'node',
      object: aNode({ id: anId('hand'), description: { hostname: 'hand' } }),
    });
    const first = await handlers.promoteNode({ reference: 'hand' }, aCall());
    const second = await handlers.promoteNode({ reference: 'hand' }, aCall());
    expect(first.node.spec.role).toBe('manager');
    expect(second.node.meta.versionIndex).toBe(first.node.meta.versionIndex);
  });
});

describe('removeNode', () => {
  it.each([
    ['down', 'ok', false],
    ['ready', 'failed-precondition', false],
    ['ready', 'ok', true],
  ] as const)('of a worker that is %s ends with %s (forced: %s)', async (state, code, force) => {
    const { handlers, store } = controlFixture();
    const status = { state, message: '', address: '10.0.0.9', sinceAtMs: 1 } as const;
    store.seed({
      action: 'create',
      kind: 'node',
      object: aNode({ id: anId('hand'), description: { hostname: 'hand' }, status }),
    });
    expect(await failureOf(handlers.removeNode({ reference: 'hand', force }, aCall()))).toMatchObject({ code });
    expect(store.view.get('node', anId('hand')) === undefined).toBe(code === 'ok');
  });

  it('of a manager needs a demotion or force', async () => {
    const { handlers, store } = threeManagers();
    const refused = await failureOf(handlers.removeNode({ reference: 'other', force: false }, aCall()));
    expect(refused).toMatchObject({
      code: 'failed-precondition',
      message: expect.stringContaining('Demote it first') as unknown,
    });
    await handlers.removeNode({ reference: 'other', force: true }, aCall());
    expect(store.members()).toHaveLength(2);
    expect(store.view.get('node', anId('other'))).toBeUndefined();
  });
});

describe('a stale read', () => {
  it('is answered without a quorum, and marked', async () => {
    const { handlers, store } = controlFixture();
    store.failBarriers(new ReplicationError('no-quorum', 'There is no leader.'));
    expect(await failureOf(handlers.listNodes({ pageSize: 0, pageToken: '' }, aCall()))).toMatchObject({
      code: 'unavailable',
    });
    const read = await handlers.listNodes({ pageSize: 0, pageToken: '', stale: true }, aCall());
    expect(read.nodes).toHaveLength(1);
    expect(read.staleRead).toEqual({ appliedIndex: store.view.versionIndex, nodeId: anId('self') });
    const cluster = await handlers.getCluster({ stale: true }, aCall());
    expect(cluster.staleRead).toBeDefined();
  });

  it('is not what is asked for by default', async () => {
    const { handlers } = controlFixture();
    expect(await handlers.listNodes({ pageSize: 0, pageToken: '' }, aCall())).not.toHaveProperty('staleRead');
  });
});

describe('a hostname that a machine has joined with twice', () => {
  function twins(older: 'down' | 'ready', newer: 'down' | 'ready', olderAddress = '10.0.0.4'): ControlFixture {
    const fixture = controlFixture();
    for (const [name, state] of Object.entries({ older, newer })) {
      fixture.clock.pass(1_000);
      const address = name === 'older' ? olderAddress : '10.0.0.5';
      const object = aNode({ id: anId(name), description: { hostname: 'w1' }, status: { state, address } });
      fixture.store.seed({ action: 'create', kind: 'node', object });
    }
    return fixture;
  }

  it('means the new node, and for a removal the old one', async () => {
    const { handlers } = twins('down', 'ready');
    expect((await handlers.getNode({ reference: 'w1' }, aCall())).node.id).toBe(anId('newer'));
    const forced = await failureOf(handlers.removeNode({ reference: 'w1', force: true }, aCall()));
    expect(forced.message).toContain('matches several nodes');
    expect(await handlers.removeNode({ reference: 'w1', force: false }, aCall())).toEqual({ nodeId: anId('older') });
  });

  it('means the new node before the old one at the same address is down', async () => {
    const { handlers } = twins('ready', 'ready', '10.0.0.5');
    expect((await handlers.getNode({ reference: 'w1' }, aCall())).node.id).toBe(anId('newer'));
  });

  it.each(['ready', 'down'] as const)('is ambiguous while the older node is ready and the newer %s', async (state) => {
    const { message } = await failureOf(twins('ready', state).handlers.getNode({ reference: 'w1' }, aCall()));
    expect(message).toContain('matches several nodes');
  });
});
