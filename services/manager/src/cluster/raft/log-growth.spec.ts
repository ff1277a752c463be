import type { SegmentedLogStore } from '@skep/adapter-log-store';
import { aNode } from '@skep/objects/testing';
import { LogStoreError } from '@skep/ports';
import type { Change } from '@skep/store';
import { afterEach, expect, it } from 'vitest';
import { COMMITTED_BYTES_PER_READY } from './limits.ts';
import { leaderOf, logStoreOf, TestCluster, type TestMember, until } from '../../../testing/test-cluster.ts';

const DEADLINE = { deadlineMs: 5_000 };

let cluster: TestCluster;
afterEach(() => cluster.dispose());

function creation(id: string, paddingBytes: number): Change {
  const node = aNode({ id, spec: { labels: { padding: 'x'.repeat(paddingBytes) } } });
  return { preconditions: [], actions: [{ action: 'create', kind: 'node', object: node }] };
}

/** A log store of a stopped member that takes no byte of a snapshot until it is let go. */
async function heldLogStore(
  member: TestMember,
  operation: 'saveSnapshot' | 'stageSnapshot',
): Promise<{ logStore: SegmentedLogStore; letGo: () => void; begun: () => number }> {
  const logStore = await logStoreOf(member);
  const gate = Promise.withResolvers<void>();
  let begun = 0;
  async function* held(data: AsyncIterable<Uint8Array>): AsyncGenerator<Uint8Array> {
    for await (const piece of data) {
      await gate.promise;
      yield piece;
    }
  }
  const free = {
    saveSnapshot: logStore.saveSnapshot.bind(logStore),
    stageSnapshot: logStore.stageSnapshot.bind(logStore),
  };
  const slow: Pick<SegmentedLogStore, typeof operation> = {
    saveSnapshot: (meta, data) => free.saveSnapshot(meta, held(data)),
    stageSnapshot: (meta, data) => {
      begun += 1;
      return free.stageSnapshot(meta, held(data));
    },
  };
  logStore[operation] = slow[operation] as never;
  return { logStore, letGo: gate.resolve, begun: () => begun };
}

it('a leader takes no more changes than memory allows until a snapshot has made room, which is due then', async () => {
  cluster = new TestCluster();
  const before = await cluster.bootstrap('n1');
  await cluster.stop(before);
  const { logStore, letGo } = await heldLogStore(before, 'saveSnapshot');
  let savedCount = 0;
  const observer = { observeSnapshot: () => void (savedCount += 1) };
  const only = await cluster.restart(before, {
    logStore,
    observer,
    tailEntries: 1,
    logBytes: 20_000,
  });
  await leaderOf([only]);
  const fill = async (): Promise<void> => {
    for (let count = 0; count < 100; count++) await only.node.propose(creation(`x${count}`, 1_000), DEADLINE);
  };
  await expect(fill()).rejects.toMatchObject({ code: 'overloaded' });
  expect(only.node.view.count('node')).toBeLessThan(21);
  letGo();
  await until(only.node, () => savedCount > 0);
  // The loop has shortened the log by then.
  await only.node.readBarrier(DEADLINE);
  expect(await only.node.propose(creation('y', 1_000), DEADLINE)).toMatchObject({ kind: 'applied' });
});

it('managers whose logs are full of what no snapshot takes away go on', async () => {
  let savedCount = 0;
  const observer = { observeSnapshot: () => void (savedCount += 1) };
  cluster = new TestCluster({ tailEntries: 10, logBytes: 20_000, observer });
  const [first, ...others] = await cluster.three();
  await first.node.propose(creation('large', 30_000), DEADLINE);
  // Proposals are refused while a snapshot is being saved.
  await until(first.node, () => savedCount >= 3);
  await first.node.readBarrier(DEADLINE);
  const outcome = await first.node.propose(creation('next', 10), DEADLINE);
  expect(outcome).toMatchObject({ kind: 'applied' });
  for (const { node } of others) await until(node, () => node.view.count('node') === 2);
});

