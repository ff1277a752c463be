import type { NodeDownPolicy, Task } from '@skep/contracts';
import { compareTaskStates, emptyPlacement, isTerminal, resolveReplicas } from '@skep/objects';
import { anId } from '@skep/objects/testing';
import fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { FORMER_VERSIONS_MAX, historyOf } from './updates/service-versions.ts';
import { BROKEN_IMAGE, ServiceWorld } from '../testing/service-world.ts';

const NODES = 4;

const aFault = fc.oneof(
  fc.record({ kind: fc.constant('scale' as const), replicas: fc.nat(6) }),
  fc.record({
    kind: fc.constant('update' as const),
    image: fc.constantFrom<string>('app:1', 'app:2', 'app:3', BROKEN_IMAGE),
  }),
  fc.record({ kind: fc.constant('placement' as const), zone: fc.constantFrom('', 'odd', 'even') }),
  fc.record({ kind: fc.constant('silence' as const), node: fc.integer({ min: 1, max: NODES }) }),
  fc.record({ kind: fc.constant('return' as const), node: fc.integer({ min: 1, max: NODES }) }),
  fc.record({
    kind: fc.constant('availability' as const),
    node: fc.integer({ min: 1, max: NODES }),
    availability: fc.constantFrom('active' as const, 'pause' as const, 'drain' as const),
    drainDeadlineMs: fc.constantFrom(undefined, 5_000, 600_000),
  }),
  fc.record({
    kind: fc.constant('steer' as const),
    steering: fc.constantFrom('pause' as const, 'resume' as const, 'abort' as const, 'promote' as const),
  }),
  fc.record({ kind: fc.constant('rollback' as const), to: fc.nat(9) }),
  fc.record({ kind: fc.constant('wait' as const), ticks: fc.integer({ min: 5, max: 25 }) }),
);

type Fault = typeof aFault extends fc.Arbitrary<infer T> ? T : never;

const aSetting = fc.record({
  seed: fc.integer(),
  global: fc.boolean(),
  order: fc.constantFrom('stop-first' as const, 'start-first' as const),
  parallelism: fc.nat(3),
  failureAction: fc.constantFrom('pause' as const, 'continue' as const, 'rollback' as const),
  delayMs: fc.constantFrom(0, 2_000),
  canary: fc.constantFrom(0, 1, 2),
  progressDeadlineMs: fc.constantFrom(0, 20_000),
  onNodeDown: fc.constantFrom<NodeDownPolicy>(
    { action: 'replace' },
    { action: 'replace', delayMs: 5_000 },
    { action: 'keep' },
  ),
  faults: fc.array(aFault, { minLength: 1, maxLength: 30, size: 'max' }),
});

