/** One situation of the scale benchmark, in a process of its own; the result is a line of JSON at the end. */
import { writeState } from '@skep/adapter-manager-state';
import { countBuffersAsHeap, SystemClock, SystemRandom } from '@skep/adapter-system';
import { ControllerFailures, createControllers, Dispatcher, UsageBoard } from '@skep/manager/leadership';
import { anId } from '@skep/objects/testing';
import type { Logger } from '@skep/ports';
import type { StoreAction } from '@skep/store';
import { quantile } from './latency.ts';
import { startManagers } from './scale-managers.ts';
import { SERVICES_PER_NETWORK, seedActions, serviceOf } from './scale-objects.ts';
import { ScaleObserver } from './scale-observer.ts';
import type { FollowerReport, LeaderContact, ScaleResult, ScaleScenario } from './scale-scenario.ts';
import { WorkerLink } from './worker-link.ts';

const MIB = 1024 ** 2;
const REPLICAS = 30;
/** Services on their way at once from those who create them. */
const CREATIONS_IN_FLIGHT = 32;
const SINGLE_SERVICES = 20;
const SINGLE_REPLICAS = 10;
const IDLE_MS = 5_000;
const LOST_SHARE = 0.1;
const LOOK_MS = 10;
const SETTLE_MS = 3_000;
/** Of the objects that there are to begin with, in one transaction. */
const SEEDED_AT_ONCE = 200;

const [given = '{}', limit = '600000', directory = ''] = process.argv.slice(2);
const situation = JSON.parse(given) as ScaleScenario;
/** Since the start of the process. */
const endsAtMs = Number(limit);

// As the manager does.
countBuffersAsHeap();

/** How often the leader has warned of what. */
const warnings = new Map<string, number>();
const silent: Logger = {
  debug: () => undefined,
  info: () => undefined,
  warn: (event) => void warnings.set(event, (warnings.get(event) ?? 0) + 1),
  error: (event, fields) => void process.stderr.write(`${event} ${JSON.stringify(fields)}\n`),
  child: () => silent,
};
const clock = new SystemClock();
const random = new SystemRandom();
const log = { transactions: 0, conflicts: 0, snapshots: 0 };
const {
  leader: store,
  askFollowers,
  droppedCommits,
} = await startManagers(directory, situation.followers, {
  observeProposal: (_durationMs, outcome) => {
    log[outcome === 'applied' ? 'transactions' : 'conflicts'] += 1;
  },
  observeSnapshot: () => {
    log.snapshots += 1;
  },
});
const observer = new ScaleObserver();
store.subscribe((commit) => observer.note(commit));
// Nothing is measured here, and nothing scaled by it.
const dependencies = { store, clock, random, usages: new UsageBoard({ store, clock }), logger: silent };
let dispatcher: Dispatcher;
const nodeIds = Array.from({ length: situation.nodes }, (_, at) => anId(`n${at}x`));
/** Filled as the run goes on: what is missing was not reached. */
const result: Partial<ScaleResult> = {};
const contacts: LeaderContact[] = [];

function progress(text: string): void {
  const [wall, cpu] = [performance.now(), cpuMs()].map((ms) => (ms / 1000).toFixed(1).padStart(6));
  process.stderr.write(`  ${wall} s, ${cpu} s CPU  ${text}\n`);
}

/** Ends the run, with the figures that there are. */
class OutOfTime extends Error {}

/** `noteSoFar` writes down the phase's figures, also when there is no time left to finish it. */
async function until(what: string, holds: () => boolean, noteSoFar: () => void = () => undefined): Promise<void> {
  while (!holds()) {
    if (performance.now() > endsAtMs) {
      noteSoFar();
      throw new OutOfTime(`${what}; the store has ${describeStore()}`);
    }
    await new Promise((resolve) => setTimeout(resolve, LOOK_MS));
  }
  noteSoFar();
}

/** How many nodes and tasks are in which state. */
function describeStore(): string {
  const nodes = Map.groupBy(store.view.list('node'), ({ status }) => status.state);
  const tasks = Map.groupBy(store.view.list('task'), ({ status, desiredState }) => `${status.state}/${desiredState}`);
  const count = (groups: ReadonlyMap<string, readonly unknown[]>): string =>
    [...groups].map(([state, list]) => `${list.length} ${state}`).join(', ');
  const warned = [...warnings].map(([event, times]) => `${times} ${event}`).join(', ');
  return `nodes ${count(nodes)}; tasks ${count(tasks)}; warnings ${warned || 'none'}`;
}

