import { SeededRandom } from '@skep/base';
import type { Node, NodeAvailability, VolumeOperation } from '@skep/contracts';
import { FakeRestic } from '@skep/manager/testing/fake-restic';
import { aCluster, aNetwork } from '@skep/objects/testing';
import type { LogFields, Logger } from '@skep/ports';
import type { CommitEvent, StoreView } from '@skep/store';
import {
  type Finding,
  Findings,
  replaceGlobals,
  SimMachineClock,
  SimProcess,
  SimScheduler,
  Trace,
} from '@skep/testing/simulation';
import type { Mutation } from '../mutation-tools.ts';
import { ContainerChecker } from './container-checker.ts';
import { DependencyChecker } from './dependency-checker.ts';
import { addLimitedUser, LIMITED_CALLER } from './limited-user.ts';
import { MaintenanceChecker } from './maintenance-checker.ts';
import { OperationChecker } from './operation-checker.ts';
import { OperationFaults } from './operation-faults.ts';
import { OutageChecker } from './outage-checker.ts';
import { PlaneChecker } from './plane-checker.ts';
import { drawResources } from './plane-draws.ts';
import { findFalseInterruption, findLeftover, findMissing, findRunningOperation } from './plane-goal.ts';
import { PlaneLeaders } from './plane-leaders.ts';
import { PlaneMachines } from './plane-machines.ts';
import { PlaneUsers } from './plane-users.ts';
import { PlaneVolumes } from './plane-volumes.ts';
import { ReleaseChecker } from './release-checker.ts';
import { ReleaseCommands } from './release-commands.ts';
import { hasStacks, SCENARIOS, type Scenario, scenarioOf } from './scenarios.ts';
import { ScheduleChecker } from './schedule-checker.ts';
import { createApiClient } from './sim-api.ts';
import { SimLog } from './sim-log.ts';
import { replaceOutside } from './sim-outside.ts';
import { SimRegistry } from './sim-registry.ts';
import { type SimWorker, STOP_MS } from './sim-worker.ts';
import { StackBackupChecker } from './stack-backup-checker.ts';
import { StackOperationChecker } from './stack-operation-checker.ts';
import { StackRestoreChecker } from './stack-restore-checker.ts';
import { StackUsers } from './stack-users.ts';
import { StallChecker } from './stall-checker.ts';
import { VolumeChecker } from './volume-checker.ts';
import { VolumeCommands } from './volume-commands.ts';

/** A run has about so many faults, however slowly they follow each other: that leaves time for hangs of minutes. */
const FAULT_COUNT_MIN = 20;
const FAULT_COUNT_MAX = 60;
/**
 * After the last fault everything must be as asked within this time; back-offs of crash loops are the longest waits.
 */
const RECOVERY_MS_MAX = 600_000;
const DOWN_MS_MAX = 10_000;
/** The longer ones outlast every limit for nodes that are cut off, and what the managers wait beyond it. */
const CUT_MS_MAX = [12_000, 12_000, 120_000];
const LAST_CUT_MS = 80_000;
const DRAIN_DOWN_PERIOD_MS = 6_000;
const LOOK_PERIOD_MS = 500;
const LOOK_AFTER_PERIOD_MS = 5_000;

/** Chance would seldom hit a short phase of a move, backup or restore, so some faults are aimed at them. */
const AIM_AT_PHASE = { chance: 0.05, fromMs: 0, untilMs: 2_000 };
/** The directories are renamed at about this time after the phase has begun. */
const AIM_AT_SWAP = { chance: 0.6, fromMs: 900, untilMs: 1_600 };
/** By phase of a stack's backup or restore: the chance for each volume, and about how long the phase lasts. */
const AIM_AT_STACK: Readonly<Record<string, { readonly chance: number; readonly untilMs: number }>> = {
  'final-copy': { chance: 0.1, untilMs: 1_000 },
  finishing: { chance: 0.1, untilMs: 1_000 },
  installing: { chance: 0.2, untilMs: 1_600 },
  releasing: { chance: 0.2, untilMs: 200 },
  reverting: { chance: 0.4, untilMs: 4_000 },
  withdrawing: { chance: 0.4, untilMs: 2_000 },
};
/** The share of the faults aimed at a stack's phases that kill the leader. */
const LEADER_SHARE_OF_STACKS = 0.6;
const STACK_FAULTS = ['cut-off', 'crash', 'worker-restart', 'engine-restart', 'node-removed'] as const;
/** Scales down those faults in some scenarios, or few runs would get through a series of operations. */
const AIM_SHARES: Partial<Record<Scenario, number>> = { restores: 0.1, operations: 0 };
/** The longer one outlasts an operation's patience with a node. */
const AIMED_CUT_MS = [10_000, 150_000];
const COMMAND_PERIOD_MS = 4_000;
/** The user of the scenario `operations` mostly waits for the last command, so the next one may follow sooner. */
const OPERATIONS_PERIOD_MS = 1_000;

