import { aCluster, aNetwork, anId, aService, aTask } from '@skep/objects/testing';
import fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { ChangeHistory, HISTORY_BYTES_MAX, HISTORY_EVENTS_MAX } from './change-history.ts';
import { OBJECT_KINDS } from './kinds.ts';
import { PastView } from './past-view.ts';
import { toTransaction } from './patches.ts';
import { Store } from './store.ts';
import { decodeTransaction, encodeTransaction } from './transaction-codec.ts';
import type { CommitEvent, StoreAction, StoreView } from './types.ts';

function commitOf(versionIndex: number, events = 1): CommitEvent {
  const event = { action: 'created', kind: 'network', object: aNetwork() } as const;
  return { versionIndex, events: Array.from({ length: events }, () => event) };
}

function versions(commits: readonly CommitEvent[] | undefined): readonly number[] | undefined {
  return commits?.map(({ versionIndex }) => versionIndex);
}

describe('the newest changes', () => {
  it('are told from any version that is held', () => {
    const history = new ChangeHistory(4);
    for (const version of [6, 7, 9]) history.note(commitOf(version), 1);
    expect(versions(history.after(4, 10))).toEqual([6, 7, 9]);
    expect(versions(history.after(6, 1))).toEqual([7]);
    expect(versions(history.after(8, 10))).toEqual([9]);
    expect(versions(history.after(20, 10))).toEqual([]);
    expect(history.after(3, 10)).toBeUndefined();
  });

  it.each([
    ['events', HISTORY_EVENTS_MAX / 4, 1],
    ['bytes', 1, HISTORY_BYTES_MAX / 4],
  ])('are bounded in %s: the oldest go first', (_what, events, bytes) => {
    const history = new ChangeHistory(0);
    for (let version = 1; version <= 100; version += 1) history.note(commitOf(version, events), bytes);
    expect(history.floor).toBe(96);
    expect(versions(history.after(96, 10))).toEqual([97, 98, 99, 100]);
    expect(history.after(95, 10)).toBeUndefined();
    expect(history.middle).toBe(98);
  });
});

/** One of a few objects of three kinds comes, changes or goes. */
const aStep = fc.record({
  act: fc.constantFrom('create', 'update', 'remove'),
  kind: fc.constantFrom('service', 'network', 'task'),
  number: fc.nat({ max: 4 }),
  detail: fc.nat({ max: 3 }),
});

function actionOf({ act, kind, number, detail }: { act: string; kind: string; number: number; detail: number }) {
  const id = anId(`${kind}${number}`);
  if (act === 'remove') return { action: 'remove', kind, id } as StoreAction;
  const annotations = { name: `${kind}-${number}-${detail}` };
  const object =
    kind === 'task'
      ? aTask({ id, nodeId: detail === 0 ? '' : `n${detail}`, serviceId: anId(`service${detail}`) })
      : kind === 'service'
        ? aService({ id, spec: { annotations } })
        : aNetwork({ id, spec: { annotations } });
  return { action: act, kind, object } as unknown as StoreAction;
}

function contentsOf(view: StoreView): unknown {
  const lists = OBJECT_KINDS.map((kind) => view.list(kind));
  const services = [0, 1, 2, 3].map((number) => view.tasksOfService(anId(`service${number}`)));
  const nodes = ['', 'n1', 'n2'].map((id) => view.tasksOnNode(id));
  const names = [0, 1, 2, 3, 4].flatMap((number) =>
    [0, 1, 2, 3].map((detail) => view.byName('service', `SERVICE-${number}-${detail}`)),
  );
  const prefixed = view.byIdPrefix('task', 'task', 3);
  return { lists, services, nodes, names, prefixed, waiting: view.waitingTasks(), version: view.versionIndex };
}

/** A store, and what it held at each version. Every other transaction rests on versions, and so becomes patches. */
function play(
  steps: readonly (readonly StoreAction[])[],
  afterEach: (store: Store) => unknown = () => {},
): { store: Store; past: Map<number, unknown> } {
  const store = new Store();
  const past = new Map<number, unknown>();
  const create = { action: 'create', kind: 'cluster', object: aCluster() } as const;
  for (const [at, actions] of [[create], ...steps].entries()) {
    const updated = at % 2 === 0 ? actions.filter((action) => action.action === 'update') : [];
    const preconditions = updated.map(({ kind, object: { id } }) => {
      return { kind, id, versionIndex: store.get(kind, id)?.meta.versionIndex ?? 0 };
    });
    const text = encodeTransaction(toTransaction(store, { preconditions, actions }, at));
    if (store.apply(at + 1, decodeTransaction(text), 100).kind === 'applied') past.set(at + 1, contentsOf(store));
    afterEach(store);
  }
  return { store, past };
}

