import { mustExist } from '@skep/base';
import type { Task } from '@skep/contracts';
import { aNode, aTask, type DeepPartial } from '@skep/objects/testing';
import { describe, expect, it } from 'vitest';
import { Store } from './store.ts';
import { decodeTransaction, encodeTransaction } from './transaction-codec.ts';
import type { StoreAction } from './types.ts';

/** As from the log: nothing of what one entry holds is in memory already. */
function apply(store: Store, ...actions: readonly StoreAction[]): void {
  const text = encodeTransaction({ atMs: 1, preconditions: [], actions });
  expect(store.apply(store.versionIndex + 1, decodeTransaction(text)).kind).toBe('applied');
}

function create(id: string, overrides: DeepPartial<Task> = {}): StoreAction {
  return { action: 'create', kind: 'task', object: aTask({ id, ...overrides }) };
}

function specOf(store: Store, id: string): Task['spec'] {
  return mustExist(store.get('task', id), 'task').spec;
}

describe('tasks of one service', () => {
  it('hold one specification, also when they change and come back from a snapshot', () => {
    const store = new Store();
    apply(store, { action: 'create', kind: 'node', object: aNode({ id: 'n' }) }, create('a'), create('b'));
    apply(store, create('c'));
    apply(store, { action: 'update', kind: 'task', object: aTask({ id: 'b', nodeId: 'n' }) });
    apply(store, { action: 'remove', kind: 'task', id: 'c' });
    const restored = Store.restore(store.exportSnapshot().lines());
    for (const held of [store, restored]) expect(specOf(held, 'b')).toBe(specOf(held, 'a'));
    expect([...restored.exportSnapshot().lines()]).toEqual([...store.exportSnapshot().lines()]);
  });

  it('keep what differs in as little as the order of two labels, which is written', () => {
    const store = new Store();
    apply(store, create('a', { spec: { container: { labels: { x: '1', y: '2' } } } }));
    apply(store, create('b', { spec: { container: { labels: { y: '2', x: '1' } } } }));
    apply(store, create('c', { spec: { container: { args: ['1'] } } }));
    expect(Object.keys(specOf(store, 'b').container.labels)).toEqual(['y', 'x']);
    expect(specOf(store, 'c').container.args).toEqual(['1']);
    expect(specOf(store, 'a').container.args).toEqual([]);
  });
});

describe('a store that is read in the place of another', () => {
  it('takes from that one the objects that are the same, and only those', () => {
    const [leader, follower] = [new Store(), new Store()];
    apply(leader, create('same'), create('changed'), create('gone'), create('alike', { slot: 1 }));
    // Of another history: a version does not tell what an object holds.
    apply(follower, create('same'), create('changed'), create('gone'), create('alike', { slot: 2 }));
    apply(leader, { action: 'update', kind: 'task', object: aTask({ id: 'changed', nodeId: 'n' }) }, create('new'));
    apply(leader, { action: 'remove', kind: 'task', id: 'gone' });
    const reader = Store.reader(follower);
    for (const line of leader.exportSnapshot().lines()) reader.push(line);
    const read = reader.finish();
    expect(read.get('task', 'same')).toBe(follower.get('task', 'same'));
    expect([...read.exportSnapshot().lines()]).toEqual([...leader.exportSnapshot().lines()]);
  });
});
