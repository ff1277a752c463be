import { aNode } from '@skep/objects/testing';
import type { Change } from '@skep/store';
import { afterEach, describe, expect, it } from 'vitest';
import { PROPOSALS_MAX, READ_BARRIERS_MAX } from './limits.ts';
import { addMember, removeMember } from './membership.ts';
import type { RaftNodeOptions } from './options.ts';
import { leaderOf, simulatedDisk, TestCluster, type TestMember, until } from '../../../testing/test-cluster.ts';

const DEADLINE = { deadlineMs: 5_000 };
/** What the third manager says when it has no log. */
const THIRD = { nodeId: 'n3', address: 'n3:2377', featureLevel: 1 };

let cluster: TestCluster;
afterEach(() => cluster.dispose());

function newCluster(options: Partial<RaftNodeOptions> = {}): void {
  cluster = new TestCluster(options);
}

/** A change that creates one node object. */
function creation(id: string, paddingBytes = 0): Change {
  const node = aNode({ id, spec: { labels: { padding: 'x'.repeat(paddingBytes) } } });
  return { preconditions: [], actions: [{ action: 'create', kind: 'node', object: node }] };
}

function idsOf(member: TestMember): string[] {
  return member.node.view.list('node').map((node) => node.id);
}

async function create(member: TestMember, ...ids: string[]): Promise<void> {
  await Promise.all(ids.map((id) => member.node.propose(creation(id), DEADLINE)));
}

function range(count: number, prefix: string): string[] {
  return Array.from({ length: count }, (_, position) => `${prefix}${String(position).padStart(5, '0')}`);
}

describe('one manager alone', () => {
  it('leads, commits by itself and finds everything again', async () => {
    newCluster();
    const only = await cluster.bootstrap('n1');
    await leaderOf([only]);
    const commits: number[] = [];
    only.node.subscribe((commit) => commits.push(commit.versionIndex));
    await create(only, 'a', 'b');
    const outcome = await only.node.propose(creation('a'), DEADLINE);
    expect(outcome).toMatchObject({ kind: 'conflict', id: 'a' });
    expect(commits.length).toBe(2);
    await cluster.stop(only);
    const again = await cluster.restart(only);
    await again.node.readBarrier(DEADLINE);
    expect(idsOf(again)).toEqual(['a', 'b']);
    expect(again.node.raftId).toBe(only.node.raftId);
    expect(again.node.members()).toMatchObject([{ nodeId: 'n1', address: 'n1:2377', voter: true, reachable: true }]);
  });

  it('answers what it refuses with a code', async () => {
    newCluster();
    const only = await cluster.bootstrap('n1');
    await leaderOf([only]);
    await expect(only.node.propose(creation('large', 2_000_000), DEADLINE)).rejects.toMatchObject({
      code: 'too-large',
    });
    const flood = Array.from({ length: PROPOSALS_MAX + 1 }, (_, i) => only.node.propose(creation(`f${i}`), DEADLINE));
    const settled = await Promise.allSettled(flood);
    expect(settled.filter(({ status }) => status === 'rejected').length).toBe(1);
    expect(settled.at(-1)).toMatchObject({ reason: { code: 'overloaded' } });
    const reads = Array.from({ length: READ_BARRIERS_MAX + 1 }, () => only.node.readBarrier(DEADLINE));
    const answered = await Promise.allSettled(reads);
    expect(answered.filter(({ status }) => status === 'rejected')).toMatchObject([
      {
        reason: { code: 'overloaded', message: expect.stringMatching(/read barriers.* Try again later\.$/) as unknown },
      },
    ]);
    await only.node.readBarrier(DEADLINE);
    await cluster.stop(only);
    await expect(only.node.propose(creation('late'), DEADLINE)).rejects.toMatchObject({ code: 'stopped' });
    await expect(only.node.readBarrier(DEADLINE)).rejects.toMatchObject({ code: 'stopped' });
  });

  it('rotates its data key while it works, and goes on from what either key has sealed', async () => {
    newCluster();
    const only = await cluster.bootstrap('n1');
    await leaderOf([only]);
    await create(only, 'one');
    const first = await only.node.rotateDataKey();
    expect(first.filesOfEarlierKeys).toEqual([]);
    await create(only, 'two');
    const second = await only.node.rotateDataKey();
    // The snapshot before the newest is kept, and needs its key.
    expect(second.filesOfEarlierKeys).toEqual([expect.stringMatching(/\.snapshot$/)]);
    await create(only, 'three');
    await cluster.stop(only);
    const again = await cluster.restart(only);
    await again.node.readBarrier(DEADLINE);
    expect(idsOf(again)).toEqual(['one', 'three', 'two']);
  });

  it.each([
    ['entries', { snapshotEntries: 20 }, 0, 1],
    ['bytes', { snapshotBytes: 20_000 }, 1_000, 1],
    ['entries', { snapshotEntries: 10, keepOldSnapshots: 3 }, 0, 3],
    ['entries', { snapshotEntries: 10, keepOldSnapshots: 0 }, 0, 0],
  ])('takes a snapshot when enough %s were applied (%j), and keeps older ones', async (...given) => {
    const [, options, paddingBytes, olderCount] = given;
    newCluster({ ...options, tailEntries: 1 });
    const only = await cluster.bootstrap('n1');
    await leaderOf([only]);
    for (const id of range(80, 'x')) await only.node.propose(creation(id, paddingBytes), DEADLINE);
    await cluster.stop(only);
    const files = only.disk.paths();
    expect(files.filter((name) => name.endsWith('.snapshot'))).toHaveLength(1 + olderCount);
  });

  it('takes snapshots as its log grows, and restarts from the newest', async () => {
    newCluster({ snapshotEntries: 50 });
    const only = await cluster.bootstrap('n1');
    await leaderOf([only]);
    const ids = range(300, 'x');
    for (let at = 0; at < ids.length; at += 20) await create(only, ...ids.slice(at, at + 20));
    await cluster.stop(only);
    const again = await cluster.restart(only);
    expect(again.node.position().appliedIndex).toBeGreaterThan(50);
    await again.node.readBarrier(DEADLINE);
    expect(idsOf(again)).toEqual(ids);
  });
});

