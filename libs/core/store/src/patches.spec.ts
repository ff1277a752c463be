import { aCluster, anId, aService, aTask } from '@skep/objects/testing';
import { beforeEach, describe, expect, it } from 'vitest';
import { toTransaction } from './patches.ts';
import { Store } from './store.ts';
import { ObjectSizes } from './object-sizes.ts';
import { decodeTransaction, encodeTransaction, OBJECT_BYTES_MAX } from './transaction-codec.ts';
import type { Change, Precondition, StoredObjects } from './types.ts';

const ID = anId('web');

let store: Store;
beforeEach(() => {
  store = new Store();
  const cluster = aCluster();
  const actions = [
    { action: 'create', kind: 'cluster', object: cluster } as const,
    { action: 'create', kind: 'service', object: aService({ id: ID }) } as const,
    { action: 'create', kind: 'task', object: aTask({ id: ID }) } as const,
  ];
  store.apply(1, { atMs: 1, preconditions: [], actions });
});

function service(): StoredObjects['service'] {
  const found = store.get('service', ID);
  if (found === undefined) throw new Error('the service must be there');
  return found;
}

function at(versionIndex: number): Precondition {
  return { kind: 'service', id: ID, versionIndex };
}

function withLabels(labels: Readonly<Record<string, string>>): StoredObjects['service'] {
  const { spec, ...rest } = service();
  return { ...rest, spec: { ...spec, annotations: { ...spec.annotations, labels } } };
}

function update(object: StoredObjects['service'], ...preconditions: readonly Precondition[]): Change {
  return { preconditions, actions: [{ action: 'update', kind: 'service', object }] };
}

function actionsOf(change: Change): readonly string[] {
  return toTransaction(store, change, 5).actions.map(({ action }) => action);
}

describe('an update in the log', () => {
  it('says what differs from the version that it was based on, whatever else the object holds', () => {
    const former = Array.from({ length: 10 }, (_, index) => ({
      version: 10 - index,
      changes: [{ path: ['annotations', 'labels', 'a'], value: '"x"' }],
      specVersion: 1,
      sinceAtMs: index,
    }));
    const before = { ...service(), history: { version: 11, sinceAtMs: 11, former } };
    store.apply(2, { ...update(before), atMs: 2 });
    const next = { version: 11, changes: [], specVersion: 1, sinceAtMs: 11 };
    const after = {
      ...withLabels({ a: 'y' }),
      history: { version: 12, sinceAtMs: 12, former: [next, ...former.slice(0, 9)] },
    };
    const transaction = toTransaction(store, update(after, at(2)), 5);
    expect(transaction.actions).toEqual([
      {
        action: 'patch',
        kind: 'service',
        id: ID,
        versionIndex: 2,
        changes: [
          { path: ['spec', 'annotations', 'labels', 'a'], value: 'y' },
          { path: ['history', 'version'], value: 12 },
          { path: ['history', 'sinceAtMs'], value: 12 },
          { path: ['history', 'former'], value: [next], kept: 9 },
        ],
      },
    ]);
    expect(store.apply(3, decodeTransaction(encodeTransaction(transaction)))).toMatchObject({ kind: 'applied' });
    expect(service()).toEqual({ ...after, meta: { versionIndex: 3, createdAtMs: 1, updatedAtMs: 5 } });
  });

  it('is a conflict when the object has changed, or gone, before it is applied', () => {
    const other = { kind: 'task', id: ID, versionIndex: 1 } as const;
    const patch = toTransaction(store, update(withLabels({ a: 'y' }), at(1), other), 5);
    // The patch says by itself what it is based on.
    expect(patch.preconditions).toEqual([other]);
    store.apply(2, { ...update(withLabels({ b: 'z' })), atMs: 2 });
    const conflict = { kind: 'conflict', objectKind: 'service', id: ID, wanted: 1 };
    expect(store.apply(3, { ...patch, preconditions: [] })).toEqual({ ...conflict, found: 2 });
    store.apply(4, { atMs: 4, preconditions: [], actions: [{ action: 'remove', kind: 'service', id: ID }] });
    expect(store.apply(5, { ...patch, preconditions: [] })).toEqual({ ...conflict, found: 0 });
  });

  it('is whole where a patch would not do', () => {
    const changed = withLabels({ a: 'y' });
    const cluster = store.cluster();
    if (cluster === undefined) throw new Error('the cluster must be there');
    const many = Object.fromEntries(Array.from({ length: 100 }, (_, index) => [`label-${index}`, 'x'.repeat(100)]));
    const twice = update(changed, at(1));
    expect(actionsOf(update(changed, at(1)))).toEqual(['patch']);
    expect(actionsOf(update(changed))).toEqual(['update']);
    expect(actionsOf(update(changed, at(7)))).toEqual(['update']);
    expect(actionsOf(update(withLabels(many), at(1)))).toEqual(['update']);
    expect(actionsOf({ ...twice, actions: [...twice.actions, ...twice.actions] })).toEqual(['patch', 'update']);
    expect(
      actionsOf({
        preconditions: [{ kind: 'cluster', id: cluster.id, versionIndex: 1 }],
        actions: [{ action: 'update', kind: 'cluster', object: cluster }],
      }),
    ).toEqual(['update']);
  });

  it('is refused when it makes the object too large, however small the steps', () => {
    const sizes = new ObjectSizes(store);
    store.apply(2, { ...update(withLabels({ a: 'x'.repeat(OBJECT_BYTES_MAX - 50_000) })), atMs: 2 });
    let refusal: string | undefined;
    let steps = 0;
    for (; refusal === undefined && steps < 100; steps += 1) {
      const { versionIndex } = service().meta;
      const { labels } = service().spec.annotations;
      const change = update(withLabels({ ...labels, [`b${steps}`]: 'y'.repeat(10_000) }), at(versionIndex));
      const transaction = toTransaction(store, change, 5);
      const text = encodeTransaction(transaction);
      expect(text.length).toBeLessThan(11_000);
      refusal = sizes.findOversize(change, transaction, text);
      if (refusal !== undefined) break;
      expect(store.apply(versionIndex + 1, decodeTransaction(text)).kind).toBe('applied');
      sizes.noteApplied(transaction, text, versionIndex + 1);
    }
    expect(refusal).toContain(`exceeds the limit of ${OBJECT_BYTES_MAX}`);
    expect(steps).toBe(4);
  });

  it.each([
    { name: 'letters that fit', error: 'e'.repeat(100_000), isRefused: false },
    { name: 'as many characters that have to be escaped', error: '\u001b'.repeat(100_000), isRefused: true },
  ])("counts a task's spec and a status of $name together", ({ error, isRefused }) => {
    const task = aTask({ spec: { container: { env: [`A=${'\u001b'.repeat(100_000)}`] } } });
    store.apply(2, { preconditions: [], actions: [{ action: 'create', kind: 'task', object: task }], atMs: 2 });
    const change: Change = {
      preconditions: [{ kind: 'task', id: task.id, versionIndex: 2 }],
      actions: [{ action: 'update', kind: 'task', object: { ...task, status: { ...task.status, error } } }],
    };
    const transaction = toTransaction(store, change, 5);
    const refusal = new ObjectSizes(store).findOversize(change, transaction, encodeTransaction(transaction));
    expect(refusal !== undefined).toBe(isRefused);
  });
});

