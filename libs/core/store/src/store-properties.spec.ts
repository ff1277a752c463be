import { aNetwork, aNode, anId, aService, aTask } from '@skep/objects/testing';
import fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { Store } from './store.ts';
import { decodeTransaction, encodeTransaction } from './transaction-codec.ts';
import type { StoreAction, StoreView, Transaction } from './types.ts';

// Few ids and names, so that transactions meet each other often.
const id = fc.constantFrom('a', 'b', 'c', 'd').map(anId);
const name = fc.constantFrom('web', 'Web', 'api', 'db');
const state = fc.constantFrom('new' as const, 'pending' as const, 'running' as const, 'failed' as const);
const extras = fc.record(
  { desiredState: fc.constantFrom('complete' as const, 'shutdown' as const), volumes: fc.constant({ items: [] }) },
  { requiredKeys: [], noNullPrototype: true },
);

const object = fc.oneof(
  fc.tuple(id, name).map(([key, given]) => ({
    kind: 'service' as const,
    object: aService({ id: key, spec: { annotations: { name: given } } }),
  })),
  fc.tuple(id, name).map(([key, given]) => ({
    kind: 'network' as const,
    object: aNetwork({ id: key, spec: { annotations: { name: given } } }),
  })),
  fc
    .tuple(id, name)
    .map(([key, hostname]) => ({ kind: 'node' as const, object: aNode({ id: key, description: { hostname } }) })),
  fc.tuple(id, id, fc.option(id, { nil: '' }), state, extras).map(([key, serviceId, nodeId, observed, extra]) => ({
    kind: 'task' as const,
    object: aTask({ id: key, serviceId, nodeId, status: { state: observed }, ...extra }),
  })),
);
const action: fc.Arbitrary<StoreAction> = fc.oneof(
  object.map((given): StoreAction => ({ action: 'create', ...given })),
  object.map((given): StoreAction => ({ action: 'update', ...given })),
  object.map(({ kind, object: { id: key } }): StoreAction => ({ action: 'remove', kind, id: key })),
);
const precondition = fc.record({
  kind: fc.constantFrom('service' as const, 'task' as const),
  id,
  versionIndex: fc.constantFrom(0, 1, 2),
});
const transaction: fc.Arbitrary<Transaction> = fc.record({
  atMs: fc.nat(),
  preconditions: fc.oneof(
    { weight: 4, arbitrary: fc.constant([]) },
    { weight: 1, arbitrary: fc.array(precondition, { maxLength: 2 }) },
  ),
  actions: fc.array(action, { minLength: 1, maxLength: 4 }),
});
const history = fc.array(transaction, { maxLength: 40 });

function linesOf(store: Store): readonly string[] {
  return [...store.exportSnapshot().lines()];
}

/** Everything the view offers by index, found instead by looking at every object. */
function expectIndexesToAgree(view: StoreView): void {
  const tasks = view.list('task');
  const keys = ['a', 'b', 'c', 'd'].map(anId);
  for (const key of keys) {
    expect(view.tasksOfService(key)).toEqual(tasks.filter((task) => task.serviceId === key));
    expect(view.tasksOnNode(key)).toEqual(tasks.filter((task) => task.nodeId === key));
    expect(view.get('task', key)).toBe(tasks.find((task) => task.id === key));
  }
  expect(view.waitingTasks()).toEqual(tasks.filter((task) => ['new', 'pending'].includes(task.status.state)));
  expect(view.stoppingTasks()).toEqual(
    tasks.filter((task) => task.desiredState === 'shutdown' && task.status.state === 'running'),
  );
  expect(view.tasksWithVolumes()).toEqual(tasks.filter((task) => 'volumes' in task));
  for (const given of ['web', 'api', 'db']) {
    for (const kind of ['service', 'network'] as const) {
      const holders = view.list(kind).filter((found) => found.spec.annotations.name.toLowerCase() === given);
      expect(holders.length).toBeLessThanOrEqual(1);
      expect(view.byName(kind, given)).toBe(holders[0]);
    }
    expect(view.nodesByHostname(given)).toEqual(
      view.list('node').filter((node) => node.description?.hostname.toLowerCase() === given),
    );
  }
  expect(view.count('task')).toBe(tasks.length);
  expect(tasks.map((task) => task.id)).toEqual(tasks.map((task) => task.id).sort());
}

