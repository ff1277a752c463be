import { aCluster, anId, aNode } from '@skep/objects/testing';
import { Store } from '@skep/store';
import { expect, it } from 'vitest';
import { newerCopyOffer } from './newer-copy.ts';

const [FORMER, LOST] = [anId('former'), anId('lost')];
const move = (endedAtMs) => ({ kind: 'move', startedAtMs: endedAtMs, endedAtMs });
const BACKUP = { kind: 'backup', startedAtMs: 1_000, endedAtMs: 2_000 };
const FAILED_BACKUP = { kind: 'backup', startedAtMs: 9_000, endedAtMs: 9_500 };

/** For a volume whose move has left a copy that is dated after its last backup. `items` has the latest first. */
function offerAfter(items, { backupNodeId = LOST, emptyAtMs = 0, operation = undefined, takenAtMs = undefined } = {}) {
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
  const copy = { name: 'data', identity: 'one', generation: 1 };
  const pin = {
    ...{ id: 'data', nodeId: LOST, operation, history: { items } },
    backup: { succeededAtMs: BACKUP.endedAtMs, nodeId: backupNodeId },
    copies: {
      items: [
        { ...copy, nodeId: LOST },
        { ...copy, nodeId: FORMER, retiredAtMs: 5_000 },
      ],
    },
  };
  return newerCopyOffer(store, pin, takenAtMs);
}

it.each([
  ['the move came after the backup', [move(5_000), BACKUP], { backupNodeId: FORMER }],
  ['the volume has moved away and back since the backup', [move(5_000), move(4_000), BACKUP], {}],
  ['only a failed backup has followed', [FAILED_BACKUP, move(5_000), move(4_000), BACKUP], {}],
  ['a move back is unfinished', [BACKUP], { operation: { kind: 'move' } }],
  ['the later backup is in a former repository', [BACKUP, move(5_000)], { emptyAtMs: 3_000 }],
])('offers the stale copy if %s', (_, items, facts) => {
  expect(offerAfter(items, facts)).toContain('swarmctl volume adopt data former');
});

it.each([
  ["the leader's clock was ahead during the move", [BACKUP, move(5_000)], {}],
  ['the move has left the history', [FAILED_BACKUP, BACKUP], {}],
  ["the node's clock has dated the snapshot too early", [BACKUP, move(5_000)], { takenAtMs: 10 }],
])('offers no copy from before the backup, although %s', (_, items, facts) => {
  expect(offerAfter(items, facts)).toBe('');
});
