import type { ServiceMode, Task } from '@skep/contracts';
import { isTerminal } from '@skep/objects';
import { anId } from '@skep/objects/testing';
import fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { ServiceWorld } from '../../testing/service-world.ts';

const NODES = 4;

const aFault = fc.oneof(
  fc.record({ kind: fc.constant('size' as const), total: fc.nat(6), atOnce: fc.nat(3) }),
  fc.record({ kind: fc.constant('update' as const), image: fc.constantFrom('app:1', 'app:2', 'app:3') }),
  fc.record({ kind: fc.constant('silence' as const), node: fc.integer({ min: 1, max: NODES }) }),
  fc.record({ kind: fc.constant('return' as const), node: fc.integer({ min: 1, max: NODES }) }),
  fc.record({
    kind: fc.constant('availability' as const),
    node: fc.integer({ min: 1, max: NODES }),
    availability: fc.constantFrom('active' as const, 'pause' as const, 'drain' as const),
  }),
  fc.record({ kind: fc.constant('wait' as const), ticks: fc.integer({ min: 5, max: 25 }) }),
);

type Fault = typeof aFault extends fc.Arbitrary<infer T> ? T : never;

const aSetting = fc.record({
  seed: fc.integer(),
  global: fc.boolean(),
  schedule: fc.constantFrom(undefined, 'forbid' as const, 'replace' as const, 'allow' as const),
  faults: fc.array(aFault, { minLength: 1, maxLength: 25, size: 'max' }),
});

function inflict(world: ServiceWorld, serviceId: string, fault: Fault): void {
  switch (fault.kind) {
    case 'size':
      world.updateService(serviceId, (spec) =>
        spec.mode.kind === 'global-job' ? spec : { ...spec, mode: aMode(fault.total, fault.atOnce) },
      );
      break;
    case 'update':
      world.updateService(serviceId, (spec) => {
        return { ...spec, task: { ...spec.task, container: { ...spec.task.container, image: fault.image } } };
      });
      break;
    case 'silence':
      world.silence(anId(`n${fault.node}`));
      setState(world, fault.node, 'down');
      break;
    case 'return':
      world.silent.delete(anId(`n${fault.node}`));
      setState(world, fault.node, 'ready');
      break;
    case 'availability':
      world.setNode(anId(`n${fault.node}`), (node) => {
        return { ...node, spec: { ...node.spec, availability: fault.availability } };
      });
      break;
    case 'wait':
      world.run(fault.ticks);
  }
}

function aMode(totalCompletions: number, maxConcurrent: number): ServiceMode {
  return { kind: 'replicated-job', totalCompletions, maxConcurrent };
}

function setState(world: ServiceWorld, node: number, state: 'down' | 'ready'): void {
  world.setNode(anId(`n${node}`), (before) => ({
    ...before,
    status: { ...before.status, state, sinceAtMs: world.now },
  }));
}

/** Tracks the concurrency limit under which each task started. A lowered limit does not stop running tasks. */
class Limits {
  private readonly startedUnder = new Map<string, number>();

  note(world: ServiceWorld, serviceId: string): void {
    const { mode } = world.service(serviceId).spec;
    const limit =
      mode.kind === 'replicated-job'
        ? ((mode.maxConcurrent || mode.totalCompletions) ?? NODES)
        : Number.POSITIVE_INFINITY;
    for (const { id } of world.tasks(serviceId)) if (!this.startedUnder.has(id)) this.startedUnder.set(id, limit);
  }

  of(tasks: readonly Task[]): number {
    return Math.max(0, ...tasks.map((task) => this.startedUnder.get(task.id) ?? 0));
  }
}