function inflict(world: ServiceWorld, serviceId: string, fault: Fault): void {
  switch (fault.kind) {
    case 'scale':
      world.updateService(serviceId, (spec) =>
        spec.mode.kind === 'global' ? spec : { ...spec, mode: { kind: 'replicated', replicas: fault.replicas } },
      );
      break;
    case 'update':
      world.updateService(serviceId, (spec) => {
        return { ...spec, task: { ...spec.task, container: { ...spec.task.container, image: fault.image } } };
      });
      break;
    case 'placement':
      world.updateService(serviceId, (spec) => {
        const constraints = fault.zone === '' ? [] : [`node.labels.zone == ${fault.zone}`];
        return { ...spec, task: { ...spec.task, placement: { ...emptyPlacement(), constraints } } };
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
      setAvailability(world, fault);
      break;
    case 'steer':
      world.steer(serviceId, fault.steering);
      break;
    case 'rollback':
      world.rollBack(serviceId, fault.to);
      break;
    case 'wait':
      world.run(fault.ticks);
  }
}

function setAvailability(world: ServiceWorld, fault: Extract<Fault, { kind: 'availability' }>): void {
  const { node, availability, drainDeadlineMs } = fault;
  const isGentle = availability === 'drain' && drainDeadlineMs !== undefined;
  world.setNode(anId(`n${node}`), ({ spec: { drainDeadlineMs: _, ...spec }, drainStartedAtMs: __, ...rest }) => {
    return isGentle
      ? { ...rest, spec: { ...spec, availability, drainDeadlineMs }, drainStartedAtMs: world.now }
      : { ...rest, spec: { ...spec, availability } };
  });
}

function setState(world: ServiceWorld, node: number, state: 'down' | 'ready'): void {
  world.setNode(anId(`n${node}`), (before) => ({
    ...before,
    status: { ...before.status, state, sinceAtMs: world.now },
  }));
}

/** The number of tasks in each slot that satisfy the predicate. */
function countBySlot(tasks: readonly Task[], predicate: (task: Task) => boolean): Map<string, number> {
  const counts = new Map<string, number>();
  for (const task of tasks) {
    if (!predicate(task)) continue;
    const key = task.slot === 0 ? task.nodeId : `${task.slot}`;
    counts.set(key, (counts.get(key) ?? 0) + 1);
  }
  return counts;
}

function checkSafety(
  world: ServiceWorld,
  serviceId: string,
  copiesMax: number,
  before: ReadonlyMap<string, Task>,
): void {
  const tasks = world.tasks(serviceId);
  // A stranded task keeps its desired state beside its replacement.
  const mayRun = (task: Task): boolean =>
    task.desiredState === 'running' && !isTerminal(task.status.state) && task.stranded !== true;
  for (const count of countBySlot(tasks, mayRun).values()) expect(count).toBeLessThanOrEqual(copiesMax);
  // The containers that really run, except those on partitioned nodes, which could not be stopped.
  const reallyRuns = (task: Task): boolean => world.containers.has(task.id) && !world.wereCutOff.has(task.id);
  for (const count of countBySlot(tasks, reallyRuns).values()) expect(count).toBeLessThanOrEqual(copiesMax);
  const replicas = resolveReplicas(world.service(serviceId).spec.mode);
  if (replicas !== undefined) {
    expect(countBySlot(tasks, (task) => compareTaskStates(task.desiredState, 'running') <= 0).size).toBeLessThanOrEqual(
      replicas,
    );
  }
  for (const task of tasks) {
    const old = before.get(task.id);
    if (old === undefined) continue;
    expect(compareTaskStates(task.desiredState, old.desiredState)).toBeGreaterThanOrEqual(0);
    expect(compareTaskStates(task.status.state, old.status.state)).toBeGreaterThanOrEqual(0);
    expect(task.spec).toEqual(old.spec);
  }
}

describe('a service under random faults', () => {
  it('never exceeds its limit of tasks per slot, and converges once the faults stop', { timeout: 60_000 }, () => {
    fc.assert(
      fc.property(aSetting, (setting) => {
        const world = new ServiceWorld(setting.seed, NODES);
        const { order, parallelism, failureAction, delayMs, canary, progressDeadlineMs } = setting;
        const config = { order, parallelism, failureAction, delayMs, monitorMs: 2_000, maxFailureRatio: 0 };
        const rollback = { ...config, progressDeadlineMs };
        const update = { ...rollback, canary };
        const serviceId = world.addService({
          spec: {
            mode: setting.global ? { kind: 'global' } : { kind: 'replicated', replicas: 3 },
            task: { container: { image: 'app:1' }, restart: { delayMs: 1_000, maxAttempts: 0, windowMs: 0 } },
            update,
            rollback,
            onNodeDown: setting.onNodeDown,
          },
        });
        world.hazards = { crash: 0.03, lostChange: 0.2 };
        const copiesMax = order === 'start-first' ? 2 : 1;
        for (const fault of setting.faults) {
          inflict(world, serviceId, fault);
          for (let tick = 0; tick < 4; tick += 1) {
            const before = new Map(world.tasks(serviceId).map((task) => [task.id, task]));
            world.tick();
            world.hazards = { ...world.hazards, lostChange: 0 };
            world.orchestrate();
            world.hazards = { ...world.hazards, lostChange: 0.2 };
            checkSafety(world, serviceId, copiesMax, before);
          }
        }
        world.hazards = { crash: 0, lostChange: 0 };
        for (let node = 1; node <= NODES; node += 1) {
          inflict(world, serviceId, { kind: 'return', node });
          inflict(world, serviceId, { kind: 'availability', node, availability: 'active', drainDeadlineMs: undefined });
        }
        inflict(world, serviceId, { kind: 'placement', zone: '' });
        inflict(world, serviceId, { kind: 'update', image: 'app:9' });
        // Act as an operator who promotes or resumes any update that waits for it.
        for (let round = 0; round < 8; round += 1) {
          world.run(50);
          world.steer(serviceId, 'promote');
          world.steer(serviceId, 'resume');
        }
        checkConverged(world, serviceId);
      }),
      { numRuns: 100 },
    );
  });
});

function checkConverged(world: ServiceWorld, serviceId: string): void {
  const service = world.service(serviceId);
  const running = world.running(serviceId);
  expect(running).toHaveLength(resolveReplicas(service.spec.mode) ?? NODES);
  expect(running.filter((task) => task.spec.container.image !== 'app:9')).toEqual([]);
  expect(world.containers.size).toBe(running.length);
  expect([undefined, 'completed']).toContain(service.updateStatus?.state);
  const others = world.tasks(serviceId).filter((task) => !running.includes(task));
  expect(others.filter((task) => !isTerminal(task.status.state) || task.desiredState === 'remove')).toEqual([]);
  for (const count of countBySlot(others, () => true).values()) expect(count).toBeLessThanOrEqual(5);
  expect(historyOf(service).former.length).toBeLessThanOrEqual(FORMER_VERSIONS_MAX);
}
