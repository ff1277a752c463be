import type { SeededRandom } from '@skep/base';
import type {
  Dependencies,
  JobSchedule,
  Mount,
  NodeDescription,
  PortConfig,
  Resources,
  Service,
  ServiceMode,
} from '@skep/contracts';
import { isJob } from '@skep/objects';
import { aNode, anId, aService } from '@skep/objects/testing';
import type { EngineConditions } from '@skep/testing/simulation';
import { CPU_PERCENT, REPLICA_NANO_CPUS } from './sim-load.ts';

// What the random numbers of a run make of its machines and services. Nodes are so small, and services so demanding,
// that in many runs some tasks find no room.

/** The most replicas that an operator of a run asks for. */
const MOST_REPLICAS = 8;
const CORE = 1e9;
const GIBIBYTE = 1024 ** 3;
const AUTOSCALE = { maxReplicas: 5, cpuPercent: CPU_PERCENT, scaleDownCooldownMs: 10_000, periodMs: 2_000 };

export function drawReplicas(random: SeededRandom): number {
  return random.nextInt(0, MOST_REPLICAS + 1);
}

/** Each kind of fault strikes with one of the `chances`. */
export function drawEngine(random: SeededRandom, chances: readonly number[]): EngineConditions {
  const chance = (): number => random.pick(chances);
  return {
    hangChance: chance(),
    errorChance: chance(),
    lostAnswerChance: chance(),
    stallChance: chance(),
    lostEventChance: chance(),
    doubleEventChance: chance(),
    lateEventChance: chance(),
  };
}

export function drawResources(random: SeededRandom): Resources {
  const gpuCount = random.pick([0, 0, 1, 2]);
  const values = Array.from({ length: gpuCount }, (_, gpu) => `gpu${gpu}`);
  return {
    nanoCpus: random.pick([1, 2, 4]) * CORE,
    memoryBytes: random.pick([1, 2, 8]) * GIBIBYTE,
    pids: random.pick([0, 250]),
    ...(gpuCount === 0 ? {} : { generic: { items: [{ kind: 'gpu', count: gpuCount, values }] } }),
  };
}

export function drawMachine(random: SeededRandom, at: number): NodeDescription {
  const { description } = aNode({
    description: {
      hostname: `host-${at}`,
      platform: { os: 'linux', architecture: random.pick(['x86_64', 'x86_64', 'aarch64']) },
      resources: drawResources(random),
    },
  });
  if (description === undefined) throw new Error('a node that was made has a description');
  return description;
}