const STALL_MS_MIN = 1_000;
/** Half of the stalls end while the replacements are starting. */
const STALL_MS_MAX = [8_000, 60_000];
const STALLS = ['link-stall', 'link-stall', 'worker-stall', 'worker-stall', 'most-stall'] as const;

const FAULTS = [
  'worker-stall',
  'leader-killed',
  'disconnect',
  'cut-off',
  'crash',
  'worker-restart',
  'engine-restart',
  'engine-live-restore',
  'meddle',
  'meddle',
  'availability',
  'node-removed',
  'node-relabelled',
  'node-resized',
] as const;

/** These pass by themselves. After one that takes a volume away, every further release would only time out. */
const PASSING_FAULTS = ['worker-stall', 'leader-killed', 'disconnect', 'crash', 'worker-restart', 'meddle'] as const;

type Fault = (typeof FAULTS | typeof STALLS)[number];

const FAULTS_OF: Partial<Record<Scenario, readonly Fault[]>> = { stalls: STALLS, operations: PASSING_FAULTS };

export interface PlaneResult {
  readonly seed: number;
  readonly finding: Finding | undefined;
  readonly traceHash: string;
  readonly marks: readonly string[];
  readonly markCounts: ReadonlyMap<string, number>;
  readonly virtualMs: number;
  readonly eventCount: number;
  readonly placements: number;
  readonly transitions: number;
}

export interface PlaneOptions {
  /** Gets every line of the trace as it comes. */
  readonly write?: (line: string) => void;
  readonly mutation?: Mutation;
}

/** Runs one seed of the control plane. One at a time in a process. */
export async function simulateControlPlane(seed: number, { write, mutation }: PlaneOptions = {}): Promise<PlaneResult> {
  const run = new PlaneRun(seed, mutation?.scenario ?? scenarioOf(seed), write);
  const restoreProgram = mutation?.install?.();
  const restore = replaceGlobals(run.scheduler, new SeededRandom(seed ^ 0x5eed));
  const restoreOutside = replaceOutside(run.scheduler, run.repository);
  try {
    return await run.run();
  } finally {
    restoreOutside();
    restore();
    restoreProgram?.();
  }
}

class PlaneRun {
  readonly scheduler = new SimScheduler();
  private readonly seed: number;
  private readonly random: SeededRandom;
  private readonly findings = new Findings();
  private readonly trace: Trace;
  private readonly clock = new SimMachineClock(this.scheduler);
  private readonly userProcess = new SimProcess('users');
  readonly repository = new FakeRestic({ clock: this.clock.of(this.userProcess) });
  private readonly scenario: Scenario;
  private readonly log: SimLog;
  private readonly checker: PlaneChecker;
  private readonly containerChecker: ContainerChecker;
  private readonly dependencyChecker: DependencyChecker;
  private readonly scheduleChecker: ScheduleChecker;
  private readonly stallChecker: StallChecker | undefined;
  private readonly volumeChecker: VolumeChecker;
  private readonly operationChecker: OperationChecker;
  private readonly releaseChecker: ReleaseChecker;
  private readonly stackBackupChecker: StackBackupChecker;
  private readonly stackRestoreChecker: StackRestoreChecker;
  private readonly stackOperationChecker: StackOperationChecker;
  private readonly maintenanceChecker: MaintenanceChecker;
  private readonly outageChecker: OutageChecker;
  private readonly operationFaults: OperationFaults;
  private readonly leaders: PlaneLeaders;
  private readonly users: PlaneUsers;
  private readonly stackUsers: StackUsers;
  private readonly volumes: PlaneVolumes;
  private readonly machines: PlaneMachines;
  private readonly faultPeriodMs: number;