describe('tasks that are created together', () => {
  const create = (name: string, slot: number, serviceId = ID): Change['actions'][number] => {
    return { action: 'create', kind: 'task', object: aTask({ id: anId(name), slot, serviceId }) };
  };

  it('are written as what differs from one to the next, and come to the same objects', () => {
    const change = {
      preconditions: [],
      actions: [create('a', 1), create('b', 2), create('c', 3), create('d', 1, 'x')],
    };
    const transaction = toTransaction(store, change, 5);
    expect(transaction.actions).toEqual([
      change.actions[0],
      { action: 'copy', kind: 'task', id: anId('b'), of: anId('a'), changes: [{ path: ['slot'], value: 2 }] },
      { action: 'copy', kind: 'task', id: anId('c'), of: anId('b'), changes: [{ path: ['slot'], value: 3 }] },
      change.actions[3],
    ]);
    const whole = new Store();
    whole.apply(2, { ...change, atMs: 5 });
    expect(store.apply(2, decodeTransaction(encodeTransaction(transaction)))).toMatchObject({ kind: 'applied' });
    expect(['a', 'b', 'c', 'd'].map((name) => store.get('task', anId(name)))).toEqual(whole.list('task'));
  });

  it('are a conflict when the first is not there, or one of them is', () => {
    const [, copy] = toTransaction(store, { preconditions: [], actions: [create('a', 1), create('b', 2)] }, 5).actions;
    const actions = copy === undefined ? [] : [copy];
    expect(store.apply(2, { preconditions: [], actions, atMs: 5 })).toMatchObject({ kind: 'conflict', id: anId('b') });
    store.apply(3, { preconditions: [], actions: [create('a', 1), create('b', 2)], atMs: 5 });
    expect(store.apply(4, { preconditions: [], actions, atMs: 5 })).toMatchObject({ kind: 'conflict', found: 3 });
  });
});
