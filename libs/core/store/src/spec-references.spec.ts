import { aCluster, anId, aService, aTask } from '@skep/objects/testing';
import fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { ObjectSizes } from './object-sizes.ts';
import { toTransaction } from './patches.ts';
import { Store } from './store.ts';
import { decodeTransaction, encodeTransaction, OBJECT_BYTES_MAX } from './transaction-codec.ts';

const WEB = anId('web');
const basedOnService = (versionIndex = 1) => [{ kind: 'service', id: WEB, versionIndex }];
const serviceWith = (image) => aService({ id: WEB, spec: { task: { container: { image } } } });
const taskWith = (name, image, parts = {}) => ({
  ...aTask({ id: anId(name), serviceId: WEB, ...parts }),
  spec: serviceWith(image).spec.task,
});
const create = (object) => ({ action: 'create', kind: 'task', object });
const updateService = (image) => ({ action: 'update', kind: 'service', object: serviceWith(image) });
const linesOf = (store) => [...store.exportSnapshot().lines()];
const countOf = (text, lines) => lines.join('\n').split(text).length - 1;

function aStore() {
  const store = new Store();
  const cluster = { action: 'create', kind: 'cluster', object: aCluster() };
  commit(store, encode(store, [cluster, { action: 'create', kind: 'service', object: serviceWith('web:1') }]));
  return store;
}

function encode(store, actions, preconditions = []) {
  return encodeTransaction(toTransaction(store, { preconditions, actions }, 5));
}

function commit(store, text) {
  return store.apply(store.versionIndex + 1, decodeTransaction(text));
}

describe('a new task in the log', () => {
  const tasks = [create(taskWith('a', 'web:1')), create(taskWith('b', 'web:1'))];

  it("refers to its service's spec, and becomes the same object as one that is written whole", () => {
    const [plain, store] = [aStore(), aStore()];
    const whole = encodeTransaction({ atMs: 5, preconditions: basedOnService(), actions: tasks });
    const short = encode(store, tasks, basedOnService());
    expect([countOf('web:1', [whole]), countOf('web:1', [short])]).toEqual([2, 0]);
    commit(plain, whole);
    commit(store, short);
    expect(store.count('task')).toBe(2);
    expect(JSON.stringify(store.list('task'))).toBe(JSON.stringify(plain.list('task')));
  });

  it('keeps its spec when the service is updated and removed, also through a snapshot', () => {
    const store = aStore();
    commit(store, encode(store, tasks, basedOnService()));
    commit(store, encode(store, [updateService('web:2')], basedOnService()));
    commit(store, encode(store, [{ action: 'remove', kind: 'service', id: WEB }]));
    for (const held of [store, Store.restore(linesOf(store))]) {
      expect(held.list('task').map(({ spec }) => spec.container.image)).toEqual(['web:1', 'web:1']);
    }
  });

  it.each([
    ['updated', updateService('web:2')],
    ['removed', { action: 'remove', kind: 'service', id: WEB }],
  ])('is a conflict if the service is %s first', (_how, action) => {
    const store = aStore();
    const alone = encode(store, tasks, basedOnService());
    const beforePatch = encode(store, [...tasks, updateService('web:3')], basedOnService());
    commit(store, encode(store, [action]));
    expect([commit(store, alone).kind, commit(store, beforePatch).kind]).toEqual(['conflict', 'conflict']);
    expect(store.count('task')).toBe(0);
  });

  it.each([
    ['it has an earlier spec', [create(taskWith('a', 'web:0'))], basedOnService(), 'web:0'],
    ['the transaction is not based on the service', tasks, [], 'web:1'],
    ['the leader has not applied that version of the service', tasks, basedOnService(2), 'web:1'],
    ['the transaction changes the service first', [updateService('web:2'), ...tasks], basedOnService(), 'web:1'],
  ])('has its own spec if %s', (_when, actions, preconditions, image) => {
    const written = decodeTransaction(encode(aStore(), actions, preconditions)).actions;
    expect(written.find(({ kind }) => kind === 'task').object.spec.container.image).toBe(image);
  });

  it('is refused if it is too large with its spec', () => {
    const store = aStore();
    const image = 'x'.repeat(OBJECT_BYTES_MAX);
    commit(store, encode(store, [updateService(image)]));
    const change = { preconditions: basedOnService(2), actions: [create(taskWith('a', image))] };
    const transaction = toTransaction(store, change, 5);
    expect(transaction.actions[0].action).toBe('instantiate');
    expect(new ObjectSizes(store).findOversize(change, transaction, encodeTransaction(transaction))).toContain(
      `exceeds the limit of ${OBJECT_BYTES_MAX}`,
    );
  });
});

describe('the specs of tasks in a snapshot', () => {
  function withThreeTasks() {
    const store = aStore();
    const tasks = ['a', 'b', 'c'].map((name) => taskWith(name, 'old:1'));
    commit(store, encode(store, tasks.map(create)));
    commit(store, encode(store, [{ action: 'remove', kind: 'task', id: anId('c') }]));
    return store;
  }

  it('are written once, for objects and recent changes together', () => {
    const lines = linesOf(withThreeTasks());
    expect([JSON.parse(lines[0]).format, countOf('old:1', lines)]).toEqual([4, 1]);
  });

  it('must precede the tasks that refer to them', () => {
    const lines = linesOf(withThreeTasks()).filter((line) => !line.includes('old:1'));
    expect(() => Store.restore(lines)).toThrow(`The task ${anId('b')} refers to a spec that is missing`);
  });

  const aStep = fc.record({
    action: fc.constantFrom('create', 'create', 'update', 'remove'),
    name: fc.constantFrom('a', 'b', 'c', 'd'),
    image: fc.constantFrom('web:1', 'web:2'),
    specVersion: fc.constantFrom(1, 2),
  });

  it('come back exactly, also where one version has several, and do not depend on restarts', () => {
    fc.assert(
      fc.property(fc.array(aStep, { maxLength: 30, size: 'max' }), (steps) => {
        const store = aStore();
        let restarted = aStore();
        for (const { action, name, image, specVersion } of steps) {
          const object = taskWith(name, image, { specVersion });
          const text = encode(store, [{ action, kind: 'task', id: object.id, object }], basedOnService());
          commit(store, text);
          commit(restarted, text);
          restarted = Store.restore(linesOf(restarted));
          expect(linesOf(restarted)).toEqual(linesOf(store));
        }
        expect(JSON.stringify(restarted.list('task'))).toBe(JSON.stringify(store.list('task')));
        expect(restarted.changes.after(1, 100)).toEqual(store.changes.after(1, 100));
      }),
    );
  });
});