  constructor(seed: number, scenario: Scenario, write?: (line: string) => void) {
    this.seed = seed;
    this.random = new SeededRandom(seed);
    this.trace = new Trace(write);
    this.scenario = scenario;
    this.faultPeriodMs = this.random.pick(SCENARIOS[scenario].faultPeriodsMs);
    this.log = new SimLog({
      scheduler: this.scheduler,
      random: this.random,
      wallTimeMs: () => this.clock.wallTimeMs(),
      onCommit: (commit) => this.committed(commit),
    });
    const registry = new SimRegistry();
    this.leaders = new PlaneLeaders({
      scheduler: this.scheduler,
      random: this.random,
      log: this.log,
      clock: this.clock,
      registry,
      machineOf: (nodeId) => this.machines.find(nodeId),
      logger: (process) => this.logger(process),
      onLead: (name) => {
        this.scheduleChecker.leaderChanged(name);
        if (name === undefined) return this.stackRestoreChecker.leaderLost();
        this.mark('lead', name);
        this.containerChecker.leaderChanged();
        this.releaseChecker.leaderChanged();
        this.operationFaults.leaderChanged();
      },
      onFailure: (text) => this.findings.report('unexpected-stop', text),
    });
    const mark = (what: string, detail: string): void => this.mark(what, detail);
    const view = (): StoreView => this.log.store;
    const wallTimeMs = (): number => this.clock.wallTimeMs();
    const nowMs = (): number => this.scheduler.nowMs;
    const truth = { findings: this.findings, view, machines: () => this.machines.all, nowMs, wallTimeMs, mark };
    const volumeChecker = new VolumeChecker(truth);
    this.volumeChecker = volumeChecker;
    this.operationChecker = new OperationChecker(truth, volumeChecker, this.repository);
    this.releaseChecker = new ReleaseChecker(truth);
    this.stackBackupChecker = new StackBackupChecker(truth, this.repository);
    this.stackRestoreChecker = new StackRestoreChecker(truth, this.stackBackupChecker);
    this.stackOperationChecker = new StackOperationChecker(truth, this.releaseChecker);
    this.maintenanceChecker = new MaintenanceChecker(truth, volumeChecker, this.stackBackupChecker, this.repository);
    this.outageChecker = new OutageChecker(truth);
    this.machines = new PlaneMachines({
      scheduler: this.scheduler,
      random: this.random,
      log: this.log,
      leaders: this.leaders,
      findings: this.findings,
      checker: () => this.containerChecker,
      volumeChecker,
      engineFaultChances: SCENARIOS[scenario].engineFaultChances,
      logger: (process) => this.logger(process),
      mark,
    });
    this.users = new PlaneUsers({ random: this.random, log: this.log, nowMs: wallTimeMs, mark });
    const { scheduler, random, log, machines, leaders, findings, userProcess: process, releaseChecker: checker } = this;
    const api = createApiClient({ scheduler, random, process, leaders, findings, caller: { kind: 'local' } });
    const limitedApi = createApiClient({ scheduler, random, process, leaders, findings, caller: LIMITED_CALLER });
    this.volumes = new PlaneVolumes({ api, random, log, machines, checker: volumeChecker, mark });
    const { repository, operationChecker } = this;
    const volumeCommands = new VolumeCommands({ ...truth, api, random, repository, volumeChecker, operationChecker });
    const client = { ...truth, api, random, clock: this.clock.of(process), checker };
    const releaseCommands = new ReleaseCommands({ ...client, limitedApi, registry });
    this.stackUsers = new StackUsers({ ...client, releaseCommands, volumeCommands });
    this.operationFaults = new OperationFaults({
      ...truth,
      scheduler,
      random,
      repository,
      isAiming: () => scenario === 'operations' && !this.isCalm,
      killLeader: () => this.inflict(undefined, ['leader-killed']),
      cancel: (stack) => this.stackUsers.cancel(stack),
    });
    this.checker = new PlaneChecker(this.findings, view, mark);
    this.containerChecker = new ContainerChecker({
      findings: this.findings,
      view,
      containers: () => this.machines.containers,
      nowMs,
      isWellSince: (nodeId, atMs) => this.machines.isWellSince(nodeId, atMs),
    });
    this.stallChecker = scenario === 'stalls' ? new StallChecker(this.findings, view, mark) : undefined;
    this.dependencyChecker = new DependencyChecker(this.findings, view, mark);
    this.scheduleChecker = new ScheduleChecker({ findings: this.findings, view, wallTimeMs, mark });
  }

