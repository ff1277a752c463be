import type { Task, TaskState } from '@skep/contracts';
import { anId, aTask, type DeepPartial } from '@skep/objects/testing';
import { Store } from '@skep/store';
import fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { computeAssignments, diffAssignments, diffRetainedAssignments, isEmptyDifference } from './assignment-set.ts';

function setOf(...tasks: DeepPartial<Task>[]): readonly Task[] {
  const store = new Store();
  const actions = tasks.map((task) => ({ action: 'create', kind: 'task', object: aTask(task) }) as const);
  store.apply(1, { preconditions: [], actions, atMs: 1 });
  return computeAssignments(store, anId('n1'));
}

describe('what a node lacks that comes back', () => {
  const cases: readonly {
    name: string;
    heldVersion: number;
    version: number;
    desired?: TaskState;
    isSent: boolean;
  }[] = [
    { name: 'is no task that is as it was sent', heldVersion: 25, version: 25, isSent: false },
    { name: 'is no task whose own reports alone have changed it', heldVersion: 5, version: 15, isSent: false },
    { name: 'is a task that may have changed since', heldVersion: 5, version: 21, isSent: true },
    { name: 'is a task that it has as of a lost end of the log', heldVersion: 15, version: 5, isSent: true },
    {
      name: 'is an order to stop, whenever it was given',
      heldVersion: 5,
      version: 5,
      desired: 'shutdown',
      isSent: true,
    },
  ];
  it.each(cases)('$name', ({ heldVersion, version, desired = 'running', isSent }) => {
    const task = aTask({ desiredState: desired, meta: { versionIndex: version } });
    const held = { asOfIndex: 20, tasks: [{ taskId: task.id, versionIndex: heldVersion }] };
    expect(diffRetainedAssignments(held, [task])).toEqual({ updated: isSent ? [task] : [], removedTaskIds: [] });
  });

  it('is a task that it never had; and what it should not have leaves', () => {
    const task = aTask();
    const held = { asOfIndex: 20, tasks: [{ taskId: anId('other'), versionIndex: 1 }] };
    expect(diffRetainedAssignments(held, [task])).toEqual({ updated: [task], removedTaskIds: [anId('other')] });
  });
});

describe('the set of a node', () => {
  const cases: readonly { name: string; state: TaskState; desired?: TaskState; held: boolean }[] = [
    { name: 'leaves out a task that has a node from the start but is not assigned', state: 'pending', held: false },
    { name: 'holds a task from its assignment', state: 'assigned', held: true },
    { name: 'holds a task that is to stop', state: 'running', desired: 'shutdown', held: true },
    {
      name: 'holds a task that is to be forgotten until it has ended',
      state: 'running',
      desired: 'remove',
      held: true,
    },
    { name: 'drops a task that was to be forgotten and has ended', state: 'shutdown', desired: 'remove', held: false },
    { name: 'keeps an ended task for its log', state: 'failed', desired: 'shutdown', held: true },
    { name: 'drops a task that was given up', state: 'orphaned', held: false },
  ];
  it.each(cases)('$name', ({ state, desired = 'running', held }) => {
    expect(setOf({ nodeId: anId('n1'), status: { state }, desiredState: desired })).toHaveLength(held ? 1 : 0);
  });

  it('holds no task of another node', () => {
    expect(setOf({ nodeId: anId('n2'), status: { state: 'running' } })).toEqual([]);
  });
});

describe('a difference', () => {
  const task = aTask({ nodeId: anId('n1'), status: { state: 'running' } });
  const changed = (overrides: DeepPartial<Task>): Task => aTask({ ...task, meta: { versionIndex: 9 }, ...overrides });

  it.each([
    ['leaves out a new status', changed({ status: { state: 'failed', error: 'exit 1' } }), []],
    ['holds a new order', changed({ desiredState: 'shutdown' }), [task.id]],
    ['holds a start time that has moved', changed({ startNotBeforeMs: 5 }), [task.id]],
  ] as const)('%s', (_, next, updated) => {
    expect(diffAssignments([task], [next]).updated.map(({ id }) => id)).toEqual(updated);
  });

  it('is empty between equal sets', () => {
    expect(isEmptyDifference(diffAssignments([task], [task]))).toBe(true);
  });

  it('leads from any set to any other', () => {
    const aSet = fc
      .uniqueArray(
        fc.tuple(fc.integer({ min: 1, max: 9 }), fc.constantFrom<TaskState>('ready', 'running', 'shutdown')),
        {
          selector: ([id]) => id,
        },
      )
      .map((pairs) =>
        pairs
          .sort(([a], [b]) => a - b)
          .map(([id, desiredState]) =>
            aTask({ id: anId(`t${id}`), desiredState, meta: { versionIndex: desiredState.length } }),
          ),
      );
    fc.assert(
      fc.property(aSet, aSet, (previous, next) => {
        const held = new Map(previous.map((item) => [item.id, item]));
        const { updated, removedTaskIds } = diffAssignments(previous, next);
        for (const item of updated) held.set(item.id, item);
        for (const id of removedTaskIds) expect(held.delete(id)).toBe(true);
        const orders = (items: Iterable<Task>) =>
          [...items].map(({ id, desiredState }) => `${id} ${desiredState}`).sort();
        expect(orders(held.values())).toEqual(orders(next));
      }),
    );
  });
});
