import { SeededRandom } from '@skep/base';
import { aCluster } from '@skep/objects/testing';
import {
  CALM_NETWORK,
  type Finding,
  Findings,
  RaftChecker,
  RegisterHistory,
  replaceGlobals,
  SimNetwork,
  type SimProcess,
  SimScheduler,
  StoreChecker,
  Trace,
} from '@skep/testing/simulation';
import type { Mutation } from './mutation-tools.ts';
import { Nemesis } from './nemesis.ts';
import { Operator } from './operator.ts';
import { drawProfile, type Profile } from './profile.ts';
import { SimClient } from './sim-client.ts';
import { CALM_DISK } from './sim-disk.ts';
import { SimManager, type SimWorld } from './sim-manager.ts';
import { SimWatcher } from './sim-watcher.ts';
import { drawStorm } from './storms.ts';
import { VIRTUAL_CRYPTO } from './virtual-cipher.ts';

/** How long the cluster may take to come together at the beginning. */
const SETUP_MS_MAX = 60_000;
/** How long after the last fault everything must be well again. */
const RECOVERY_MS_MAX = 60_000;
const LOOK_PERIOD_MS = 200;
/** How often members that have moved or were upgraded say so. */
const REPORT_PERIOD_MS = 300;
/** Calls that must succeed for each client after the last fault. */
const CLOSING_CALLS = 3;

export interface RunOptions {
  /** Gets every line of the trace as it comes. */
  readonly write?: (line: string) => void;
  readonly mutation?: Mutation;
  /** What of the seed's profile is fixed. */
  readonly profile?: Partial<Profile>;
  /** Called when the seed's own trouble begins: schedules more of it. */
  readonly script?: (stage: Stage) => void;
}

/** What a script works with. */
interface Stage {
  readonly scheduler: SimScheduler;
  readonly managers: readonly SimManager[];
}

export interface RunResult {
  readonly seed: number;
  readonly traceHash: string;
  readonly finding: Finding | undefined;
  /** The last marks of the trace, when something was found. */
  readonly marks: readonly string[];
  /** How often each rare event has come to pass, by its name in the trace. */
  readonly markCounts: ReadonlyMap<string, number>;
  readonly profile: Profile;
  readonly virtualMs: number;
  readonly eventCount: number;
  readonly callCount: number;
  readonly successCount: number;
  readonly entryCount: number;
  /** What the clients saw was too hard to judge. */
  readonly isUndecided: boolean;
}

/** Runs one seed. What it does and finds depends on the seed and the program alone. One at a time in a process. */
export async function simulate(seed: number, options: RunOptions = {}): Promise<RunResult> {
  const run = new SimRun(seed, options);
  const restoreGlobals = replaceGlobals(run.scheduler, new SeededRandom(seed ^ 0x5eed), VIRTUAL_CRYPTO);
  const { stackTraceLimit } = Error;
  // Refusals are ordinary here and come by the thousand; their stacks are for whoever looks at a trace.
  if (options.write === undefined) Error.stackTraceLimit = 0;
  const restoreProgram = options.mutation?.install?.();
  try {
    return await run.run();
  } finally {
    Error.stackTraceLimit = stackTraceLimit;
    restoreProgram?.();
    restoreGlobals();
  }
}

class SimRun {
  readonly scheduler = new SimScheduler();
  private readonly seed: number;
  private readonly trace: Trace;
  private readonly findings = new Findings();
  private readonly history = new RegisterHistory();
  private readonly random: SeededRandom;
  private readonly profile: Profile;
  private readonly world: SimWorld;
  private readonly network: SimNetwork;
  private readonly managers: SimManager[] = [];
  private readonly operator: Operator;
  private readonly nemesis: Nemesis;
  private readonly clients: SimClient[] = [];
  private readonly watchers: SimWatcher[] = [];
  private readonly script: RunOptions['script'];
  private isUndecided = false;

