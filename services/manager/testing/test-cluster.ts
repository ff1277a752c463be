import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { SegmentedLogStore } from '@skep/adapter-log-store';
import { SimulatedDisk } from '@skep/adapter-log-store/simulated-disk';
import { SystemClock, SystemRandom } from '@skep/adapter-system';
import { SeededRandom } from '@skep/base';
import type { RaftTransportEvents } from '@skep/ports';
import { silentLogger } from './silent-logger.ts';
import { addMember } from '../src/raft-node/membership.ts';
import { MemoryNetwork } from './memory-network.ts';
import { type MemberDirectory, RAFT_DEFAULTS, type RaftNodeOptions } from '../src/raft-node/options.ts';
import { RaftNode } from '../src/raft-node/raft-node.ts';

/** Seals the logs of all members. */
export const DATA_KEY = new Uint8Array(32).fill(3);
/** Ten times as fast as in earnest. */
const TICK_PERIOD_MS = 10;

/** One manager of a test cluster, with what outlives a crash of it. */
export interface TestMember {
  readonly nodeId: string;
  readonly stateDirectory: string;
  /** Undefined on real files. */
  readonly disk: SimulatedDisk | undefined;
  node: RaftNode;
  readonly abort: AbortController;
  ended: Promise<unknown>;
}

/** Raft nodes in one process, on a network in memory. */
export class TestCluster {
  readonly network = new MemoryNetwork();
  readonly clock = new SystemClock();
  private readonly root: string;
  private readonly options: Partial<RaftNodeOptions>;
  private readonly running = new Set<TestMember>();

  private constructor(root: string, options: Partial<RaftNodeOptions>) {
    this.root = root;
    this.options = options;
  }

  static async create(options: Partial<RaftNodeOptions> = {}): Promise<TestCluster> {
    return new TestCluster(await mkdtemp(join(tmpdir(), 'skep-raft-')), options);
  }

  async dispose(): Promise<void> {
    await Promise.all([...this.running].map((member) => this.stop(member)));
    await rm(this.root, { recursive: true, force: true });
  }

  async bootstrap(nodeId: string, disk?: SimulatedDisk): Promise<TestMember> {
    return this.start(nodeId, disk, (options) => RaftNode.bootstrap(options));
  }

  /** Adds a member through the leader, and waits until it is a voter. */
  async join(nodeId: string, leader: TestMember, disk?: SimulatedDisk): Promise<TestMember> {
    const member = await this.joinAsLearner(nodeId, leader, disk);
    await until(leader.node, () => leader.node.members().some((one) => one.nodeId === nodeId && one.voter));
    return member;
  }

  async joinAsLearner(nodeId: string, leader: TestMember, disk?: SimulatedDisk): Promise<TestMember> {
    const wish = { nodeId, address: `${nodeId}:2377`, featureLevel: RAFT_DEFAULTS.featureLevel };
    const added = await addMember(leader.node, new SystemRandom(), wish, { deadlineMs: 5_000 });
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

  /** Power cut: what was not synced is lost, connections break. For members on simulated disks. */
  async crash(member: TestMember): Promise<void> {
    member.disk?.crashAfter(0);
    this.network.cut(member.node.raftId);
    await this.stop(member);
    member.disk?.restart();
    this.network.heal(member.node.raftId);
  }

  private async start(
    nodeId: string,
    disk: SimulatedDisk | undefined,
    make: (options: RaftNodeOptions) => Promise<RaftNode>,
  ): Promise<TestMember> {
    const stateDirectory = join(this.root, nodeId);
    const logStore =
      disk &&
      new SegmentedLogStore({ directory: '/log', dataKey: DATA_KEY, segmentBytes: 64 * 1024, fileSystem: disk });
    const node = await make({
      stateDirectory,
      dataKey: DATA_KEY,
      self: { nodeId, address: `${nodeId}:2377` },
      createTransport: (events: RaftTransportEvents, directory: MemberDirectory) =>
        this.network.attach(directory.self, events),
      clock: this.clock,
      random: new SystemRandom(),
      logger: silentLogger(),
      tickPeriodMs: TICK_PERIOD_MS,
      ...(logStore && { logStore }),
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

/** Resolves as soon as `condition` holds, looked at whenever `node` applies something or its leadership changes. */
export function until(node: RaftNode, condition: () => boolean): Promise<void> {
  const { promise, resolve, reject } = Promise.withResolvers<void>();
  const looking = setInterval(look, 1);
  const giveUp = setTimeout(() => {
    clearInterval(looking);
    reject(
      new Error(`the condition was not met: ${JSON.stringify([node.leadership(), node.members(), node.position()])}`),
    );
  }, 10_000);
  function look(): void {
    if (!condition()) return;
    clearInterval(looking);
    clearTimeout(giveUp);
    resolve();
  }
  look();
  return promise;
}

/** The one of `members` that leads, once one does. */
export async function leaderOf(members: readonly TestMember[]): Promise<TestMember> {
  const [first] = members as [TestMember];
  const find = (): TestMember | undefined => members.find(({ node }) => node.leadership().isReadyLeader);
  await until(first.node, () => find() !== undefined);
  return find() as TestMember;
}