  async run(): Promise<PlaneResult> {
    await this.scheduler.now(() => this.begin());
    const chaosMs = this.faultPeriodMs * this.random.nextInt(FAULT_COUNT_MIN, FAULT_COUNT_MAX);
    await this.runUntil(this.scheduler.nowMs + chaosMs, () => false);
    await this.scheduler.now(() => this.endFaults());
    const endMs = this.scheduler.nowMs + RECOVERY_MS_MAX;
    await this.runUntil(endMs, () => this.missing() === undefined);
    const missing = this.missing();
    if (missing !== undefined) this.findings.report('liveness', `${RECOVERY_MS_MAX} ms after the faults: ${missing}`);
    const { findings, trace, scheduler, checker } = this;
    return {
      seed: this.seed,
      finding: findings.first,
      traceHash: trace.hash,
      marks: findings.first === undefined ? [] : trace.marks(),
      markCounts: trace.counts(),
      virtualMs: scheduler.nowMs,
      eventCount: scheduler.eventsRun,
      placements: checker.placements,
      transitions: checker.transitions,
    };
  }

  /** Looks now and then whether it is over; ends at once when something was found. */
  private async runUntil(endMs: number, isOver: () => boolean): Promise<void> {
    while (this.scheduler.nowMs < endMs && this.findings.first === undefined && !isOver()) {
      const nextMs = Math.min(endMs, this.scheduler.nowMs + LOOK_PERIOD_MS);
      await this.scheduler.runUntil(nextMs, () => this.findings.first === undefined);
      this.containerChecker.look();
      this.scheduleChecker.look();
      this.volumeChecker.look();
      this.releaseChecker.look();
      this.stackRestoreChecker.look();
      this.stackOperationChecker.look();
      this.maintenanceChecker.look();
      this.outageChecker.look();
    }
  }

  private committed(commit: CommitEvent): void {
    this.checker.committed(commit);
    this.containerChecker.committed(commit);
    this.dependencyChecker.committed(commit);
    this.scheduleChecker.committed(commit);
    this.stallChecker?.committed(commit);
    this.volumeChecker.committed(commit);
    this.operationChecker.committed(commit);
    this.releaseChecker.committed(commit);
    this.stackBackupChecker.committed(commit);
    this.stackRestoreChecker.committed(commit);
    this.stackOperationChecker.committed(commit);
    this.maintenanceChecker.committed(commit);
    this.operationFaults.committed(commit);
    this.trace.note(this.scheduler.nowMs, 'log', 'commit', commit.versionIndex, commit.events.length);
    this.leaders.tell(commit);
    for (const event of commit.events) {
      if (event.kind !== 'pin' || event.action !== 'updated') continue;
      const { operation } = event.object;
      if (operation !== undefined && operation.phase !== event.previous.operation?.phase) this.maybeAim(operation);
    }
  }

  private begin(): void {
    const { log, random, scenario } = this;
    log.write({
      action: 'create',
      kind: 'network',
      object: aNetwork({ subnet: '10.64.0.0/25', gateway: '10.64.0.1' }),
    });
    log.write({ action: 'create', kind: 'cluster', object: aCluster() });
    if (scenario === 'operations') addLimitedUser(log);
    // More nodes would only make the many operations of that scenario slower to simulate.
    const nodes = scenario === 'operations' ? 2 : random.nextInt(2, 7);
    for (let at = 0; at < nodes; at += 1) this.machines.add();
    const services = hasStacks(scenario) ? 0 : random.nextInt(1, 4);
    for (let at = 0; at < services; at += 1) this.users.createService();
    this.leaders.lead();
    this.plan(this.faultPeriodMs, () => this.inflict());
    if (scenario === 'stalls') return;
    if (scenario === 'operations') return this.plan(OPERATIONS_PERIOD_MS, () => this.stackUsers.act(scenario));
    if (hasStacks(scenario)) this.plan(COMMAND_PERIOD_MS, () => this.stackUsers.act(scenario));
    else this.plan(this.faultPeriodMs * random.pick([1, 3]), () => this.users.wish());
    this.plan(this.faultPeriodMs * (hasStacks(scenario) ? 12 : 4), () => this.volumes.disturb());
    this.plan(DRAIN_DOWN_PERIOD_MS, () => this.drainDownNode());
  }