  constructor(seed: number, { write, mutation, profile, script }: RunOptions) {
    this.script = script;
    this.seed = seed;
    this.random = new SeededRandom(seed);
    this.trace = new Trace(write);
    const { random, trace, scheduler, findings, managers } = this;
    this.profile = { ...drawProfile(random), ...(profile ?? mutation?.profile ?? drawStorm(random)) };
    const raftChecker = new RaftChecker(findings, {
      onLeader: (leader) => this.nemesis.seeLeader(leader),
      onCommit: (leader) => this.nemesis.seeCommit(leader),
    });
    this.network = new SimNetwork(scheduler, random, trace, {
      onSend: (_from, message) => {
        raftChecker.sent(message);
        this.nemesis.seeMessage(message.from);
      },
      membersAt: (address) => this.membersAt(address),
    });
    this.world = {
      scheduler,
      random,
      network: this.network,
      trace,
      findings,
      raftChecker,
      storeChecker: new StoreChecker(findings),
      sizes: this.profile.sizes,
      ...(mutation?.spoilFileSystem && { spoilFileSystem: mutation.spoilFileSystem }),
      ...(mutation?.spoilLogStore && { spoilLogStore: mutation.spoilLogStore }),
    };
    const { restartMsMax } = this.profile;
    this.operator = new Operator({ scheduler, random, trace, managers, restartMsMax });
    this.nemesis = new Nemesis({
      scheduler,
      random,
      network: this.network,
      trace,
      profile: this.profile,
      managers,
      operator: this.operator,
      addMachine: () => this.addMachine(),
    });
  }

  async run(): Promise<RunResult> {
    await this.setUp();
    if (this.isClean) await this.makeTrouble();
    if (this.isClean) await this.recover();
    if (this.isClean) this.judgeHistory();
    const { findings, trace, scheduler, world, profile } = this;
    return {
      seed: this.seed,
      traceHash: trace.hash,
      finding: findings.first,
      marks: findings.first === undefined ? [] : trace.marks(),
      markCounts: trace.counts(),
      profile,
      virtualMs: scheduler.nowMs,
      eventCount: scheduler.eventsRun,
      callCount: this.history.size,
      successCount: this.clients.reduce((sum, client) => sum + client.successCount, 0),
      entryCount: world.raftChecker.historyEnd,
      isUndecided: this.isUndecided,
    };
  }

  private get isClean(): boolean {
    return this.findings.first === undefined;
  }

  private async setUp(): Promise<void> {
    const { profile } = this;
    this.addMachine().bootstrap();
    const isReady = (): boolean => this.operator.leader() !== undefined && this.isSettled();
    await this.runUntil(SETUP_MS_MAX, isReady, 'the first manager does not lead');
    this.createCluster();
    for (let count = 1; count < profile.managerCount; count++) this.operator.join(this.addMachine());
    await this.runUntil(SETUP_MS_MAX, isReady, 'the managers do not come together');
  }

  private async makeTrouble(): Promise<void> {
    const { scheduler, random, profile, trace, history, world, managers } = this;
    const registers = Array.from({ length: profile.registerCount }, (_, at) => `r${at}`);
    for (let count = 1; count <= profile.clientCount; count++) {
      const client = new SimClient({
        name: `c${count}`,
        scheduler,
        random,
        trace,
        history,
        raftChecker: world.raftChecker,
        registers,
        thinkMs: profile.thinkMs,
        readChance: profile.readChance,
        managers: () => managers,
      });
      this.clients.push(client);
      client.start();
    }
    for (const name of ['w1', 'w2']) {
      const storeChecker = world.storeChecker;
      const watcher = new SimWatcher({ name, scheduler, random, trace, storeChecker, managers: () => managers });
      this.watchers.push(watcher);
      watcher.start();
    }
    this.reportMembers();
    this.nemesis.start();
    this.script?.({ scheduler, managers });
    await this.runFor(profile.chaosMs);
  }

  /**
   * Ends all faults. Everything must come back by itself: a leader, all managers at one index, and calls that succeed.
   */
  private async recover(): Promise<void> {
    const { managers, network, scheduler, trace } = this;
    trace.mark(scheduler.nowMs, 'fault', 'no-more');
    this.nemesis.stop();
    network.healAll();
    network.conditions = CALM_NETWORK;
    for (const manager of managers) {
      manager.disk.conditions = CALM_DISK;
      manager.clock.drift(1);
      manager.resume();
    }
    await this.runUntil(RECOVERY_MS_MAX, () => this.operator.leader() !== undefined, 'there is no leader');
    const before = this.clients.map((client) => client.successCount);
    const haveAllSucceeded = (): boolean =>
      this.clients.every((client, at) => client.successCount >= (before[at] ?? 0) + CLOSING_CALLS);
    await this.runUntil(RECOVERY_MS_MAX, haveAllSucceeded, 'calls do not succeed');
    for (const client of this.clients) client.isEnding = true;
    for (const watcher of this.watchers) watcher.isEnding = true;
    const settle = (): boolean => {
      this.operator.removeGhosts();
      return this.isSettled();
    };
    await this.runUntil(RECOVERY_MS_MAX, settle, 'the managers do not come together');
    for (const { nodeId, node } of managers) {
      if (node === undefined) continue;
      this.world.storeChecker.checkView(nodeId, node.view, node.position().appliedIndex);
      this.world.storeChecker.checkChanges(nodeId, node.view);
    }
  }