function cpuMs(): number {
  const { user, system } = process.cpuUsage();
  return (user + system) / 1000;
}

async function write(actions: readonly StoreAction[]): Promise<void> {
  const { kind } = await store.propose({ preconditions: [], actions }, { deadlineMs: endsAtMs });
  if (kind !== 'applied') throw new Error(`a change made by the benchmark was rejected: ${kind}`);
}

async function createServices(first: number, count: number, replicas: number): Promise<void> {
  let next = first;
  await Promise.all(
    Array.from({ length: CREATIONS_IN_FLIGHT }, async () => {
      while (next < first + count) {
        const object = serviceOf(next, replicas, situation.constrained);
        next += 1;
        await write([{ action: 'create', kind: 'service', object }]);
      }
    }),
  );
}

/** Measures a phase from here on. */
function beginPhase(): () => { readonly wallMs: number; readonly cpuMs: number } {
  observer.takeDelay();
  const [startedMs, cpuBeforeMs] = [performance.now(), cpuMs()];
  return () => ({ wallMs: performance.now() - startedMs, cpuMs: cpuMs() - cpuBeforeMs });
}

/** Runs a phase, and notes how the followers saw it. Returns how much one of their totals grew, summed over them. */
async function watched(phase: string, act: () => Promise<void>): Promise<(total: keyof FollowerReport) => number> {
  const before = await askFollowers();
  await act();
  const after = await askFollowers();
  const growthOf = (total: keyof FollowerReport): number =>
    after.reduce((sum, report, at) => sum + report[total] - (before[at]?.[total] ?? 0), 0);
  const silenceMaxMs = Math.max(...after.map((report) => report.silenceMaxMs));
  if (after.length > 0) contacts.push({ phase, silenceMaxMs, elections: growthOf('elections') });
  return growthOf;
}

async function join(): Promise<WorkerLink> {
  const phase = beginPhase();
  const workers = new WorkerLink(() => dispatcher, nodeIds);
  await until(
    'nodes ready',
    () => observer.readyNodes === situation.nodes,
    () => Object.assign(result, { join: phase(), joinDelay: observer.takeDelay() }),
  );
  progress(`${observer.readyNodes} nodes ready`);
  return workers;
}

async function place(serviceCount: number, taskCount: number): Promise<void> {
  const phase = beginPhase();
  const creating = createServices(0, serviceCount, REPLICAS);
  await until(
    'tasks placed',
    () => observer.assignedAfterMs.length >= taskCount,
    () => {
      const assigned = observer.assignedAfterMs.toSorted((a, b) => a - b);
      const quantiles = { assignedP50Ms: quantile(assigned, 0.5), assignedP99Ms: quantile(assigned, 0.99) };
      Object.assign(result, { place: phase(), placed: assigned.length, ...quantiles });
    },
  );
  await creating;
  progress(`${taskCount} tasks placed`);
  await until(
    'tasks running',
    () => observer.runningCount >= taskCount,
    () => Object.assign(result, { run: phase(), placeDelay: observer.takeDelay() }),
  );
  progress(`${taskCount} tasks running`);
}

async function placeAndCountBytes(workers: WorkerLink, serviceCount: number, taskCount: number): Promise<void> {
  const growthOf = await watched('placing', () => place(serviceCount, taskCount));
  const followerCount = Math.max(1, situation.followers);
  let snapshotBytes = 0;
  for await (const piece of writeState(store.captureState().state)) snapshotBytes += piece.length;
  const taskBytes = {
    log: growthOf('logBytes') / followerCount / taskCount,
    assignments: workers.assignmentBytes / taskCount,
    snapshot: snapshotBytes / taskCount,
  };
  Object.assign(result, { followerCpuMs: growthOf('cpuMs') / followerCount, taskBytes });
}

/** Services of ten, one after the other, in the full cluster. */
async function placeOneByOne(serviceCount: number, taskCount: number): Promise<void> {
  observer.assignedAfterMs = [];
  const phase = beginPhase();
  for (let at = 0; at < SINGLE_SERVICES; at += 1) {
    await createServices(serviceCount + at, 1, SINGLE_REPLICAS);
    await until('single services placed', () => observer.assignedAfterMs.length >= (at + 1) * SINGLE_REPLICAS);
  }
  const single = observer.assignedAfterMs.toSorted((a, b) => a - b);
  await until('single services running', () => observer.runningCount >= taskCount);
  Object.assign(result, { single: phase(), singleP50Ms: quantile(single, 0.5), singleP99Ms: quantile(single, 0.99) });
  progress('single services running');
}

