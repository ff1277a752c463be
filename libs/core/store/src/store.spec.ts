import { aCluster, aConfig, aNetwork, aNode, anId, aSecret, aService, aTask, aVolume } from '@skep/objects/testing';
import { describe, expect, it } from 'vitest';
import { ANY_VERSION, Store } from './store.ts';
import type { Precondition, StoreAction, Transaction } from './types.ts';

function transaction(actions: readonly StoreAction[], preconditions: readonly Precondition[] = []): Transaction {
  return { atMs: 5_000, actions, preconditions };
}

function create(object: ReturnType<typeof aService>): StoreAction {
  return { action: 'create', kind: 'service', object };
}

function named(name: string, id = name) {
  return aService({ id: anId(id), spec: { annotations: { name } } });
}

function storeWith(...actions: readonly StoreAction[]): Store {
  const store = new Store();
  expect(store.apply(1, transaction(actions)).kind).toBe('applied');
  return store;
}

function linesOf(store: Store): readonly string[] {
  return [...store.exportSnapshot().lines()];
}

describe('a secret', () => {
  const secret = aSecret();
  const removal: StoreAction = { action: 'remove', kind: 'secret', id: secret.id };
  const files = { secrets: [{ source: secret.id, name: 'password', target: '', uid: 0, gid: 0 }], configs: [] };
  const web = aService({ spec: { task: { container: { files } } } });

  it('stays as long as a service uses it, also one that came after its removal was proposed', () => {
    const store = storeWith({ action: 'create', kind: 'secret', object: secret }, create(web));
    const precondition = { kind: 'secret', id: secret.id, versionIndex: 1 } as const;
    expect(store.apply(2, transaction([removal], [precondition]))).toEqual({
      kind: 'conflict',
      objectKind: 'service',
      id: web.id,
      wanted: 0,
      found: 1,
    });
    const both = transaction([{ action: 'remove', kind: 'service', id: web.id }, removal]);
    expect(store.apply(3, both).kind).toBe('applied');
    expect(store.count('secret')).toBe(0);
  });

  it("stays as long as a volume's plugin needs it", () => {
    const volume = aVolume({ spec: { secrets: { items: { password: secret.id } } } });
    const store = storeWith(
      { action: 'create', kind: 'secret', object: secret },
      { action: 'create', kind: 'volume', object: volume },
    );
    expect(store.apply(2, transaction([removal]))).toMatchObject({ kind: 'conflict', objectKind: 'volume' });
  });

  it('may have the name of a config, but not that of another secret', () => {
    const store = storeWith(
      { action: 'create', kind: 'secret', object: secret },
      { action: 'create', kind: 'config', object: aConfig({ spec: { annotations: { name: 'password' } } }) },
    );
    const second = aSecret({ id: anId('second'), spec: { annotations: { name: 'PassWord' } } });
    expect(store.apply(2, transaction([{ action: 'create', kind: 'secret', object: second }])).kind).toBe('name-taken');
    expect(store.byName('config', 'password')?.id).toBe(anId('config'));
  });
});