function checkSafety(world: ServiceWorld, serviceId: string, limits: Limits): void {
  const tasks = world.tasks(serviceId);
  const status = world.service(serviceId).jobStatus;
  const numbers = (status?.runs ?? []).map((run) => run.iteration);
  expect(numbers).toEqual([...new Set(numbers)].toSorted((a, b) => a - b));
  const times = (status?.runs ?? []).flatMap((run) => run.scheduledAtMs ?? []);
  expect(new Set(times).size).toBe(times.length);
  // The containers that really run, except those on partitioned nodes, which could not be stopped.
  const busy = tasks.filter((task) => world.containers.has(task.id) && !world.wereCutOff.has(task.id));
  for (const iteration of new Set(busy.map((task) => task.jobIteration))) {
    const own = busy.filter((task) => task.jobIteration === iteration);
    expect(own.length).toBeLessThanOrEqual(limits.of(own));
    // No slot of a run has two containers at a time.
    const slotKeys = own.map((task) => `${task.slot} ${task.slot === 0 ? task.nodeId : ''}`);
    expect(new Set(slotKeys).size).toBe(slotKeys.length);
  }
  const concurrency = world.service(serviceId).spec.schedule?.concurrency;
  if (concurrency !== 'allow') expect(new Set(busy.map((task) => task.jobIteration)).size).toBeLessThanOrEqual(1);
}

describe('a job under random faults', () => {
  it('never exceeds its concurrency limits, and completes once the faults stop', { timeout: 60_000 }, () => {
    fc.assert(
      fc.property(aSetting, (setting) => {
        const world = new ServiceWorld(setting.seed, NODES);
        const limits = new Limits();
        const { schedule: concurrency } = setting;
        const schedule = { cron: '*/20 * * * * *', timeZone: 'UTC', suspend: false };
        const serviceId = world.addService({
          spec: {
            mode: setting.global ? { kind: 'global-job' } : aMode(4, 2),
            task: {
              container: { image: 'app:1' },
              restart: { condition: 'on-failure', delayMs: 1_000, maxAttempts: 0, windowMs: 0 },
            },
            ...(concurrency === undefined ? {} : { schedule: { ...schedule, concurrency } }),
          },
        });
        const troubled = { crash: 0.05, lostChange: 0.2, finish: 0.1 };
        world.hazards = troubled;
        for (const fault of setting.faults) {
          inflict(world, serviceId, fault);
          for (let tick = 0; tick < 4; tick += 1) {
            world.tick();
            limits.note(world, serviceId);
            checkSafety(world, serviceId, limits);
          }
        }
        world.hazards = { crash: 0, lostChange: 0, finish: 0.3 };
        for (let node = 1; node <= NODES; node += 1) {
          inflict(world, serviceId, { kind: 'return', node });
          inflict(world, serviceId, { kind: 'availability', node, availability: 'active' });
        }
        inflict(world, serviceId, { kind: 'size', total: 5, atOnce: 3 });
        world.updateService(serviceId, ({ schedule: former, ...spec }) => ({
          ...spec,
          ...(former === undefined ? {} : { schedule: { ...former, suspend: true } }),
        }));
        world.run(300);
        checkCompleted(world, serviceId);
      }),
      { numRuns: 150 },
    );
  });
});

function checkCompleted(world: ServiceWorld, serviceId: string): void {
  const { jobStatus, spec } = world.service(serviceId);
  const runs = jobStatus?.runs ?? [];
  expect(runs.filter((run) => run.state === 'running')).toEqual([]);
  expect(world.containers.size).toBe(0);
  const latest = runs.at(-1);
  const tasks = world.tasks(serviceId);
  expect(tasks.filter((task) => !isTerminal(task.status.state) || task.desiredState === 'remove')).toEqual([]);
  // Every task that is kept belongs to a run that is kept.
  expect(tasks.filter((task) => !runs.some((run) => run.iteration === task.jobIteration))).toEqual([]);
  if (latest === undefined || spec.schedule !== undefined) return;
  const slotKeys = new Set(
    tasks
      .filter((task) => task.status.state === 'complete' && task.jobIteration === latest.iteration)
      .map((task) => (task.slot === 0 ? task.nodeId : String(task.slot))),
  );
  const wanted = spec.mode.kind === 'global-job' ? NODES : 5;
  expect(latest.state).toBe('succeeded');
  // Tasks that completed before the job was scaled down still count.
  expect(latest.completedTasks).toBeGreaterThanOrEqual(wanted);
  expect(slotKeys.size).toBeGreaterThanOrEqual(wanted);
}