it('a follower takes no more entries than memory allows while a snapshot is being saved, and catches up', async () => {
  cluster = new TestCluster();
  const [first, , third] = await cluster.three();
  await cluster.stop(third);
  const { logStore, letGo } = await heldLogStore(third, 'saveSnapshot');
  const slow = await cluster.restart(third, { logStore, snapshotEntries: 5, tailEntries: 1, logBytes: 100_000 });
  await slow.node.readBarrier(DEADLINE);
  for (let count = 0; count < 100; count++) await first.node.propose(creation(`x${count}`, 20_000), DEADLINE);
  expect(slow.node.view.count('node')).toBeLessThan(100);
  letGo();
  await until(slow.node, () => slow.node.view.count('node') === 100);
});

/** Three managers of which the last was away for longer than the log is kept; it is stopped. */
async function behind(): Promise<{ first: TestMember; third: TestMember; write: (prefix: string) => Promise<void> }> {
  let savedCount = 0;
  const observer = { observeSnapshot: () => void (savedCount += 1) };
  cluster = new TestCluster({ snapshotEntries: 50, tailEntries: 1, observer });
  const [first, , third] = await cluster.three();
  await cluster.stop(third);
  /** Until several more snapshots were taken. */
  const write = async (prefix: string): Promise<void> => {
    const goalCount = savedCount + 6;
    for (let count = 0; savedCount < goalCount; count++) {
      await first.node.propose(creation(`${prefix}${count}`, 10), DEADLINE);
    }
  };
  // The log is kept for one that was heard of just now.
  await until(first.node, () => first.node.status().progress.get(third.node.raftId)?.recentActive === false);
  await write('before');
  return { first, third, write };
}

it('a follower that is slow to receive a snapshot needs no second one, however many are taken meanwhile', async () => {
  const { first, third, write } = await behind();
  const { logStore, letGo, begun } = await heldLogStore(third, 'stageSnapshot');
  const slow = await cluster.restart(third, { logStore });
  await until(slow.node, () => begun() === 1);
  await write('meanwhile');
  letGo();
  await slow.node.readBarrier(DEADLINE);
  expect(slow.node.view.count('node')).toBe(first.node.view.count('node'));
  expect(begun()).toBe(1);
});

it('a follower whose disk has no room for the snapshot that it needs ends, and says why', async () => {
  const { third } = await behind();
  const logStore = await logStoreOf(third);
  logStore.stageSnapshot = () => Promise.reject(new LogStoreError('failed', 'no space left'));
  const full = await cluster.restart(third, { logStore });
  expect(await full.ended).toMatchObject({ name: 'LogStoreError', message: 'no space left' });
});

it('managers take snapshots one after the other, so that a quorum has none to write', async () => {
  const appliedAt: number[] = [];
  const observer = { observeSnapshot: () => void appliedAt.push(first.node.position().appliedIndex) };
  cluster = new TestCluster({ snapshotEntries: 120, observer });
  const [first] = await cluster.three();
  for (let count = 0; appliedAt.length < 3; count++) await first.node.propose(creation(`x${count}`, 10), DEADLINE);
  const [one = 0, two = 0, three = 0] = appliedAt;
  expect(two - one).toBeGreaterThan(10);
  expect(three - two).toBeGreaterThan(10);
});

it('a manager that has much of its log to apply lets the event loop run in between', async () => {
  cluster = new TestCluster();
  const before = await cluster.bootstrap('n1');
  await leaderOf([before]);
  const count = 8;
  for (let at = 0; at < count; at++) {
    await before.node.propose(creation(`x${at}`, 0.6 * COMMITTED_BYTES_PER_READY), DEADLINE);
  }
  await cluster.stop(before);
  const { node } = await cluster.restart(before);
  const countsSeen = new Set<number>();
  node.subscribe(() => setImmediate(() => countsSeen.add(node.view.count('node'))));
  await until(node, () => countsSeen.has(count));
  expect(countsSeen.size).toBeGreaterThan(count / 2);
});