  private reportMembers(): void {
    this.operator.reportMembers();
    this.scheduler.schedule(REPORT_PERIOD_MS, undefined, () => this.reportMembers());
  }

  /** The object that stands for the cluster, at the level of the first program. */
  private createCluster(): void {
    const leader = this.operator.leader();
    const { node, process } = leader ?? {};
    if (node === undefined || process === undefined) return;
    const object = aCluster({ featureLevel: this.profile.firstFeatureLevel });
    const change = { preconditions: [], actions: [{ action: 'create', kind: 'cluster', object } as const] };
    this.scheduler.schedule(0, process, () => {
      node.propose(change, { deadlineMs: SETUP_MS_MAX }).catch(() => {});
    });
  }

  /** Everyone who should be a member is a voter, runs, and has applied the same. */
  private isSettled(): boolean {
    const { operator } = this;
    const leader = operator.leader()?.node;
    if (leader === undefined || operator.joining.size > 0) return false;
    const wanted = this.managers.filter((manager) => !operator.leaving.has(manager));
    const members = leader.members();
    const { appliedIndex, commitIndex } = leader.position();
    if (members.length !== wanted.length || appliedIndex < commitIndex) return false;
    return wanted.every((manager) => {
      const member = members.find((one) => one.nodeId === manager.nodeId);
      return member?.voter === true && manager.node?.position().appliedIndex === appliedIndex;
    });
  }

  private judgeHistory(): void {
    const verdict = this.history.check();
    this.isUndecided = verdict.kind === 'undecided';
    if (verdict.kind !== 'violated') return;
    const order = verdict.longest.join('\n  ');
    const stuck = verdict.stuckAt.join('\n  ');
    this.findings.report('linearizability', `after\n  ${order}\nnone of these can come next:\n  ${stuck}`);
  }

  private addMachine(): SimManager {
    const { firstFeatureLevel } = this.profile;
    const manager = new SimManager(this.world, `m${this.managers.length + 1}`, firstFeatureLevel);
    this.managers.push(manager);
    return manager;
  }

  /** What its membership service would answer: a follower asks the leader. */
  private membersAt(address: string): ReturnType<NonNullable<SimManager['node']>['members']> | undefined {
    const asked = this.managers.find((manager) => manager.address === address && manager.isRunning);
    const leaderAddress = asked?.node?.leadership().leaderAddress ?? '';
    if (leaderAddress !== address && (this.network.isCut(address, leaderAddress) || leaderAddress === ''))
      return undefined;
    const leader = this.managers.find((manager) => manager.address === leaderAddress && manager.isRunning);
    return leader?.node?.leadership().role === 'leader' ? leader.node.members() : undefined;
  }

  private async runFor(durationMs: number): Promise<void> {
    await this.scheduler.runUntil(this.scheduler.nowMs + durationMs, (owner) => this.afterEvent(owner));
  }

  private async runUntil(limitMs: number, isDone: () => boolean, whatFails: string): Promise<void> {
    const endMs = this.scheduler.nowMs + limitMs;
    while (this.isClean && !isDone()) {
      if (this.scheduler.nowMs >= endMs) {
        this.findings.report('liveness', `${whatFails} within ${limitMs / 1000} s without faults: ${this.describe()}`);
        return;
      }
      await this.runFor(LOOK_PERIOD_MS);
    }
  }

  private afterEvent(owner: SimProcess | undefined): boolean {
    for (const manager of this.managers) if (owner !== undefined && manager.process === owner) manager.observe();
    this.operator.tend();
    return this.isClean;
  }

  private describe(): string {
    const managers = this.managers.map(({ nodeId, node, end }) =>
      node === undefined
        ? `${nodeId} ${end ?? 'starts'}`
        : `${nodeId} ${node.raftId} ${JSON.stringify({ ...node.leadership(), ...node.position(), ...node.status() })}`,
    );
    const joining = [...this.operator.joining].map(({ nodeId }) => nodeId).join();
    const members = this.operator.leader()?.node?.members();
    const status = this.operator.leader()?.node?.status();
    const progress = JSON.stringify([...(status?.progress ?? [])]);
    return `${managers.join('; ')}; joining: ${joining}; members: ${JSON.stringify(members)}; progress: ${progress}`;
  }
}
