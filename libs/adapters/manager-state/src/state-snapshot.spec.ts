import { aNode, anId } from '@skep/objects/testing';
import { Store } from '@skep/store';
import { expect, it } from 'vitest';
import { readState, writeState } from './state-snapshot.ts';

/** More than a piece holds, and two to four bytes for each character. */
const LONG = 'é€😀'.repeat(60_000);

it.each([
  ['lines longer than a piece', ['short', LONG, 'ü'.repeat(1_000), LONG, '']],
  ['short lines that fill several pieces', Array.from({ length: 200 }, (_, at) => '€'.repeat(10 * at))],
])('is read as it was written, with %s', async (_what, labels) => {
  const store = new Store();
  const actions = labels.map((padding, at) => {
    return {
      action: 'create',
      kind: 'node',
      object: aNode({ id: anId(`n${at}x`), spec: { labels: { padding } } }),
    } as const;
  });
  store.apply(1, { atMs: 1, preconditions: [], actions });
  const members = [{ raftId: 'a1', nodeId: anId('m1'), address: '10.0.0.1:2377', featureLevel: 1 }];
  const read = await readState(writeState({ members, store: store.exportSnapshot() }));
  expect(read.members).toEqual(members);
  expect(read.store.list('node')).toEqual(store.list('node'));
});