describe('three managers', () => {
  it('apply the same, and say who leads', async () => {
    newCluster();
    const [first, second, third] = await cluster.three();
    const ids = range(500, 'x');
    await create(first, ...ids);
    for (const member of [first, second, third]) {
      await member.node.readBarrier(DEADLINE);
      expect(idsOf(member)).toEqual(ids);
      expect(member.node.leadership()).toMatchObject({ leaderRaftId: first.node.raftId, leaderAddress: 'n1:2377' });
      expect(member.node.members().map(({ voter, reachable }) => voter && reachable)).toEqual([true, true, true]);
    }
    expect(second.node.view.get('node', 'x00007')).toEqual(first.node.view.get('node', 'x00007'));
    await expect(second.node.propose(creation('y'), DEADLINE)).rejects.toMatchObject({ code: 'not-leader' });
  });

  it('read on a follower what was acknowledged before', async () => {
    newCluster();
    const [first, second, third] = await cluster.three();
    for (const id of range(50, 'x')) {
      await create(first, id);
      await Promise.all([second.node.readBarrier(DEADLINE), third.node.readBarrier(DEADLINE)]);
      expect(second.node.view.get('node', id)).toBeDefined();
      expect(third.node.view.get('node', id)).toBeDefined();
    }
  });

  it('replace a leader that crashes, and lose nothing acknowledged', async () => {
    newCluster();
    const disks = [simulatedDisk(1), simulatedDisk(2), simulatedDisk(3)];
    const members = await cluster.three(disks);
    const acknowledged: string[] = [];
    let alive: TestMember[] = [...members];
    for (let round = 0; round < 4; round++) {
      const leader = await leaderOf(alive);
      const ids = range(200, `r${round}-`);
      const writes = ids.map((id) =>
        leader.node.propose(creation(id), DEADLINE).then(
          () => acknowledged.push(id),
          () => {},
        ),
      );
      const half = until(leader.node, () => acknowledged.filter((id) => id.startsWith(`r${round}`)).length > 20);
      await half;
      await cluster.crash(leader);
      await Promise.all(writes);
      const others = alive.filter((member) => member !== leader);
      const next = await leaderOf(others);
      await next.node.readBarrier(DEADLINE);
      expect(acknowledged.filter((id) => next.node.view.get('node', id) === undefined)).toEqual([]);
      alive = [...others, await cluster.restart(leader)];
    }
    const last = await leaderOf(alive);
    for (const member of alive) {
      await member.node.readBarrier(DEADLINE);
      expect(idsOf(member)).toEqual(idsOf(last));
    }
  });

  it('go on without a leader whose disk fails', async () => {
    newCluster();
    const disks = [simulatedDisk(4), simulatedDisk(5), simulatedDisk(6)];
    const [first, second, third] = await cluster.three(disks);
    await create(first, 'a');
    disks[0]?.inject({ operation: 'sync', code: 'EIO', after: 0 });
    const refused = first.node.propose(creation('b'), DEADLINE);
    // Its followers may have it: only the leader's own copy failed.
    await expect(refused).rejects.toMatchObject({ code: 'outcome-unknown' });
    expect(await first.ended).toMatchObject({ name: 'LogStoreError', code: 'failed' });
    const next = await leaderOf([second, third]);
    await create(next, 'c');
    expect(idsOf(next)).toEqual(expect.arrayContaining(['a', 'c']));
  });

  it('hand leadership over when the leader stops on purpose', async () => {
    newCluster();
    const [first, second, third] = await cluster.three();
    await create(first, 'a');
    const roles: string[] = [];
    const leaders: string[] = [];
    first.node.onLeadershipChange(({ role, leaderRaftId }) => {
      roles.push(role);
      leaders.push(leaderRaftId);
    });
    await cluster.stop(first);
    const next = await leaderOf([second, third]);
    await create(next, 'b');
    expect(roles[0]).toBe('follower');
    // Whoever still asks the old leader is told where to go.
    expect(leaders).toContain(next.node.raftId);
    expect(await first.ended).toBeUndefined();
  });

  it('say which members are missing when there is no quorum, and still show what they have', async () => {
    newCluster();
    const [first, second, third] = await cluster.three();
    await create(first, 'a');
    await cluster.stop(second);
    await cluster.stop(third);
    await until(first.node, () => first.node.leadership().role !== 'leader');
    const refused = first.node.propose(creation('b'), DEADLINE);
    await expect(refused).rejects.toMatchObject({ code: 'no-quorum', missing: [{ voter: true }, { voter: true }] });
    await expect(first.node.readBarrier({ deadlineMs: 50 })).rejects.toMatchObject({ code: 'no-quorum' });
    expect(idsOf(first)).toEqual(['a']);
    await until(first.node, () => first.node.leadership().isQuorumLost);
    const patient = first.node.readBarrier({ deadlineMs: 3_600_000 });
    await expect(patient).rejects.toMatchObject({ code: 'no-quorum', missing: [{ voter: true }, { voter: true }] });
    await cluster.restart(second);
    await first.node.readBarrier(DEADLINE);
    expect(first.node.leadership().isQuorumLost).toBe(false);
  });

  it('say that an outcome is unknown when leadership is lost under a proposal', async () => {
    newCluster();
    const [first, second, third] = await cluster.three();
    cluster.network.cut(first.node.raftId, { silent: true });
    const lost = first.node.propose(creation('a'), DEADLINE);
    await expect(lost).rejects.toMatchObject({ code: 'outcome-unknown' });
    const next = await leaderOf([second, third]);
    await create(next, 'b');
    cluster.network.heal(first.node.raftId);
    await until(first.node, () => first.node.view.get('node', 'b') !== undefined);
    expect(idsOf(first)).toEqual(idsOf(next));
  });

  it('restart together from their disks', async () => {
    newCluster();
    const members = await cluster.three();
    await create(members[0], ...range(100, 'x'));
    await Promise.all(members.map((member) => cluster.stop(member)));
    const again = await Promise.all(members.map((member) => cluster.restart(member)));
    const leader = await leaderOf(again);
    await create(leader, 'y');
    for (const member of again) {
      await member.node.readBarrier(DEADLINE);
      expect(idsOf(member).length).toBe(101);
    }
  });
});

