import type { SegmentedLogStore } from '@skep/adapter-log-store';
import { SimulatedDisk } from '@skep/adapter-log-store/testing';
import { nextTurn } from '@skep/adapter-system';
import { SeededRandom } from '@skep/base';
import type { RaftTransportEvents } from '@skep/ports';
import { LoopClock, SimRandom } from '@skep/testing';
import { silentLogger } from './silent-logger.ts';
import { addMember } from '../src/cluster/raft/membership.ts';
import { MemoryNetwork } from './memory-network.ts';
import {
  type MemberDirectory,
  RAFT_DEFAULTS,
  type RaftNodeOptions,
  type SnapshotSettings,
} from '../src/cluster/raft/options.ts';
import { RaftNode } from '../src/cluster/raft/raft-node.ts';
import { raftDirectoryOf } from '../src/cluster/raft/recovered-member.ts';
import { createLogStore } from '../src/cluster/raft/sealed-log-store.ts';

/** Seals the logs of all members. */
export const DATA_KEY = new Uint8Array(32).fill(3);
/** A minute of virtual time. */
const TURNS_MAX = 60_000;

/** One manager of a test cluster, with what outlives a crash of it. */
export interface TestMember {
  readonly nodeId: string;
  readonly stateDirectory: string;
  readonly disk: SimulatedDisk;
  node: RaftNode;
  readonly abort: AbortController;
  ended: Promise<unknown>;
}

/** Raft nodes in one process, with simulated disks, a network in memory, a virtual clock and seeded randomness. */
export class TestCluster {
  readonly network = new MemoryNetwork();
  readonly clock = LoopClock.inMemory();
  readonly random = new SimRandom(1);
  private readonly options: Partial<RaftNodeOptions>;
  private readonly running = new Set<TestMember>();

  constructor(options: Partial<RaftNodeOptions> = {}) {
    this.options = options;
  }

  async dispose(): Promise<void> {
    await Promise.all([...this.running].map((member) => this.stop(member)));
  }

  async bootstrap(nodeId: string, disk = this.newDisk()): Promise<TestMember> {
    return this.start(nodeId, disk, (options) => RaftNode.bootstrap(options));
  }

  /** Adds a member through the leader, and waits until it is a voter. */
  async join(nodeId: string, leader: TestMember, disk = this.newDisk()): Promise<TestMember> {
    const member = await this.joinAsLearner(nodeId, leader, disk);
    await until(leader.node, () => leader.node.members().some((one) => one.nodeId === nodeId && one.voter));
    return member;
  }

  async joinAsLearner(nodeId: string, leader: TestMember, disk = this.newDisk()): Promise<TestMember> {
    const wish = { nodeId, address: `${nodeId}:2377`, featureLevel: RAFT_DEFAULTS.featureLevel };
    const added = await addMember(leader.node, this.random, wish, { deadlineMs: 5_000 });
    return this.start(nodeId, disk, (options) => RaftNode.join(options, added));
  }

  /** Three voters, the first of which leads. */
  async three(disks: readonly SimulatedDisk[] = []): Promise<[TestMember, TestMember, TestMember]> {
    const first = await this.bootstrap('n1', disks[0]);
    await until(first.node, () => first.node.leadership().isReadyLeader);
    const second = await this.join('n2', first, disks[1]);
    const third = await this.join('n3', first, disks[2]);
    return [first, second, third];
  }

  /** Starts a stopped or crashed member again from its disk. */
  async restart(member: TestMember, changed: Partial<RaftNodeOptions> = {}): Promise<TestMember> {
    return this.start(member.nodeId, member.disk, (options) => RaftNode.open({ ...options, ...changed }));
  }

  async stop(member: TestMember): Promise<void> {
    member.abort.abort();
    await member.ended;
    this.running.delete(member);
  }

  /** Power cut: what was not synced is lost, connections break. */
  async crash(member: TestMember): Promise<void> {
    member.disk.crashAfter(0);
    this.network.cut(member.node.raftId);
    await this.stop(member);
    member.disk.restart();
    this.network.heal(member.node.raftId);
  }

  private newDisk(): SimulatedDisk {
    return simulatedDisk(this.random.nextInt(0, 2 ** 31));
  }

  private async start(
    nodeId: string,
    disk: SimulatedDisk,
    make: (options: RaftNodeOptions) => Promise<RaftNode>,
  ): Promise<TestMember> {
    const stateDirectory = `/${nodeId}`;
    const logStore = await logStoreOf({ stateDirectory, disk }, this.options);
    const node = await make({
      stateDirectory,
      dataKey: DATA_KEY,
      self: { nodeId, address: `${nodeId}:2377` },
      createTransport: (events: RaftTransportEvents, directory: MemberDirectory) =>
        this.network.attach(directory.self, events),
      clock: this.clock,
      random: this.random,
      logger: silentLogger(),
      fileSystem: disk,
      logStore,
      ...this.options,
    });
    const abort = new AbortController();
    const ended = node.run(abort.signal).catch((error: unknown) => error);
    const member: TestMember = { nodeId, stateDirectory, disk, node, abort, ended };
    this.running.add(member);
    return member;
  }
}

/** A disk that forgets at a crash. */
export function simulatedDisk(seed: number): SimulatedDisk {
  return new SimulatedDisk(new SeededRandom(seed));
}

/** A log store on a member's disk, with small segments. */
export function logStoreOf(
  { stateDirectory, disk }: Pick<TestMember, 'stateDirectory' | 'disk'>,
  options: Partial<SnapshotSettings> = {},
): Promise<SegmentedLogStore> {
  const sizes = { segmentBytes: 64 * 1024, preallocationBytes: 64 * 1024 };
  return createLogStore(raftDirectoryOf(stateDirectory), { ...options, ...sizes, dataKey: DATA_KEY, fileSystem: disk });
}

/** Resolves as soon as `condition` holds. It is checked in every turn of the event loop; `node` explains a failure. */
export async function until(node: RaftNode, condition: () => boolean): Promise<void> {
  for (let turn = 0; turn < TURNS_MAX; turn += 1) {
    if (condition()) return;
    await nextTurn();
  }
  throw new Error(`the condition was not met: ${JSON.stringify([node.leadership(), node.members(), node.position()])}`);
}

/** The one of `members` that leads, once one does. */
export async function leaderOf(members: readonly TestMember[]): Promise<TestMember> {
  const [first] = members as [TestMember];
  const find = (): TestMember | undefined => members.find(({ node }) => node.leadership().isReadyLeader);
  await until(first.node, () => find() !== undefined);
  return find() as TestMember;
}
