import type { ControlMethods } from '@skep/contracts';
import { aCluster } from '@skep/objects/testing';
import type { CallContext, RpcClient, RpcHandlers } from '@skep/ports';
import { afterEach, describe, expect, it } from 'vitest';
import { leaderOf, TestCluster, type TestMember, until } from '../../../testing/test-cluster.ts';
import { aCall, controlFixture, OPEN_GUARD, operatorApiOf } from '../../../testing/control-fixture.ts';

let cluster: TestCluster;
afterEach(() => cluster.dispose());

/** The Control API of each member, by its raft id. */
type Apis = Map<string, RpcHandlers<ControlMethods>>;

/** As it is served: writes go to whoever leads, here without a network in between. */
function apiOf({ node: store, nodeId }: TestMember, apis: Apis): RpcHandlers<ControlMethods> {
  const { clock } = cluster;
  const { dependencies } = controlFixture();
  const leaderClient = () => {
    const leader = apis.get(store.leadership().leaderRaftId);
    const createConfig: RpcClient<ControlMethods>['createConfig'] = async (request, { forward }) => {
      if (leader === undefined) throw new Error('nobody leads');
      return leader.createConfig(request, { ...(forward as CallContext), forwardedBy: nodeId });
    };
    return { createConfig } as RpcClient<ControlMethods>;
  };
  return operatorApiOf({ ...dependencies, store, clock, random: cluster.random }, { guard: OPEN_GUARD, leaderClient })
    .Control;
}

/** Three members with an API each, and a way to write through one of them. */
async function threeApis() {
  cluster = new TestCluster();
  const members = await cluster.three();
  const object = aCluster();
  const founding = { preconditions: [], actions: [{ action: 'create', kind: 'cluster', object }] } as const;
  await members[0].node.propose(founding, { deadlineMs: 5_000 });
  const apis: Apis = new Map();
  for (const member of members) apis.set(member.node.raftId, apiOf(member, apis));
  const write = async ({ nodeId, node }: TestMember, count: number): Promise<void> => {
    const annotations = { name: `${nodeId}-${count}`, labels: {} };
    await apis.get(node.raftId)?.createConfig({ spec: { annotations, data: 'YQ==' } }, aCall());
  };
  return { members, write };
}

describe('a handover', () => {
  it('fails no write, on whichever manager it arrives, and has none done twice', async () => {
    const { members, write } = await threeApis();
    let isOver = false;
    const writers = members.map(async (member) => {
      let count = 0;
      for (; !isOver; count += 1) await write(member, count);
      return count;
    });
    for (let round = 1; round <= 5; round += 1) {
      const { node } = await leaderOf(members);
      await until(node, () => node.view.count('config') > round * 20);
      await node.giveUpLeadership();
    }
    isOver = true;
    const counts = await Promise.all(writers);
    const { node } = await leaderOf(members);
    expect(node.view.count('config')).toBe(counts.reduce((sum, count) => sum + count));
  });

  it('by a manager that stops does not fail what arrives there meanwhile', async () => {
    const { members, write } = await threeApis();
    const [first, ...others] = members;
    const stopped = cluster.stop(first);
    await Promise.all(Array.from({ length: 20 }, (_, count) => write(first, count)));
    await stopped;
    const { node } = await leaderOf(others);
    expect(node.view.count('config')).toBe(20);
  });
});