describe('members', () => {
  it('start as learners and become voters once they have caught up', async () => {
    newCluster();
    const first = await cluster.bootstrap('n1');
    await leaderOf([first]);
    await create(first, ...range(300, 'x'));
    const wasLearner: boolean[] = [];
    const second = await cluster.joinAsLearner('n2', first);
    wasLearner.push(first.node.members().some((member) => member.nodeId === 'n2' && !member.voter));
    await until(second.node, () => second.node.members().filter((member) => member.voter).length === 2);
    expect(wasLearner).toEqual([true]);
    await second.node.readBarrier(DEADLINE);
    expect(idsOf(second)).toEqual(idsOf(first));
  });

  it('that need entries no longer in the log get a snapshot', async () => {
    let snapshotsSaved = 0;
    const observer = { observeSnapshot: () => void (snapshotsSaved += 1) };
    newCluster({ snapshotEntries: 50, tailEntries: 10, catchUpBytes: 0, observer });
    const [first, second, third] = await cluster.three();
    await cluster.stop(third);
    const ids = range(400, 'x');
    for (let at = 0; at < ids.length; at += 50) await create(first, ...ids.slice(at, at + 50));
    const removal: Change = { preconditions: [], actions: [{ action: 'remove', kind: 'node', id: 'x00001' }] };
    await first.node.propose(removal, DEADLINE);
    await until(first.node, () => snapshotsSaved > 4);
    const again = await cluster.restart(third);
    const commits: number[] = [];
    again.node.subscribe((commit) => commits.push(commit.events.length));
    await again.node.readBarrier(DEADLINE);
    expect(idsOf(again)).toEqual(idsOf(second));
    expect(commits.length).toBeLessThan(400);
    expect(commits, 'a snapshot is told without events').toContain(0);
    await cluster.stop(again);
    const onceMore = await cluster.restart(again);
    await onceMore.node.readBarrier(DEADLINE);
    expect(idsOf(onceMore)).toEqual(idsOf(first));
  });

  it('that are removed stay so, also when they have just said that they have moved', async () => {
    newCluster();
    const [first, , third] = await cluster.three();
    const { raftId } = third.node;
    const wish = { ...THIRD, raftId, address: 'elsewhere:2377' };
    const removal = removeMember(first.node, raftId, DEADLINE);
    const report = addMember(first.node, cluster.random, wish, DEADLINE);
    await expect(report).rejects.toThrow(/was removed/);
    await removal;
    expect(first.node.members().map(({ nodeId }) => nodeId)).toEqual(expect.not.arrayContaining(['n3']));
  });

  it('that have lost their log are taken in anew while the others answer', async () => {
    newCluster();
    const [first, second, third] = await cluster.three();
    await cluster.stop(third);
    const { raftId } = await addMember(first.node, cluster.random, THIRD, DEADLINE);
    const voters = first.node.members().filter(({ voter }) => voter);
    expect(voters.map((member) => member.raftId).sort()).toEqual([first.node.raftId, second.node.raftId].sort());
    expect(first.node.members().find(({ nodeId }) => nodeId === 'n3')).toMatchObject({ raftId, voter: false });
  });

  it('that ask to be taken in anew keep their vote when the others that answer are no majority', async () => {
    newCluster();
    const [first, second] = await cluster.three();
    await cluster.stop(second);
    const joining = addMember(first.node, cluster.random, THIRD, DEADLINE);
    await expect(joining).rejects.toMatchObject({ code: 'no-quorum', missing: [{ nodeId: 'n2' }] });
    await create(first, 'a');
  });

  it('that are removed at the same moment leave a majority that answers', async () => {
    newCluster();
    const [first, second, third] = await cluster.three();
    const fourth = await cluster.join('n4', first);
    await cluster.stop(fourth);
    const removals = [second, third].map(({ node }) => removeMember(first.node, node.raftId, DEADLINE));
    expect(await Promise.allSettled(removals)).toMatchObject([
      { status: 'fulfilled' },
      { reason: { code: 'no-quorum', message: expect.stringContaining('Unreachable: n4 (n4:2377)') as unknown } },
    ]);
    await create(first, 'a');
  });

  it('that are alone and have moved say so in the log', async () => {
    newCluster();
    const only = await cluster.bootstrap('n1');
    await leaderOf([only]);
    await cluster.stop(only);
    const again = await cluster.restart(only, { self: { nodeId: 'n1', address: 'elsewhere:2377' } });
    await until(again.node, () => again.node.leadership().leaderAddress === 'elsewhere:2377');
  });
});