describe('Store.apply', () => {
  it('stamps version and times, whatever the caller wrote there', () => {
    const store = storeWith(create(named('web')));
    store.apply(7, {
      atMs: 9_000,
      preconditions: [],
      actions: [{ action: 'update', kind: 'service', object: named('web') }],
    });
    expect(store.get('service', anId('web'))?.meta).toEqual({
      versionIndex: 7,
      createdAtMs: 5_000,
      updatedAtMs: 9_000,
    });
    expect(store.versionIndex).toBe(7);
  });

  it('tells what it changed, in order, with the object before', () => {
    const store = storeWith(create(named('web')));
    const web = store.get('service', anId('web'));
    const outcome = store.apply(
      2,
      transaction([
        create(named('api')),
        { action: 'update', kind: 'service', object: named('shop', 'web') },
        { action: 'remove', kind: 'service', id: anId('api') },
      ]),
    );
    expect(outcome).toMatchObject({
      kind: 'applied',
      commit: {
        versionIndex: 2,
        events: [
          { action: 'created', object: { id: anId('api') } },
          { action: 'updated', object: { spec: { annotations: { name: 'shop' } } }, previous: web },
          { action: 'removed', object: { id: anId('api'), meta: { versionIndex: 2 } } },
        ],
      },
    });
  });

  it.each<[string, readonly StoreAction[], readonly Precondition[], object]>([
    [
      'an object has moved on',
      [],
      [{ kind: 'service', id: anId('web'), versionIndex: 9 }],
      { kind: 'conflict', wanted: 9, found: 1 },
    ],
    [
      'an object is gone',
      [],
      [{ kind: 'node', id: 'gone', versionIndex: 1 }],
      { kind: 'conflict', wanted: 1, found: 0 },
    ],
    [
      'an object that may not exist does',
      [],
      [{ kind: 'service', id: anId('web'), versionIndex: 0 }],
      { kind: 'conflict', wanted: 0, found: 1 },
    ],
    ['an object to create exists', [create(named('other', 'web'))], [], { kind: 'conflict', wanted: 0, found: 1 }],
    [
      'an object to update is not there',
      [{ action: 'update', kind: 'task', object: aTask() }],
      [],
      { kind: 'conflict', wanted: 1, found: 0 },
    ],
    [
      'an object to remove is not there',
      [{ action: 'remove', kind: 'task', id: 'gone' }],
      [],
      { kind: 'conflict', wanted: ANY_VERSION, found: 0 },
    ],
    [
      'a name is taken, in other letters',
      [create(named('WEB', 'rival'))],
      [],
      { kind: 'name-taken', name: 'web', holderId: anId('web') },
    ],
    [
      'there is a cluster already',
      [
        {
          action: 'create',
          kind: 'cluster',
          object: aCluster({ id: anId('second'), spec: { annotations: { name: 'second' } } }),
        },
      ],
      [],
      { kind: 'conflict', id: anId('cluster') },
    ],
  ])('refuses when %s, and undoes what it had begun', (_situation, actions, preconditions, want) => {
    const store = storeWith(create(named('web')), { action: 'create', kind: 'cluster', object: aCluster() });
    const before = linesOf(store);
    const outcome = store.apply(2, transaction([create(named('first')), ...actions], preconditions));
    expect(outcome).toMatchObject(want);
    expect(linesOf(store)).toEqual(before);
    expect(store.byName('service', 'first')).toBeUndefined();
    expect(store.versionIndex).toBe(1);
  });

  it('lets a name pass from one object to another within a transaction, and gives it back when the rest fails', () => {
    const store = storeWith(create(named('web', 'old')));
    const swap: StoreAction[] = [{ action: 'remove', kind: 'service', id: anId('old') }, create(named('web', 'new'))];
    expect(store.apply(2, transaction([...swap, { action: 'remove', kind: 'task', id: 'gone' }])).kind).toBe(
      'conflict',
    );
    expect(store.byName('service', 'web')?.id).toBe(anId('old'));
    expect(store.apply(3, transaction(swap)).kind).toBe('applied');
    expect(store.byName('service', 'web')?.id).toBe(anId('new'));
  });

  it('frees a name when its object takes another', () => {
    const store = storeWith(create(named('web')));
    store.apply(
      2,
      transaction([{ action: 'update', kind: 'service', object: named('shop', 'web') }, create(named('web', 'next'))]),
    );
    expect(store.byName('service', 'shop')?.id).toBe(anId('web'));
    expect(store.byName('service', 'web')?.id).toBe(anId('next'));
  });
});

describe('Store as a view', () => {
  it('finds nodes by hostname without regard to case, several of them, and those without a description never', () => {
    const node = (id: string, hostname: string) => aNode({ id: anId(id), description: { hostname } });
    const store = storeWith(
      { action: 'create', kind: 'node', object: node('b', 'Alpha') },
      { action: 'create', kind: 'node', object: node('a', 'alpha') },
      { action: 'create', kind: 'node', object: aNode({ id: anId('c'), description: undefined }) },
    );
    expect(store.nodesByHostname('ALPHA').map((found) => found.id)).toEqual([anId('a'), anId('b')]);
    expect(store.nodesByHostname('')).toEqual([]);
  });

  it('moves a task between its lists as it goes from waiting to a node to its end', () => {
    const store = storeWith({ action: 'create', kind: 'task', object: aTask() });
    expect(store.waitingTasks()).toHaveLength(1);
    store.apply(
      2,
      transaction([{ action: 'update', kind: 'task', object: aTask({ nodeId: 'n', status: { state: 'assigned' } }) }]),
    );
    expect(store.waitingTasks()).toEqual([]);
    expect(store.tasksOnNode('n')).toHaveLength(1);
    expect(store.tasksOfService(aTask().serviceId)).toHaveLength(1);
    store.apply(3, transaction([{ action: 'remove', kind: 'task', id: aTask().id }]));
    expect(store.tasksOnNode('n')).toEqual([]);
    expect(store.tasksOfService(aTask().serviceId)).toEqual([]);
  });

  it('has one cluster, and none before init', () => {
    expect(new Store().cluster()).toBeUndefined();
    expect(storeWith({ action: 'create', kind: 'cluster', object: aCluster() }).cluster()?.id).toBe(anId('cluster'));
  });
});

describe('Store.become', () => {
  it('takes on a snapshot from elsewhere, with its indexes', () => {
    const start: StoreAction[] = [
      create(named('same')),
      create(named('web', 'old')),
      create(named('gone')),
      { action: 'create', kind: 'network', object: aNetwork() },
    ];
    const behind = storeWith(...start);
    const ahead = storeWith(...start);
    // The name "web" goes to an object that comes before the one it leaves.
    ahead.apply(
      2,
      transaction([{ action: 'update', kind: 'service', object: named('api', 'old') }, create(named('web', 'new'))]),
    );
    ahead.apply(3, transaction([{ action: 'remove', kind: 'service', id: anId('gone') }]));
    const want = linesOf(ahead);
    behind.become(Store.restore(want));
    expect(linesOf(behind)).toEqual(want);
    expect(behind.versionIndex).toBe(3);
    expect(behind.byName('service', 'web')?.id).toBe(anId('new'));
    expect(behind.byName('service', 'gone')).toBeUndefined();
  });
});
