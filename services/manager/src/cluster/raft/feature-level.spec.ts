import { mustExist } from '@skep/base';
import { aCluster, aNode } from '@skep/objects/testing';
import { FeatureLevelError } from '@skep/store';
import { afterEach, describe, expect, it } from 'vitest';
import { computeLevelRaise } from '../feature-level.ts';
import { addMember } from './membership.ts';
import { leaderOf, TestCluster, type TestMember, until } from '../../../testing/test-cluster.ts';

const DEADLINE = { deadlineMs: 5_000 };

let cluster: TestCluster;
afterEach(() => cluster.dispose());

/** What the leader's controller does. */
async function maybeRaise(leader: TestMember): Promise<boolean> {
  const [change] = computeLevelRaise(leader.node.view, leader.node.members());
  if (change === undefined) return false;
  return (await leader.node.propose(change, DEADLINE)).kind === 'applied';
}

/** Three managers of a cluster at level 1, all of whose programs support that alone. */
async function startOld(): Promise<[TestMember, TestMember, TestMember]> {
  cluster = new TestCluster({ featureLevel: 1, snapshotEntries: 20, tailEntries: 5 });
  const members = await cluster.three();
  for (const { nodeId, node } of members) {
    const leader = await leaderOf(members);
    const { raftId } = node;
    await addMember(leader.node, cluster.random, wish(nodeId, raftId, 1), DEADLINE);
  }
  const object = aCluster({ featureLevel: 1 });
  const leader = await leaderOf(members);
  await leader.node.propose({ preconditions: [], actions: [{ action: 'create', kind: 'cluster', object }] }, DEADLINE);
  return members;
}

function wish(nodeId: string, raftId: string, featureLevel: number) {
  return { nodeId, raftId, featureLevel, address: `${nodeId}:2377` };
}

/** Starts one again with another program, which then says what it supports, as over gRPC. */
async function upgrade(member: TestMember, members: TestMember[]): Promise<void> {
  await cluster.stop(member);
  const again = await cluster.restart(member, { featureLevel: 2 });
  members[members.indexOf(member)] = again;
  const leader = await leaderOf(members);
  const { nodeId, node } = again;
  await addMember(leader.node, cluster.random, wish(nodeId, node.raftId, 2), DEADLINE);
}

async function write(leader: TestMember, prefix: string): Promise<void> {
  for (let count = 0; count < 30; count += 1) {
    const object = aNode({ id: `${prefix}${count}` });
    await leader.node.propose({ preconditions: [], actions: [{ action: 'create', kind: 'node', object }] }, DEADLINE);
  }
}

describe('a cluster whose managers are upgraded one by one', () => {
  it('uses what is new once all of them support it, and then takes nobody in who does not', async () => {
    const members: TestMember[] = await startOld();
    for (const [at, member] of [...members].entries()) {
      await upgrade(member, members);
      const leader = await leaderOf(members);
      await write(leader, `u${at}x`);
      expect(await maybeRaise(leader)).toBe(at === members.length - 1);
    }
    const leader = await leaderOf(members);
    expect(leader.node.view.cluster()?.featureLevel).toBe(2);
    await write(leader, 'after');
    for (const { node } of members) {
      await node.readBarrier(DEADLINE);
      expect(node.view.list('node')).toEqual(leader.node.view.list('node'));
      expect(node.view.changes.floor).toBe(leader.node.view.changes.floor);
    }
    const older = mustExist(
      members.find((member) => member !== leader),
      'a follower',
    );
    await cluster.stop(older);
    await expect(cluster.restart(older, { featureLevel: 1 })).rejects.toThrow(
      'The cluster is at feature level 2, but this version supports at most 1. ' +
        'Upgrade Skep to the version of the other managers.',
    );
    const back = await cluster.restart(older, { featureLevel: 2 });
    await back.node.readBarrier(DEADLINE);
  });

  it('stops one that missed the rise and was started with its old program', async () => {
    const members: TestMember[] = await startOld();
    for (const member of [...members]) await upgrade(member, members);
    const leader = await leaderOf(members);
    const away = mustExist(
      members.find((member) => member !== leader),
      'a follower',
    );
    await cluster.stop(away);
    expect(await maybeRaise(leader)).toBe(true);
    const again = await cluster.restart(away, { featureLevel: 1 });
    expect(await again.ended).toBeInstanceOf(FeatureLevelError);
    await until(leader.node, () => leader.node.view.cluster()?.featureLevel === 2);
  });
});