const someSteps = fc.array(fc.array(aStep.map(actionOf), { minLength: 1, maxLength: 3 }), { maxLength: 40 });

/** One object, which comes, changes and goes many times. */
const aLongLife = fc.array(
  aStep.map((step) => [actionOf({ ...step, kind: 'network', number: 0 })]),
  { minLength: 20, maxLength: 40 },
);

describe('a store with its newest changes', () => {
  it('is seen as it was at any version that they reach back to', () => {
    fc.assert(
      fc.property(someSteps, (steps) => {
        const { store, past } = play(steps);
        for (const [version, contents] of past) {
          const view = PastView.of(store, version);
          expect(view && contentsOf(view)).toEqual(contents);
        }
        expect(PastView.of(store, store.versionIndex + 1)).toBeUndefined();
      }),
    );
  });

  it('comes back from its snapshot with them, and writes the same bytes again', () => {
    fc.assert(
      fc.property(someSteps, (steps) => {
        const { store, past } = play(steps);
        const lines = [...store.exportSnapshot().lines()];
        const restored = Store.restore(lines);
        expect([...restored.exportSnapshot().lines()]).toEqual(lines);
        expect(restored.changes.after(1, 1_000)).toEqual(store.changes.after(1, 1_000));
        for (const [version, contents] of past) {
          const view = PastView.of(restored, version);
          expect(view && contentsOf(view)).toEqual(contents);
        }
      }),
    );
  });

  it('writes the same snapshot, however many it has written before', () => {
    const linesOf = (store: Store): readonly string[] => [...store.exportSnapshot().lines()];
    fc.assert(
      fc.property(aLongLife, (steps) => {
        expect(linesOf(play(steps, linesOf).store)).toEqual(linesOf(play(steps).store));
      }),
    );
  });

  it('writes a change whole once those before it are no longer held', () => {
    const update = (detail: number) => [actionOf({ act: 'update', kind: 'network', number: 0, detail })];
    const create = [actionOf({ act: 'create', kind: 'network', number: 0, detail: 0 })];
    const { store } = play([create, update(1), update(2)], (played) => [...played.exportSnapshot().lines()]);
    // Leaves room for the two before it.
    store.apply(5, { atMs: 5, preconditions: [], actions: update(3) }, HISTORY_BYTES_MAX - 200);
    expect(store.changes.floor).toBe(2);
    expect(Store.restore(store.exportSnapshot().lines()).changes.after(2, 10)).toEqual(store.changes.after(2, 10));
  });

  it('takes them over with the snapshot of another', () => {
    const { store } = play([[actionOf({ act: 'create', kind: 'task', number: 1, detail: 1 })]]);
    const late = new Store();
    late.become(Store.restore(store.exportSnapshot().lines()));
    expect(late.changes.after(1, 10)).toEqual(store.changes.after(1, 10));
    expect(late.changes.floor).toBe(store.changes.floor);
  });

  it('has none behind versions that were skipped, nor has its snapshot', () => {
    const { store } = play([[actionOf({ act: 'create', kind: 'task', number: 1, detail: 1 })]]);
    store.skipTo(100);
    for (const manager of [store, Store.restore(store.exportSnapshot().lines())]) {
      expect(manager.list('task')).toHaveLength(1);
      expect(manager.versionIndex).toBe(100);
      for (const version of [1, 2, 50]) expect(PastView.of(manager, version)).toBeUndefined();
      expect(manager.changes.after(100, 10)).toEqual([]);
    }
  });

  it('has none from a snapshot of format 1, and begins anew after it', () => {
    const object = aNetwork();
    const lines = [
      { format: 1, versionIndex: 2, objectCount: 1 },
      { kind: 'network', object },
    ];
    const store = Store.restore(lines.map((line) => JSON.stringify(line)));
    expect([store.changes.floor, store.list('network')]).toEqual([2, [object]]);
    store.apply(3, {
      atMs: 1,
      preconditions: [],
      actions: [{ action: 'create', kind: 'cluster', object: aCluster() }],
    });
    expect(versions(store.changes.after(2, 9))).toEqual([3]);
    const [header] = store.exportSnapshot().lines();
    expect(JSON.parse(header)).toMatchObject({ format: 4, changesAfter: 2, changeCount: 1 });
  });
});
