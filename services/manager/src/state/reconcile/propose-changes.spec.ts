import { anId, aService, aTask } from '@skep/objects/testing';
import { type Change, OBJECT_BYTES_MAX, TRANSACTION_BYTES_MAX } from '@skep/store';
import fc from 'fast-check';
import { describe, expect, it, vi } from 'vitest';
import { ReplicationError } from '../replicated-store.ts';
import { MemoryReplicatedStore } from '../../../testing/memory-replicated-store.ts';
import { silentLogger } from '../../../testing/silent-logger.ts';
import {
  ACTIONS_PER_TRANSACTION_MAX,
  batchChanges,
  ChangeTooLarge,
  joinChanges,
  proposeChanges,
  proposeOrReport,
  proposeUntilApplied,
} from './propose-changes.ts';

const change = (id: string, actions: number): Change => ({
  preconditions: [{ kind: 'task', id, versionIndex: 1 }],
  actions: Array.from({ length: actions }, () => ({ action: 'remove', kind: 'task', id }) as const),
});

describe('changes joined into transactions', () => {
  it('keep their order, lose nothing, and stay within the bound unless one change alone is over it', () => {
    fc.assert(
      fc.property(fc.array(fc.integer({ min: 1, max: 300 }), { maxLength: 40 }), (sizes) => {
        const changes = sizes.map((size, index) => change(`t${index}`, size));
        const batches = batchChanges(new MemoryReplicatedStore().view, changes).map(joinChanges);
        expect(batches.flatMap((batch) => batch.actions)).toEqual(changes.flatMap((one) => one.actions));
        expect(batches.flatMap((batch) => batch.preconditions)).toEqual(changes.flatMap((one) => one.preconditions));
        for (const batch of batches) {
          const ids = new Set(batch.preconditions.map((precondition) => precondition.id));
          if (ids.size > 1) expect(batch.actions.length).toBeLessThanOrEqual(ACTIONS_PER_TRANSACTION_MAX);
        }
      }),
    );
  });

  it.each(['create', 'update', 'remove'] as const)('are bounded in bytes when they %s large tasks', (action) => {
    const { spec } = aTask({ spec: { container: { env: [`V=${'x'.repeat(400_000)}`] } } });
    const tasks = ['a', 'b', 'c', 'd', 'e'].map((name) => ({ ...aTask({ id: anId(name) }), spec }));
    const store = new MemoryReplicatedStore();
    store.seed(...tasks.map((object) => ({ action: 'create', kind: 'task', object }) as const));
    const changes = tasks.map(
      (object): Change => ({
        preconditions: [],
        actions: [action === 'remove' ? { action, kind: 'task', id: object.id } : { action, kind: 'task', object }],
      }),
    );

    expect(batchChanges(store.view, changes).map(({ length }) => length)).toEqual([2, 2, 1]);
  });

  it('name a precondition once when several changes of a batch share it', () => {
    const shared: Change = { preconditions: [{ kind: 'service', id: 's', versionIndex: 3 }], actions: [] };
    expect(joinChanges([shared, shared])).toEqual(shared);
  });
});

describe('changes that a leader proposes', () => {
  /** A service that takes up so much of a transaction. */
  const creation = (name: string, bytes: number): Change => {
    const annotations = { name, labels: { x: 'y'.repeat(bytes) } };
    const object = aService({ id: anId(name), spec: { annotations } });
    return {
      preconditions: [{ kind: 'service', id: object.id, versionIndex: 0 }],
      actions: [{ action: 'create', kind: 'service', object }],
    };
  };
  const names = ['a', 'b', 'c', 'd', 'e'];

  it('are all made when they are too large for one transaction', async () => {
    const store = new MemoryReplicatedStore();
    const changes = names.map((name) => creation(name, TRANSACTION_BYTES_MAX / 3));
    expect(await proposeChanges(store, changes, silentLogger())).toBe(true);
    expect(store.view.list('service').map(({ id }) => id)).toEqual(names.map(anId).sort());
  });

  it('are made without the one that is too large for any, which is an error', async () => {
    const store = new MemoryReplicatedStore();
    const changes = names.map((name) => creation(name, name === 'a' ? OBJECT_BYTES_MAX : TRANSACTION_BYTES_MAX / 3));
    const error = await proposeChanges(store, changes, silentLogger()).catch((thrown) => thrown);
    expect(error).toBeInstanceOf(ChangeTooLarge);
    expect([error.changes.length, error.changes[0] === changes[0], error.areOthersApplied]).toEqual([1, true, true]);
    expect(store.view.count('service')).toBe(names.length - 1);
  });

  it('are not repeated if they are too large', async () => {
    const parts = { store: new MemoryReplicatedStore(), logger: silentLogger() };
    const proposing = proposeUntilApplied(parts, new AbortController().signal, () => creation('a', OBJECT_BYTES_MAX));
    await expect(proposing).rejects.toThrow('exceeds the limit');
  });

  it('are reported if they are too large, and the loop must go on', async () => {
    const failures = { noteFailure: vi.fn(), noteSuccess: vi.fn() };
    const parts = { store: new MemoryReplicatedStore(), logger: silentLogger(), failures };
    expect(await proposeOrReport(parts, 'loop', [creation('a', OBJECT_BYTES_MAX), creation('b', 1)])).toBe(true);
    expect(failures.noteFailure).toHaveBeenCalledWith('loop', expect.anything(), expect.any(ChangeTooLarge));
    expect(failures.noteSuccess).not.toHaveBeenCalled();
  });

  it('are to be decided on again when the manager has too much to do', async () => {
    const store = new MemoryReplicatedStore();
    store.failNextProposal(new ReplicationError('overloaded', 'Too much waits.'));
    expect(await proposeChanges(store, [creation('a', 1)], silentLogger())).toBe(false);
    store.failNextProposal(new ReplicationError('not-leader', 'Another one leads.'));
    await expect(proposeChanges(store, [creation('a', 1)], silentLogger())).rejects.toMatchObject({
      code: 'not-leader',
    });
  });
});