describe('a store', () => {
  it('lists by code units, whatever ids begin with, and keeps a capture as it was', () => {
    const anyId = fc.string({ unit: fc.constantFrom('\0', '0', 'z', '\u007f', 'é', '€'), minLength: 1, maxLength: 6 });
    const model = aTask();
    fc.assert(
      fc.property(fc.uniqueArray(anyId, { maxLength: 400, size: 'max' }), (ids) => {
        const store = Store.of(
          1,
          ids.map((key) => ({ kind: 'task', object: { ...model, id: key } })),
        );
        const captured = store.capture('task');
        const actions = ids.slice(100).map((key): StoreAction => ({ action: 'remove', kind: 'task', id: key }));
        store.apply(2, { atMs: 1, preconditions: [], actions });
        expect(Array.from(captured, (task) => task.id)).toEqual(ids.toSorted());
        expect(store.list('task').map((task) => task.id)).toEqual(ids.slice(0, 100).sort());
      }),
    );
  });

  it('is the same on two managers that apply one log, even if one is restored from a snapshot', () => {
    fc.assert(
      fc.property(history, fc.nat({ max: 40 }), (transactions, restoreAt) => {
        const one = new Store();
        let other = new Store();
        transactions.forEach((given, at) => {
          const text = encodeTransaction(given);
          const outcome = one.apply(at + 1, decodeTransaction(text));
          if (at === restoreAt) other = Store.restore(linesOf(other));
          expect(other.apply(at + 1, decodeTransaction(text))).toEqual(outcome);
        });
        expect(linesOf(other)).toEqual(linesOf(one));
      }),
    );
  });

  it('is changed by no refused transaction, and its indexes agree with a look at every object', () => {
    fc.assert(
      fc.property(history, (transactions) => {
        const store = new Store();
        transactions.forEach((given, at) => {
          const before = linesOf(store);
          const outcome = store.apply(at + 1, given);
          if (outcome.kind !== 'applied') expect(linesOf(store)).toEqual(before);
          else expect(outcome.commit.events).toHaveLength(given.actions.length);
        });
        expectIndexesToAgree(store);
      }),
    );
  });

  it('can be rebuilt from its events alone', () => {
    fc.assert(
      fc.property(history, (transactions) => {
        const store = new Store();
        const rebuilt = new Map<string, unknown>();
        transactions.forEach((given, at) => {
          const outcome = store.apply(at + 1, given);
          if (outcome.kind !== 'applied') return;
          for (const event of outcome.commit.events) {
            const key = `${event.kind}/${event.object.id}`;
            if (event.action === 'removed') rebuilt.delete(key);
            else rebuilt.set(key, event.object);
          }
        });
        for (const kind of ['service', 'network', 'node', 'task'] as const) {
          for (const found of store.list(kind)) {
            expect(rebuilt.get(`${kind}/${found.id}`)).toBe(found);
            rebuilt.delete(`${kind}/${found.id}`);
          }
        }
        expect(rebuilt.size).toBe(0);
      }),
    );
  });

  it('becomes any later state of itself', () => {
    fc.assert(
      fc.property(history, fc.nat({ max: 40 }), (transactions, splitAt) => {
        const ahead = new Store();
        const behind = new Store();
        transactions.forEach((given, at) => {
          ahead.apply(at + 1, given);
          if (at < splitAt) behind.apply(at + 1, given);
        });
        behind.become(Store.restore(linesOf(ahead)));
        expect(linesOf(behind)).toEqual(linesOf(ahead));
        expectIndexesToAgree(behind);
      }),
    );
  });

  it('exports what it was when asked, although it changes before the lines are read', () => {
    fc.assert(
      fc.property(history, history, (before, after) => {
        const store = new Store();
        before.forEach((given, at) => {
          store.apply(at + 1, given);
        });
        const want = linesOf(store);
        const snapshot = store.exportSnapshot();
        after.forEach((given, at) => {
          store.apply(before.length + at + 1, given);
        });
        expect([...snapshot.lines()]).toEqual(want);
      }),
    );
  });
});
