import type { StandaloneContainer } from '@skep/contracts';
import { aContainer, anId } from '@skep/objects/testing';
import { Store } from '@skep/store';
import { describe, expect, it } from 'vitest';
import { type ObservedContainer, observedOf, reconcileContainer } from './standalone-containers.ts';
import { reconcilePins } from './volumes/pin-upkeep.ts';

const OTHER = aContainer({ id: anId('other'), containerId: 'other', name: 'taken', spec: { volumes: ['used'] } });

function reconciled(record: StandaloneContainer, ...observed: ObservedContainer[]) {
  const view = Store.of(
    1,
    [record, OTHER].map((object) => ({ kind: 'container', object })),
  );
  const [action] = reconcileContainer(view, record, observedOf(view, record, observed), 5_000)?.actions ?? [];
  return action?.action === 'update' ? action.object : (action?.action ?? 'unchanged');
}

describe('reconciling a standalone container', () => {
  const record = aContainer();
  const seen = { id: record.containerId, name: 'plain', state: 'running' } as const;

  it('follows the engine', () => {
    expect(reconciled(record, seen)).toBe('unchanged');
    expect(reconciled(record, { ...seen, state: 'stopped', name: 'new' })).toMatchObject({
      state: 'stopped',
      name: 'new',
    });
    expect(reconciled(record, { ...seen, id: 'another' })).toBe('remove');
  });

  it('does not take a name that another record has', () => {
    expect(reconciled(record, { ...seen, name: 'taken' })).toMatchObject({ name: '' });
  });

  it('undoes a rename that did not reach the engine', () => {
    const renaming = { ...record, name: 'new', formerName: 'plain', leasedUntilMs: 1 };
    expect(reconciled(renaming, seen)).toEqual(record);
  });

  it('finishes or drops a create whose manager failed', () => {
    const pending = { ...record, containerId: '', createdAtMs: 0 };
    expect(reconciled(pending, seen)).toMatchObject({ containerId: seen.id, createdAtMs: 5_000 });
    expect(reconciled(pending)).toBe('remove');
    expect(reconciled(pending, { ...seen, id: OTHER.containerId })).toBe('remove');
  });

  it('keeps an abandoned record until its container is gone', () => {
    expect(reconciled({ ...record, state: 'abandoned', name: '' }, seen)).toBe('unchanged');
    expect(reconciled({ ...record, state: 'abandoned', name: '' })).toBe('remove');
  });

  it('drops the pin of a volume that is gone, unless it is being created or in use', () => {
    const pins = ['present', 'used', 'new', 'new and released', 'gone'].map((id) => {
      return {
        id,
        nodeId: record.nodeId,
        unused: id === 'new' || id === 'gone',
        meta: { ...record.meta, updatedAtMs: id.startsWith('new') ? 90_000 : 0 },
      };
    });
    const changes = reconcilePins(
      Store.of(1, [{ kind: 'container', object: OTHER }]),
      pins,
      new Map([['present', { labels: {} }]]),
      100_000,
    );
    expect(changes.flatMap(({ actions }) => actions)).toEqual([
      { action: 'update', kind: 'pin', object: { ...pins[0], created: true, definition: { labels: {} } } },
      ...['new and released', 'gone'].map((id) => ({ action: 'remove', kind: 'pin', id })),
    ]);
  });
});