/** `others` are there already, and may be depended on. */
export function drawService(random: SeededRandom, at: number, others: readonly Service[]): Service {
  const { task } = aService().spec;
  const { mode, mounts } = drawStorage(random, drawMode(random), others);
  const isAutoscaled = mode.kind === 'replicated' && mounts.length === 0 && random.chance(0.2);
  const isFenced = mode.kind === 'replicated' && random.chance(0.4);
  const update = {
    parallelism: random.nextInt(0, 3),
    delayMs: random.pick([0, 1_000]),
    failureAction: random.pick(['continue', 'pause', 'rollback'] as const),
    monitorMs: random.pick([1_000, 5_000]),
    // A tenth of the usual: a stalled update has to end while a run still waits for it.
    progressDeadlineMs: 60_000,
    // With a limit for nodes that are cut off there must never be two, and with a volume the checker allows none.
    order: isFenced || mounts.length > 0 ? 'stop-first' : random.pick(['stop-first', 'start-first'] as const),
    maxFailureRatio: random.pick([0, 0.3]),
  };
  const placement = {
    constraints: random.pick([[], [], ['node.labels.zone == a'], ['node.labels.zone != a']]),
    preferences: [],
    maxReplicasPerNode: random.pick([0, 0, 0, 1, 2]),
    platforms: random.chance(0.2) ? [{ os: 'linux', architecture: random.pick(['amd64', 'arm64']) }] : [],
    affinities: [],
    priority: random.pick([0, 0, 0, 10]),
  };
  const reservations = {
    nanoCpus: isAutoscaled ? REPLICA_NANO_CPUS : random.pick([0, 0, 0.1, 0.5, 1]) * CORE,
    memoryBytes: random.pick([0, 0, 0.25, 0.5]) * GIBIBYTE,
    pids: random.pick([0, 0, 100]),
    ...(random.chance(0.2) ? { generic: { items: [{ kind: 'gpu', count: 1, values: [] }] } } : {}),
  };
  const dependsOn = drawDependencies(random, others);
  const schedule = isJob(mode) && random.chance(0.4) ? drawSchedule(random) : undefined;
  const limit = isFenced ? { fenceAfterMs: random.pick([5_000, 15_000]) } : {};
  const restart = { delayMs: 500, maxAttempts: 0, windowMs: 0 };
  return aService({
    id: anId(`s${at}s`),
    spec: {
      annotations: { name: `service-${at}`, labels: {} },
      mode,
      task: {
        ...task,
        container: { ...task.container, mounts },
        placement,
        resources: { reservations },
        restart,
        ...limit,
      },
      update,
      ...(mode.kind === 'replicated' ? { rebalance: random.pick(['off', 'on-join', 'continuous'] as const) } : {}),
      ...(dependsOn === undefined ? {} : { dependsOn }),
      ...(schedule === undefined ? {} : { schedule }),
      ...(isAutoscaled ? { autoscale: AUTOSCALE } : {}),
      endpoint: { ports: isJob(mode) ? [] : drawPorts(random) },
    },
  });
}

/** A volume has one service at a time, and goes to the next one after that service is removed. */
function drawStorage(
  random: SeededRandom,
  mode: ServiceMode,
  others: readonly Service[],
): { readonly mode: ServiceMode; readonly mounts: readonly Mount[] } {
  const taken = others.map(({ spec }) => spec.task.container.mounts[0]?.source);
  const source = random.pick(['data', 'data', 'shard-{{.Task.Slot}}']);
  if (mode.kind !== 'replicated' || taken.includes(source) || !random.chance(0.6)) return { mode, mounts: [] };
  const mounts: Mount[] = [{ type: 'volume', source, target: '/data', readOnly: false, tmpfsSizeBytes: 0 }];
  return { mode: source === 'data' ? { ...mode, replicas: 1 } : mode, mounts };
}

function drawDependencies(random: SeededRandom, others: readonly Service[]): Dependencies | undefined {
  if (others.length === 0 || !random.chance(0.3)) return undefined;
  const { spec } = random.pick(others);
  const condition = random.pick(['started', isJob(spec.mode) ? 'completed' : 'healthy'] as const);
  return { services: [{ service: spec.annotations.name, condition }] };
}

/** Often enough to come due many times in a run, also while nobody leads. */
function drawSchedule(random: SeededRandom): JobSchedule {
  return {
    cron: `*/${random.pick([10, 20, 30])} * * * * *`,
    timeZone: '',
    concurrency: random.pick(['allow', 'forbid', 'replace']),
    missedRunWindowMs: random.pick([0, 60_000]),
    suspend: false,
  };
}

function drawMode(random: SeededRandom): ServiceMode {
  const kind = random.pick([
    'replicated',
    'replicated',
    'replicated',
    'replicated',
    'global',
    'replicated-job',
    'global-job',
  ] as const);
  if (kind === 'replicated') return { kind, replicas: drawReplicas(random) };
  if (kind === 'replicated-job') {
    return { kind, totalCompletions: drawReplicas(random), maxConcurrent: random.nextInt(0, 4) };
  }
  return { kind };
}

function drawPorts(random: SeededRandom): readonly PortConfig[] {
  const port = { name: '', targetPort: 80 };
  return random.pick<readonly PortConfig[]>([
    [],
    [],
    [{ ...port, publishedPort: 0 }],
    [{ ...port, publishedPort: random.pick([8080, 8081]), publishMode: 'host' }],
  ]);
}
