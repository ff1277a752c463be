import type { OpenFile } from '@skep/adapter-log-store';
import { SimulatedDisk } from '@skep/adapter-log-store/testing';
import { SeededRandom } from '@skep/base';
import { aNode } from '@skep/objects/testing';
import type { Change } from '@skep/store';
import { VirtualClock } from '@skep/testing';
import { afterEach, beforeEach, describe, expect, it } from 'vitest';
import type { ReplicationError } from '../../state/replicated-store.ts';
import { STEP_DOWN_TICKS, TICK_PERIOD_MS } from './limits.ts';
import { leaderOf, simulatedDisk, TestCluster, type TestMember, until } from '../../../testing/test-cluster.ts';

const STEP_DOWN_MS = STEP_DOWN_TICKS * TICK_PERIOD_MS;
const DEADLINE = { deadlineMs: 5_000 };

/** A disk whose syncs can be kept from ending. */
class HangingDisk extends SimulatedDisk {
  private gate: PromiseWithResolvers<void> | undefined;

  hang(): void {
    this.gate = Promise.withResolvers();
  }

  goOn(): void {
    this.gate?.resolve();
  }

  override async create(path: string): Promise<OpenFile> {
    const file = await super.create(path);
    const syncData = async (): Promise<void> => {
      await this.gate?.promise;
      await file.syncData();
    };
    return { ...file, syncData };
  }
}

let clock: VirtualClock;
let disk: HangingDisk;
let cluster: TestCluster;
beforeEach(async () => {
  clock = new VirtualClock();
  disk = new HangingDisk(new SeededRandom(1));
  cluster = new TestCluster({ clock });
});
afterEach(async () => {
  disk.goOn();
  await passing(cluster.dispose());
});

/** Lets time pass until `work` is done. */
async function passing<T>(work: Promise<T>): Promise<T> {
  let isDone = false;
  void Promise.allSettled([work]).then(() => {
    isDone = true;
  });
  while (!isDone) await clock.advance(TICK_PERIOD_MS);
  return work;
}

function creation(id: string): Change {
  return { preconditions: [], actions: [{ action: 'create', kind: 'node', object: aNode({ id }) }] };
}

/** What became of a proposal or a read, in a word. */
function outcomeOf(work: Promise<unknown>): Promise<string> {
  return work.then(
    () => 'done',
    (error: ReplicationError) => error.code,
  );
}

/** Three managers of which the first leads; its next write does not end. */
async function threeWithHangingLeader(): Promise<[TestMember, TestMember, TestMember]> {
  const members = await passing(cluster.three([disk, simulatedDisk(2), simulatedDisk(3)]));
  disk.hang();
  return members;
}

describe('a leader whose disk hangs', () => {
  it('has sent to the others what it has not written itself', async () => {
    const [first, second, third] = await threeWithHangingLeader();
    const { lastIndex } = first.node.status();
    const written = outcomeOf(first.node.propose(creation('written'), { deadlineMs: 60_000 }));
    await clock.advance(TICK_PERIOD_MS);
    for (const { node } of [second, third]) expect(node.status().lastIndex).toBe(lastIndex + 1);
    disk.goOn();
    expect(await passing(written)).toBe('done');
  });

  it('keeps the deadlines of those who wait for it', async () => {
    const [first] = await threeWithHangingLeader();
    const written = outcomeOf(first.node.propose(creation('written'), { deadlineMs: 300 }));
    await clock.advance(TICK_PERIOD_MS);
    const queued = outcomeOf(first.node.propose(creation('queued'), { deadlineMs: 300 }));
    const read = outcomeOf(first.node.readBarrier({ deadlineMs: 300 }));
    await clock.advance(500);
    expect(await Promise.all([written, queued, read])).toEqual(['outcome-unknown', 'overloaded', 'no-quorum']);
    expect(first.node.leadership().isReadyLeader).toBe(true);
  });

  it('steps down when the others have given it up, and follows the next leader when it goes on', async () => {
    const [first, second, third] = await threeWithHangingLeader();
    const written = outcomeOf(first.node.propose(creation('written'), { deadlineMs: 60_000 }));
    await clock.advance(TICK_PERIOD_MS);
    const queued = outcomeOf(first.node.propose(creation('queued'), { deadlineMs: 60_000 }));
    await clock.advance(STEP_DOWN_MS);
    expect(first.node.leadership()).toMatchObject({ role: 'follower', isReadyLeader: false, leaderRaftId: '' });
    expect(first.node.status().role).toBe('follower');
    // What was not proposed may be sent to the next leader.
    expect(await Promise.all([written, queued])).toEqual(['outcome-unknown', 'not-leader']);

    const next = await passing(leaderOf([second, third]));
    await passing(next.node.propose(creation('next'), DEADLINE));
    const led: boolean[] = [];
    first.node.onLeadershipChange(({ isReadyLeader }) => led.push(isReadyLeader));
    disk.goOn();
    await passing(until(first.node, () => first.node.view.get('node', 'next') !== undefined));
    expect(first.node.leadership().leaderRaftId).toBe(next.node.raftId);
    expect(led).not.toContain(true);
  });

  it('does not lead again before a quorum has elected it', async () => {
    const [first] = await threeWithHangingLeader();
    const written = outcomeOf(first.node.propose(creation('written'), DEADLINE));
    // It never hears of the next leader.
    cluster.network.cut(first.node.raftId, { silent: true });
    await clock.advance(TICK_PERIOD_MS + STEP_DOWN_MS);
    expect(await written).toBe('outcome-unknown');
    const roles: string[] = [];
    first.node.onLeadershipChange(({ role }) => roles.push(role));
    disk.goOn();
    await clock.advance(5 * STEP_DOWN_MS);
    expect(roles).toContain('pre-candidate');
    expect(roles).not.toContain('leader');
  });

  it('goes on leading when nobody could take its place', async () => {
    const only = await passing(cluster.bootstrap('n1', disk));
    await passing(leaderOf([only]));
    disk.hang();
    const written = only.node.propose(creation('written'), { deadlineMs: 60_000 });
    await clock.advance(10 * STEP_DOWN_MS);
    expect(only.node.leadership().isReadyLeader).toBe(true);
    disk.goOn();
    expect(await passing(written)).toMatchObject({ kind: 'applied' });
  });
});