  private isCalm = false;

  /** Does something again and again, about every so often, until the faults end. */
  private plan(periodMs: number, act: () => void): void {
    this.scheduler.schedule(this.random.nextFloat() * 2 * periodMs, undefined, () => {
      if (this.isCalm) return;
      act();
      this.plan(periodMs, act);
    });
  }

  /** The operation has just entered a phase. */
  private maybeAim({ phase, sourceNodeId, targetNodeId, stack }: VolumeOperation): void {
    const { random, scheduler } = this;
    const ofVolume = phase === 'installing' ? AIM_AT_SWAP : AIM_AT_PHASE;
    const { chance, fromMs, untilMs } = stack ? { ...AIM_AT_PHASE, ...AIM_AT_STACK[phase] } : ofVolume;
    if (!random.chance(chance * (AIM_SHARES[this.scenario] ?? 1))) return;
    scheduler.schedule(random.nextInt(fromMs, untilMs), undefined, () => {
      const worker = this.machines.find(random.pick([sourceNodeId, targetNodeId || sourceNodeId]));
      if (this.isCalm || worker === undefined) return;
      this.mark('aimed-fault', `${phase} ${worker.nodeId}`);
      if (stack && random.chance(LEADER_SHARE_OF_STACKS)) this.inflict(worker, ['leader-killed']);
      else if (random.chance(stack ? 0.2 : 0.5)) worker.partition(random.pick(AIMED_CUT_MS));
      else this.inflict(worker, stack && STACK_FAULTS);
    });
  }

  private inflict(worker = this.random.pick(this.machines.all), faults?: readonly Fault[]): void {
    const fault = this.random.pick(faults ?? FAULTS_OF[this.scenario] ?? FAULTS);
    // The engine says itself what became of it.
    if (fault !== 'meddle') this.mark(fault, worker.nodeId);
    switch (fault) {
      case 'leader-killed':
        this.leaders.depose();
        return;
      case 'disconnect':
        worker.disconnect();
        return;
      case 'cut-off':
        worker.partition(this.random.nextFloat() * this.random.pick(CUT_MS_MAX));
        return;
      case 'link-stall':
        worker.partition(this.drawStallMs());
        return;
      case 'worker-stall':
        worker.freeze(this.drawStallMs());
        return;
      case 'most-stall': {
        const stallMs = this.drawStallMs();
        for (const other of this.machines.all) if (other !== worker) other.partition(stallMs);
        return;
      }
      case 'crash':
        worker.crash();
        worker.startIn(this.random.nextFloat() * DOWN_MS_MAX);
        return;
      case 'worker-restart':
        if (this.random.chance(0.5)) worker.kill();
        else worker.stop();
        worker.startIn(STOP_MS + this.random.nextFloat() * DOWN_MS_MAX);
        return;
      case 'engine-restart':
      case 'engine-live-restore':
        worker.restartEngine(this.random.nextFloat() * DOWN_MS_MAX, fault === 'engine-live-restore');
        return;
      case 'meddle':
        worker.engine.meddle();
        return;
      case 'node-removed':
        if (this.machines.all.length > 1) this.replaceMachine(worker);
        return;
      case 'node-resized':
        worker.resize(drawResources(this.random));
        return;
      case 'node-relabelled': {
        const labels = { zone: this.random.pick(['a', 'b']) };
        this.changeNode(worker.nodeId, (node) => ({ ...node, spec: { ...node.spec, labels } }));
        return;
      }
      case 'availability': {
        this.changeAvailability(worker.nodeId, this.random.pick(['active', 'active', 'pause', 'drain'] as const));
      }
    }
  }

