import { aCluster } from '@skep/objects/testing';
import { Store } from '@skep/store';
import { describe, expect, it } from 'vitest';
import type { ManagerMember } from '../state/replicated-store.ts';
import { computeLevelRaise } from './feature-level.ts';

function member(featureLevel: number, voter = true): ManagerMember {
  return { raftId: 'a1', nodeId: 'n1', address: 'n1:2377', reachable: true, voter, featureLevel };
}

describe('the feature level of a cluster', () => {
  it.each([
    { when: 'all members support more', inUse: 1, members: [member(3), member(2)], want: 2 },
    { when: 'one does not', inUse: 1, members: [member(2), member(1)], want: undefined },
    { when: 'a learner does not', inUse: 1, members: [member(2), member(1, false)], want: undefined },
    { when: 'all support what is in use', inUse: 2, members: [member(2)], want: undefined },
    { when: 'one supports less than is in use', inUse: 2, members: [member(2), member(1)], want: undefined },
    { when: 'no members are known', inUse: 1, members: [], want: undefined },
  ])('when $when comes to $want', ({ inUse, members, want }) => {
    const store = new Store();
    const cluster = aCluster({ featureLevel: inUse });
    store.apply(4, { atMs: 1, preconditions: [], actions: [{ action: 'create', kind: 'cluster', object: cluster }] });
    const changes = computeLevelRaise(store, members);
    expect(changes.length).toBe(want === undefined ? 0 : 1);
    for (const change of changes) store.apply(5, { ...change, atMs: 2 });
    expect(store.cluster()?.featureLevel).toBe(want ?? inUse);
    expect(computeLevelRaise(store, members)).toEqual([]);
  });
});
