import type { Cluster } from '@skep/contracts';
import { aCluster, anId } from '@skep/objects/testing';
import { FEATURE_LEVEL_SUPPORTED } from '@skep/store';
import { describe, expect, it } from 'vitest';
import { ReplicationError } from '../../../state/replicated-store.ts';
import { aCall, controlFixture } from '../../../../testing/control-fixture.ts';

const call = aCall();

function tokensOf({ rootCa }: Cluster): readonly string[] {
  return [rootCa.joinTokens.worker, rootCa.joinTokens.manager];
}

describe('getCluster', () => {
  it('gives neither the private key nor the tokens', async () => {
    const { handlers } = controlFixture();
    const text = JSON.stringify(await handlers.getCluster({}, call));
    expect(text).toContain('BEGIN CERTIFICATE');
    for (const secret of [aCluster().rootCa.privateKey, ...tokensOf(aCluster())]) {
      expect(text).not.toContain(secret);
    }
  });
});

describe('rebalanceCluster', () => {
  it('leaves the wish with the cluster, and gives no secret away', async () => {
    const { handlers, store } = controlFixture();
    const { cluster } = await handlers.rebalanceCluster({}, call);
    expect(cluster.rebalanceRequestedAtMs).toBeGreaterThan(0);
    expect(store.view.cluster()?.rebalanceRequestedAtMs).toBe(cluster.rebalanceRequestedAtMs);
    expect(cluster.rootCa.privateKey).toBe('');
  });
});

describe('join tokens', () => {
  it('come with the addresses of the managers', async () => {
    const { handlers } = controlFixture();
    expect(await handlers.getJoinTokens({}, call)).toEqual({
      tokens: aCluster().rootCa.joinTokens,
      managerAddresses: ['10.0.0.1:2377', '10.0.0.2:2377'],
    });
  });

  it('are rotated one role at a time, and nothing else of the cluster changes', async () => {
    const { handlers, store } = controlFixture();
    const before = store.view.cluster();
    const { tokens } = await handlers.rotateJoinToken({ role: 'worker' }, call);
    expect(tokens.worker).toMatch(/^SWMTKN-1-/);
    expect(tokens.worker).not.toBe(before?.rootCa.joinTokens.worker);
    expect(tokens.manager).toBe(before?.rootCa.joinTokens.manager);
    const after = store.view.cluster();
    expect(after).toMatchObject({ spec: before?.spec, rootCa: { ...before?.rootCa, joinTokens: tokens } });
  });

  it('are rotated although the cluster object changed at the same moment', async () => {
    const { handlers, store } = controlFixture();
    store.interfere(() =>
      store.seed({ action: 'update', kind: 'cluster', object: aCluster({ rebalanceRequestedAtMs: 2 }) }),
    );
    const { tokens } = await handlers.rotateJoinToken({ role: 'manager' }, call);
    expect(store.view.cluster()).toMatchObject({ rebalanceRequestedAtMs: 2, rootCa: { joinTokens: tokens } });
  });
});

describe('getManagerStatus', () => {
  it('is answered without a leader', async () => {
    const { handlers, store } = controlFixture();
    store.failBarriers(new ReplicationError('no-quorum', 'No majority answers.'));
    store.setLeadership({ role: 'candidate', term: 3, leaderRaftId: '', leaderAddress: '', isReadyLeader: false });
    expect(await handlers.getManagerStatus({}, call)).toEqual({
      nodeId: anId('self'),
      raftId: '00000000000000a1',
      role: 'candidate',
      leaderRaftId: '',
      term: 3,
      commitIndex: 1,
      appliedIndex: 1,
      members: [
        {
          raftId: '00000000000000a1',
          nodeId: anId('self'),
          address: '10.0.0.1:2377',
          voter: true,
          reachability: 'reachable',
          featureLevel: FEATURE_LEVEL_SUPPORTED,
        },
        {
          raftId: '00000000000000a2',
          nodeId: anId('other'),
          address: '10.0.0.2:2377',
          voter: true,
          reachability: 'unreachable',
          featureLevel: FEATURE_LEVEL_SUPPORTED,
        },
      ],
      version: '1.2.3',
      featureLevel: FEATURE_LEVEL_SUPPORTED,
    });
  });
});