async function idle(): Promise<void> {
  const phase = beginPhase();
  await new Promise((resolve) => setTimeout(resolve, IDLE_MS));
  const { wallMs, cpuMs: spentMs } = phase();
  Object.assign(result, { idleShare: spentMs / wallMs, idleDelay: observer.takeDelay() });
}

async function lose(workers: WorkerLink, taskCount: number): Promise<void> {
  const lostNodes = nodeIds.slice(0, Math.ceil(nodeIds.length * LOST_SHARE));
  observer.lose(
    lostNodes,
    lostNodes.flatMap((nodeId) => store.view.tasksOnNode(nodeId)),
  );
  const lost = taskCount - observer.runningCount;
  const phase = beginPhase();
  workers.vanish(lostNodes.keys());
  await until('lost nodes down', () => observer.downNodes >= lostNodes.length);
  Object.assign(result, { lost, downMs: phase().wallMs });
  progress(`${lostNodes.length} nodes down`);
  await until(
    'lost tasks rescheduled',
    () => observer.runningCount >= taskCount,
    () => Object.assign(result, { replace: phase(), replaceDelay: observer.takeDelay() }),
  );
  progress(`${lost} tasks rescheduled`);
}

/** Starts what only a leader does, and returns the way to end it. */
function lead(): () => Promise<void> {
  const term = new AbortController();
  const failures = new ControllerFailures({ ...dependencies, observer: { observeControllerError: () => undefined } });
  dispatcher = new Dispatcher({ ...dependencies, failures });
  const controllers = createControllers({ ...dependencies, failures });
  const running = Promise.all([dispatcher, ...controllers].map((part) => part.run(term.signal)));
  return async () => {
    term.abort();
    await running;
  };
}

/** As a manager that has just been elected: with a full store and nothing else, and all nodes come at once. */
async function takeOver(): Promise<void> {
  const downBefore = observer.timesDown;
  const presentCount = observer.readyNodes;
  const phase = beginPhase();
  lead();
  await until(
    'nodes reconnected to a new leader',
    () => dispatcher.sessionCount >= presentCount,
    () => {
      const takenForDown = observer.timesDown - downBefore;
      Object.assign(result, { takeover: phase(), takeoverDelay: observer.takeDelay(), takenForDown });
    },
  );
  progress(`${presentCount} nodes reconnected to a new leader`);
}

async function run(): Promise<void> {
  const serviceCount = Math.ceil(situation.tasks / REPLICAS);
  const taskCount = serviceCount * REPLICAS;
  const extraNetworks = Math.ceil(SINGLE_SERVICES / SERVICES_PER_NETWORK) + 1;
  const seeds = seedActions(nodeIds, Math.ceil(serviceCount / SERVICES_PER_NETWORK) + extraNetworks, situation.graceMs);
  for (let at = 0; at < seeds.length; at += SEEDED_AT_ONCE) await write(seeds.slice(at, at + SEEDED_AT_ONCE));
  const resign = lead();
  await new Promise((resolve) => setTimeout(resolve, 100));
  const workers = await join();
  await placeAndCountBytes(workers, serviceCount, taskCount);
  // Late acknowledgements and network states.
  await new Promise((resolve) => setTimeout(resolve, SETTLE_MS));
  const wantedCount = taskCount + SINGLE_SERVICES * SINGLE_REPLICAS;
  await placeOneByOne(serviceCount, wantedCount);
  await new Promise((resolve) => setTimeout(resolve, SETTLE_MS));
  await idle();
  await watched('losing nodes', () => lose(workers, wantedCount));
  await new Promise((resolve) => setTimeout(resolve, SETTLE_MS));
  // Not watched: a real manager does this only once it is no longer the leader.
  await resign();
  await watched('taking over', takeOver);
}

let unfinished = '';
try {
  await run();
} catch (error) {
  if (!(error instanceof OutOfTime)) throw error;
  unfinished = error.message;
}
const followers = await askFollowers();
if (unfinished === '' && followers.some(({ taskCount }) => taskCount !== store.view.count('task'))) {
  throw new Error('a follower does not have the same number of tasks as the leader');
}
globalThis.gc?.();
const { rss, heapUsed } = process.memoryUsage();
const memory = { rssMiB: rss / MIB, rssMaxMiB: process.resourceUsage().maxRSS / 1024, heapMiB: heapUsed / MIB };
const totals = { ...memory, ...log, unarchived: droppedCommits(), followers, contacts, unfinished };
// The workers end with this process: there may be gigabytes on their way to them.
process.stdout.write(`${JSON.stringify({ ...result, ...totals })}\n`, () => process.exit());
