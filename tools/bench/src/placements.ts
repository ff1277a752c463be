import { nextTurn } from '@skep/adapter-system';
import { aNode, aService, anId, aTask } from '@skep/objects/testing';
import { computePlacements, DEFAULT_PLACEMENT_OPTIONS, PlacementIndex } from '@skep/scheduling';
import { Store, type StoreAction } from '@skep/store';

const GIB = 1024 ** 3;
const MIB = 1024 ** 2;
const ZONES = 10;

interface Situation {
  readonly name: string;
  readonly nodes: number;
  readonly services: number;
  /** Tasks of each service. */
  readonly replicas: number;
  /** Constraint on one of eight pools, and replicas spread over ten zones. */
  readonly constrained: boolean;
}

const SITUATIONS: readonly Situation[] = [
  { name: '100 replicas each', nodes: 5_000, services: 1_000, replicas: 100, constrained: false },
  { name: '1 replica each', nodes: 5_000, services: 20_000, replicas: 1, constrained: false },
  { name: 'constraint and spread, 10 replicas each', nodes: 5_000, services: 5_000, replicas: 10, constrained: true },
  { name: 'constraint and spread, 1 replica each', nodes: 5_000, services: 20_000, replicas: 1, constrained: true },
  { name: 'half the nodes', nodes: 2_500, services: 5_000, replicas: 30, constrained: true },
  { name: 'twice the nodes', nodes: 5_000, services: 5_000, replicas: 30, constrained: true },
  { name: 'four times the nodes', nodes: 10_000, services: 5_000, replicas: 30, constrained: true },
  { name: 'four times the nodes, twice the tasks', nodes: 10_000, services: 10_000, replicas: 30, constrained: true },
];

/**
 * The scheduler's decisions alone: no log, no disk, no network. Every waiting task gets a node, in runs as the leader
 * makes them, and the index follows the store in between. Applying the plans to the store is told apart.
 */
export async function benchPlacements(): Promise<void> {
  console.log('\nPlacements: scheduler decisions, one process, no other load');
  console.log(
    `${'scenario'.padEnd(40)}${'nodes'.padStart(7)}${'tasks'.padStart(9)}${'per second'.padStart(12)}` +
      `${'longest pass'.padStart(13)}${'apply'.padStart(10)}${'index'.padStart(9)}${'next task'.padStart(10)}`,
  );
  for (const situation of SITUATIONS) {
    // Gives the garbage of the last one time to go.
    await nextTurn();
    measure(situation);
  }
}

function measure(situation: Situation): void {
  const store = storeOf(situation);
  const before = heapBytes();
  const index = PlacementIndex.fromView(store);
  const taskCount = situation.services * situation.replicas;
  let decisionMs = 0;
  let longestMs = 0;
  let applyMs = 0;
  while (store.waitingTasks().length > 0) {
    const startedAt = performance.now();
    const { changes } = computePlacements(store, 1, DEFAULT_PLACEMENT_OPTIONS, index);
    const decidedMs = performance.now() - startedAt;
    decisionMs += decidedMs;
    longestMs = Math.max(longestMs, decidedMs);
    if (changes.length === 0) throw new Error('some tasks cannot be scheduled on any node');
    const times = applyAll(store, changes, index);
    applyMs += times.applyMs;
    decisionMs += times.followMs;
  }
  const indexBytes = heapBytes() - before;
  const oneMoreMs = placeOneMore(store, index);
  const perSecond = (taskCount / decisionMs) * 1000;
  console.log(
    `${situation.name.padEnd(40)}${String(situation.nodes).padStart(7)}${String(taskCount).padStart(9)}` +
      `${perSecond.toFixed(0).padStart(12)}${`${longestMs.toFixed(0)} ms`.padStart(13)}` +
      `${`${applyMs.toFixed(0)} ms`.padStart(10)}${`${Math.max(0, indexBytes / MIB).toFixed(0)} MiB`.padStart(9)}` +
      `${`${oneMoreMs.toFixed(2)} ms`.padStart(10)}`,
  );
}

function applyAll(
  store: Store,
  changes: ReturnType<typeof computePlacements>['changes'],
  index: PlacementIndex,
): { readonly applyMs: number; readonly followMs: number } {
  let applyMs = 0;
  let followMs = 0;
  for (let from = 0; from < changes.length; from += 200) {
    const batch = changes.slice(from, from + 200);
    const startedAt = performance.now();
    const outcome = store.apply(store.versionIndex + 1, {
      preconditions: [],
      actions: batch.flatMap(({ actions }) => actions),
      atMs: 1,
    });
    const appliedAt = performance.now();
    if (outcome.kind !== 'applied') throw new Error('a placement was rejected');
    for (const event of outcome.commit.events) index.follow(event);
    applyMs += appliedAt - startedAt;
    followMs += performance.now() - appliedAt;
  }
  return { applyMs, followMs };
}

/** A single new task in the full cluster, from the store's event to the plan; the mean of a hundred. */
function placeOneMore(store: Store, index: PlacementIndex): number {
  const rounds = 100;
  let totalMs = 0;
  for (let round = 0; round < rounds; round += 1) {
    const task = aTask({ id: anId(`z${round}x`), serviceId: anId(`s${round}x`), status: { state: 'pending' } });
    const created = store.apply(store.versionIndex + 1, {
      preconditions: [],
      actions: [{ action: 'create', kind: 'task', object: task }],
      atMs: 1,
    });
    if (created.kind !== 'applied') throw new Error('the task was rejected');
    const startedAt = performance.now();
    for (const event of created.commit.events) index.follow(event);
    const { changes } = computePlacements(store, 1, DEFAULT_PLACEMENT_OPTIONS, index);
    totalMs += performance.now() - startedAt;
    applyAll(store, changes, index);
  }
  return totalMs / rounds;
}

function storeOf({ nodes, services, replicas, constrained }: Situation): Store {
  const store = new Store();
  const actions: StoreAction[] = [];
  for (let n = 0; n < nodes; n += 1) {
    const labels = { zone: `z${n % ZONES}`, pool: `p${n % 8}` };
    const resources = { nanoCpus: 64e9, memoryBytes: 512 * GIB };
    const object = aNode({ id: anId(`n${n}x`), spec: { labels }, description: { resources } });
    actions.push({ action: 'create', kind: 'node', object });
  }
  const { task: base } = aService().spec;
  for (let service = 0; service < services; service += 1) {
    const placement = {
      constraints: constrained ? [`node.labels.pool == p${service % 8}`] : [],
      preferences: constrained ? [{ spreadDescriptor: 'node.labels.zone' }] : [],
      maxReplicasPerNode: 0,
      platforms: [],
      affinities: [],
    };
    const reservations = { nanoCpus: 1e8 * (1 + (service % 3)), memoryBytes: GIB, pids: 0 };
    const spec = { ...base, placement, resources: { reservations } };
    const serviceId = anId(`s${service}x`);
    for (let slot = 1; slot <= replicas; slot += 1) {
      const task = aTask({ id: anId(`t${service}x${slot}x`), serviceId, slot, status: { state: 'pending' } });
      actions.push({ action: 'create', kind: 'task', object: { ...task, spec } });
    }
  }
  const outcome = store.apply(1, { preconditions: [], actions, atMs: 1 });
  if (outcome.kind !== 'applied') throw new Error('the cluster could not be created');
  return store;
}

function heapBytes(): number {
  globalThis.gc?.();
  return process.memoryUsage().heapUsed;
}
