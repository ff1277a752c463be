import { aNode, aService, aTask, anId, type DeepPartial } from '@skep/objects/testing';
import type { Task } from '@skep/contracts';
import { type Change, Store } from '@skep/store';
import { describe, expect, it } from 'vitest';
import { placeAllocated } from './place-allocated.ts';

const [WEB, NODE, TASK] = [anId('web'), anId('n1'), anId('t1')];
const NETWORKS = [{ networkId: anId('net'), address: '10.0.0.2', aliases: [] }];

/** A store with a service, a node and one task, and the allocator's change that gives the task its addresses. */
function newTask(overrides: DeepPartial<Task> = {}): { readonly store: Store; readonly allocation: Change } {
  const store = new Store();
  const task = aTask({ id: TASK, serviceId: WEB, nodeId: '', status: { state: 'new' }, ...overrides });
  const outcome = store.apply(1, {
    atMs: 1,
    preconditions: [],
    actions: [
      { action: 'create', kind: 'service', object: aService({ id: WEB }) },
      { action: 'create', kind: 'node', object: aNode({ id: NODE, status: { state: 'ready' } }) },
      { action: 'create', kind: 'task', object: task },
    ],
  });
  expect(outcome.kind).toBe('applied');
  const pending: Task = { ...task, networks: NETWORKS, status: { ...task.status, state: 'pending' } };
  return {
    store,
    allocation: {
      preconditions: [
        { kind: 'task', id: TASK, versionIndex: 1 },
        { kind: 'service', id: WEB, versionIndex: 1 },
      ],
      actions: [{ action: 'update', kind: 'task', object: pending }],
    },
  };
}

function apply(store: Store, changes: readonly Change[]): Task | undefined {
  for (const change of changes) {
    const outcome = store.apply(store.versionIndex + 1, { ...change, atMs: 2 });
    expect(outcome.kind).toBe('applied');
  }
  return store.get('task', TASK);
}

describe('a task that gets its addresses', () => {
  it('is assigned to a node in the same change, with the preconditions of both steps', () => {
    const { store, allocation } = newTask();
    const changes = placeAllocated(store, 2, [allocation]);
    expect(changes).toHaveLength(1);
    expect(changes[0]?.preconditions.map(({ kind }) => kind)).toEqual(
      expect.arrayContaining(['task', 'service', 'node']),
    );
    expect(apply(store, changes)).toMatchObject({ nodeId: NODE, networks: NETWORKS, status: { state: 'assigned' } });
  });

  it('keeps them and gets an explanation if no node fits', () => {
    const { store, allocation } = newTask({ spec: { placement: { constraints: ['node.labels.disk == ssd'] } } });
    const changes = placeAllocated(store, 2, [allocation]);
    expect(changes).toHaveLength(1);
    const task = apply(store, changes);
    expect(task).toMatchObject({ nodeId: '', networks: NETWORKS, status: { state: 'pending' } });
    expect(task?.status.error).toMatch(/^no suitable node/);
  });

  it("does not affect the allocator's changes to other objects", () => {
    const { store, allocation } = newTask();
    const other: Change = {
      preconditions: [],
      actions: [{ action: 'update', kind: 'service', object: aService({ id: WEB }) }],
    };
    expect(placeAllocated(store, 2, [other])).toEqual([other]);
    expect(placeAllocated(store, 2, [other, allocation])[0]).toBe(other);
  });
});