  private drawStallMs(): number {
    return this.random.nextInt(STALL_MS_MIN, this.random.pick(STALL_MS_MAX));
  }

  /** Its user takes a machine away, and the node with it; another one comes later. */
  private replaceMachine(worker: SimWorker): void {
    this.machines.scrap(worker);
    this.log.write({ action: 'remove', kind: 'node', id: worker.nodeId });
    this.scheduler.schedule(this.random.nextFloat() * DOWN_MS_MAX, undefined, () => this.machines.add());
  }

  /** A user drains a down node and activates it again, so that it returns with tasks that it has yet to stop. */
  private drainDownNode(): void {
    const isDown = ({ status, spec }: Node): boolean => status.state === 'down' && spec.availability === 'active';
    const node = this.log.store.list('node').find(isDown);
    if (node === undefined) return;
    this.changeAvailability(node.id, 'drain');
    this.scheduler.schedule(LOOK_PERIOD_MS, undefined, () => this.changeAvailability(node.id, 'active'));
  }

  private changeAvailability(nodeId: string, availability: NodeAvailability): void {
    const isGentle = availability === 'drain' && this.random.chance(0.5);
    if (isGentle) this.mark('gentle-drain', nodeId);
    this.changeNode(nodeId, ({ drainStartedAtMs: _, ...node }) => {
      const { drainDeadlineMs: __, ...spec } = node.spec;
      const drain = isGentle ? { drainDeadlineMs: this.random.pick([2_000, 30_000]) } : {};
      const since = availability === 'drain' ? { drainStartedAtMs: this.clock.wallTimeMs() } : {};
      return { ...node, ...since, spec: { ...spec, ...drain, availability } };
    });
  }

  private changeNode(id: string, change: (node: Node) => Node): void {
    const node = this.log.store.get('node', id);
    if (node !== undefined) this.log.write({ action: 'update', kind: 'node', object: change(node) });
  }

  private endFaults(): void {
    this.isCalm = true;
    this.mark('no-more-faults', '');
    this.lookAfterServices();
    this.machines.calm();
    for (const { nodeId } of this.machines.all) this.changeAvailability(nodeId, 'active');
    // A last partition without other faults, so that nothing keeps the node's tasks from reacting as they should.
    if (this.random.chance(0.5)) this.random.pick(this.machines.all).partition(LAST_CUT_MS);
  }

  private lookAfterServices(): void {
    (hasStacks(this.scenario) ? this.stackUsers : this.users).lookAfter();
    this.volumes.lookAfter();
    this.scheduler.schedule(LOOK_AFTER_PERIOD_MS, undefined, () => this.lookAfterServices());
  }

  private missing(): string | undefined {
    const { log, machines, stackUsers } = this;
    return (
      findRunningOperation(log.store) ??
      stackUsers.unfinished ??
      findMissing(log.store, machines.containers, machines.load) ??
      findFalseInterruption(log.store, machines.all) ??
      findLeftover(log.store, machines.all)
    );
  }

  private logger(process: SimProcess): Logger {
    const note = (event: string, fields: LogFields = {}): void => {
      const [a, b] = ['taskId', 'state'].map((name) => (typeof fields[name] === 'string' ? fields[name] : ''));
      this.trace.note(this.scheduler.nowMs, process.name, event, a, b);
    };
    const mark = (event: string, fields: LogFields = {}): void => {
      const { taskId, error } = fields;
      const said = [process.name, taskId, error instanceof Error ? error.message : error];
      this.mark(event, said.filter((field) => typeof field === 'string').join(' '));
    };
    const error = (event: string, fields: LogFields = {}): void => {
      mark(event, fields);
      if (event !== 'controller-failed') return;
      const { controller, key, error: cause } = fields;
      const stack = cause instanceof Error ? cause.stack : cause;
      this.findings.report('unexpected-stop', `${String(controller)} failed on ${String(key)}: ${String(stack)}`);
    };
    const logger: Logger = { debug: note, info: note, warn: mark, error, child: () => logger };
    return logger;
  }

  private mark(what: string, detail: string): void {
    this.trace.mark(this.scheduler.nowMs, 'plane', what, detail);
  }
}
