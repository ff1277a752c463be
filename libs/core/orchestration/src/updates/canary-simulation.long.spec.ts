import { resolveUpdateConfig } from '@skep/objects';
import { anId } from '@skep/objects/testing';
import fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { ServiceWorld } from '../../testing/service-world.ts';

const NODES = 4;
const REPLICAS = 6;

const aFault = fc.oneof(
  fc.record({ kind: fc.constantFrom('silence' as const, 'return' as const), node: fc.integer({ min: 1, max: NODES }) }),
  fc.record({ kind: fc.constant('scale' as const), replicas: fc.integer({ min: 1, max: REPLICAS }) }),
  fc.record({ kind: fc.constantFrom('pause' as const, 'resume' as const) }),
  fc.record({ kind: fc.constant('wait' as const), ticks: fc.integer({ min: 1, max: 20 }) }),
);

type Fault = typeof aFault extends fc.Arbitrary<infer T> ? T : never;

interface Setting {
  readonly seed: number;
  readonly canary: number;
  readonly parallelism: number;
  readonly faults: readonly Fault[];
}

/** Checks that no more slots have the new spec than there are canaries. Slots removed by scaling do not count. */
class CanaryWatch {
  private readonly slots = new Set<number>();
  private readonly world: ServiceWorld;
  private readonly id: string;
  private readonly canary: number;

  constructor(world: ServiceWorld, id: string, canary: number) {
    this.world = world;
    this.id = id;
    this.canary = canary;
  }

  check(): void {
    const kept = this.world.tasks(this.id).filter(({ desiredState }) => desiredState !== 'remove');
    for (const { slot, specVersion } of kept) if (specVersion === 2) this.slots.add(slot);
    for (const slot of this.slots) if (!kept.some((task) => task.slot === slot)) this.slots.delete(slot);
    expect(this.slots.size).toBeLessThanOrEqual(this.canary);
  }
}

function checkCanaries({ seed, canary, parallelism, faults }: Setting): void {
  const world = new ServiceWorld(seed, NODES);
  const fast = { monitorMs: 1_000, failureAction: 'continue', order: 'start-first' } as const;
  const update = { ...resolveUpdateConfig(undefined), ...fast, canary, parallelism };
  const mode = { kind: 'replicated', replicas: REPLICAS } as const;
  const id = world.addService({ spec: { mode, task: { container: { image: 'app:1' } }, update } });
  const watch = new CanaryWatch(world, id, canary);
  world.run(40);
  world.hazards = { crash: 0.02, lostChange: 0.2 };
  world.updateService(id, (spec) => {
    return { ...spec, task: { ...spec.task, container: { ...spec.task.container, image: 'app:2' } } };
  });
  for (const fault of faults) {
    inflict(world, id, fault);
    for (let tick = 0; tick < (fault.kind === 'wait' ? fault.ticks : 2); tick += 1) {
      world.tick();
      // Reconcile again without losses before checking, so that the check does not see a partly applied plan.
      world.hazards = { ...world.hazards, lostChange: 0 };
      world.orchestrate();
      watch.check();
      world.hazards = { ...world.hazards, lostChange: 0.2 };
    }
  }
  world.hazards = { crash: 0, lostChange: 0 };
  for (let node = 1; node <= NODES; node += 1) inflict(world, id, { kind: 'return', node });
  world.steer(id, 'resume');
  world.run(400);
  watch.check();
  expect(world.service(id).updateStatus?.state).toBe('canary');
  world.steer(id, 'promote');
  world.run(400);
  expect(world.service(id).updateStatus?.state).toBe('completed');
  expect(world.running(id).every(({ specVersion }) => specVersion === 2)).toBe(true);
}

describe('canaries under faults', () => {
  it('are the only slots with the new spec until promotion, after which all slots get it', { timeout: 60_000 }, () => {
    const aSetting = fc.record({
      seed: fc.integer(),
      canary: fc.integer({ min: 1, max: 3 }),
      parallelism: fc.nat(3),
      faults: fc.array(aFault, { maxLength: 20, size: 'max' }),
    });
    fc.assert(fc.property(aSetting, checkCanaries), { numRuns: 40 });
  });
});

function inflict(world: ServiceWorld, id: string, fault: Fault): void {
  switch (fault.kind) {
    case 'silence':
      world.silence(anId(`n${fault.node}`));
      break;
    case 'return':
      world.silent.delete(anId(`n${fault.node}`));
      break;
    case 'scale':
      world.updateService(id, (spec) => ({ ...spec, mode: { kind: 'replicated', replicas: fault.replicas } }));
      break;
    case 'pause':
    case 'resume':
      world.steer(id, fault.kind);
      break;
    case 'wait':
      break;
  }
  if (fault.kind !== 'silence' && fault.kind !== 'return') return;
  const state = fault.kind === 'silence' ? 'down' : 'ready';
  world.setNode(anId(`n${fault.node}`), (node) => {
    return { ...node, status: { ...node.status, state, sinceAtMs: world.now } };
  });
}
