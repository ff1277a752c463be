import { aCluster, anId, aNode } from '@skep/objects/testing';
import { Store } from '@skep/store';
import { expect, it } from 'vitest';
import { lostCopyOffer } from './newer-copy.ts';

const [FORMER, LOST] = [anId('former'), anId('lost')];

/** For a volume whose move has left a copy of generation 2, which is dated 5000. */
function offerAfter(backup, { emptyAtMs = 0, currentGeneration = 3, hostname = 'lost' } = {}) {
  const store = new Store();
  const objects = {
    cluster: aCluster({ backups: { repository: '/backups', emptyAtMs } }),
    node: aNode({
      id: FORMER,
      description: { hostname: 'former', volumes: { names: ['data'] } },
      status: { state: 'ready' },
    }),
  };
  const actions = Object.entries(objects).map(([kind, object]) => ({ action: 'create', kind, object }));
  store.apply(1, { preconditions: [], actions, atMs: 1 });
  const copy = { name: 'data', identity: 'one' };
  const items = [
    { ...copy, nodeId: LOST, generation: currentGeneration },
    { ...copy, nodeId: FORMER, generation: 2, retiredAtMs: 5_000 },
  ];
  return lostCopyOffer(store, { id: 'data', nodeId: LOST, hostname, backup, copies: { items } });
}

it.each([
  ['there is no backup', undefined],
  ['the move came after the backup', { succeededAtMs: 2_000, generation: 2 }],
  ['the volume has moved twice since the backup', { succeededAtMs: 2_000, generation: 1 }],
  ['a wrong clock has dated the backup after the move', { succeededAtMs: 9_000, generation: 2 }],
  [
    'it was adopted after the backup of another copy',
    { succeededAtMs: 2_000, generation: 3 },
    { currentGeneration: 4 },
  ],
  ['an older release took the backup before the move', { succeededAtMs: 2_000 }],
  ['the later backup is in a former repository', { succeededAtMs: 6_000, generation: 3 }, { emptyAtMs: 7_000 }],
])('offers the stale copy if %s', (_, backup, facts = {}) => {
  expect(offerAfter(backup, facts)).toContain('swarmctl volume adopt data former');
});

it.each([
  ['a wrong clock has dated the move later', { succeededAtMs: 2_000, generation: 3 }],
  ['an older release took it', { succeededAtMs: 6_000 }],
  ['it is of an adopted copy', { succeededAtMs: 6_000, generation: 1 }, { currentGeneration: 1 }],
])('offers no copy from before the backup, although %s', (_, backup, facts = {}) => {
  expect(offerAfter(backup, facts)).toBe('');
});

it('offers the copy of a machine that has joined again, by the ID of its new node', () => {
  expect(offerAfter({ succeededAtMs: 6_000 }, { hostname: 'former' })).toContain(`volume adopt data ${FORMER}"`);
});
