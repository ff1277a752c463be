import { isTerminal } from '@skep/objects';
import { anId } from '@skep/objects/testing';
import fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { ServiceWorld } from '../../testing/service-world.ts';

const NODES = 3;
/** The clock rates of a worker and the managers differ by at most one part in this many. */
const RATE_PARTS = 100;

const aNode = fc.integer({ min: 1, max: NODES });
const anEvent = fc.oneof(
  { weight: 4, arbitrary: fc.record({ kind: fc.constant('cut' as const), node: aNode, noticedMs: fc.nat(10_000) }) },
  { weight: 2, arbitrary: fc.record({ kind: fc.constant('heal' as const), node: aNode }) },
  {
    weight: 2,
    arbitrary: fc.record({ kind: fc.constant('update' as const), image: fc.constantFrom('app:2', 'app:3') }),
  },
  { weight: 1, arbitrary: fc.record({ kind: fc.constant('scale' as const), replicas: fc.nat(1) }) },
  {
    weight: 1,
    arbitrary: fc.record({
      kind: fc.constant('availability' as const),
      node: aNode,
      availability: fc.constantFrom('active' as const, 'drain' as const),
    }),
  },
);
type Event = typeof anEvent extends fc.Arbitrary<infer T> ? T : never;

const aSetting = fc.record({
  seed: fc.integer(),
  fenceAfterMs: fc.integer({ min: 5_000, max: 60_000 }),
  graceMs: fc.integer({ min: 0, max: 20_000 }),
  delayMs: fc.constantFrom(0, 30_000),
  keep: fc.boolean(),
  rates: fc.array(fc.integer({ min: -1000, max: 1000 }), { minLength: NODES, maxLength: NODES }),
  events: fc.array(fc.record({ event: anEvent, ticks: fc.integer({ min: 1, max: 150 }) }), {
    minLength: 1,
    maxLength: 12,
  }),
});
type Setting = typeof aSetting extends fc.Arbitrary<infer T> ? T : never;

/** A world whose nodes can be partitioned from the managers, and then fence their tasks by their own clocks. */
class CutWorld {
  readonly world: ServiceWorld;
  readonly serviceId: string;
  private readonly setting: Setting;
  /** For each partitioned node, the time of its last contact, and when the managers mark it down. */
  private readonly cuts = new Map<string, { readonly sinceMs: number; readonly noticedAtMs: number }>();

  constructor(setting: Setting) {
    const { seed, fenceAfterMs, graceMs, keep, delayMs } = setting;
    this.setting = setting;
    this.world = new ServiceWorld(seed, NODES);
    this.serviceId = this.world.addService({
      spec: {
        mode: { kind: 'replicated', replicas: 1 },
        task: { container: { image: 'app:1', stopGracePeriodMs: graceMs }, fenceAfterMs },
        onNodeDown: keep ? { action: 'keep' } : { action: 'replace', delayMs },
      },
    });
  }

  happen(event: Event): void {
    const { world, serviceId } = this;
    switch (event.kind) {
      case 'cut':
        this.cut(anId(`n${event.node}`), event.noticedMs);
        break;
      case 'heal':
        this.heal(anId(`n${event.node}`));
        break;
      case 'update':
        world.updateService(serviceId, (spec) => {
          return { ...spec, task: { ...spec.task, container: { ...spec.task.container, image: event.image } } };
        });
        break;
      case 'scale':
        world.updateService(serviceId, (spec) => {
          return { ...spec, mode: { kind: 'replicated', replicas: event.replicas } };
        });
        break;
      case 'availability':
        world.setNode(anId(`n${event.node}`), (node) => {
          return { ...node, spec: { ...node.spec, availability: event.availability } };
        });
    }
  }

  tick(): void {
    for (const [id, { noticedAtMs }] of this.cuts) {
      if (this.world.now < noticedAtMs || this.world.store.get('node', id)?.status.state === 'down') continue;
      this.setState(id, 'down');
    }
    this.world.tick();
    for (const { nodeId, taskId } of this.world.containers.values()) {
      const cut = this.cuts.get(nodeId);
      if (cut === undefined) continue;
      const rate = (this.setting.rates[Number(nodeId[1]) - 1] ?? 0) / 1000 / RATE_PARTS;
      const elapsedMs = (this.world.now - cut.sinceMs) * (1 + rate);
      // The worst case: the container uses its whole stop grace period.
      if (elapsedMs >= this.setting.fenceAfterMs + this.setting.graceMs) this.world.containers.delete(taskId);
    }
  }

  healAll(): void {
    for (const id of [...this.cuts.keys()]) this.heal(id);
    for (let node = 1; node <= NODES; node += 1) {
      this.happen({ kind: 'availability', node, availability: 'active' });
    }
    this.happen({ kind: 'scale', replicas: 1 });
  }

  private cut(id: string, noticedMs: number): void {
    if (this.cuts.has(id)) return;
    this.cuts.set(id, { sinceMs: this.world.now, noticedAtMs: this.world.now + noticedMs });
    this.world.silence(id);
  }

  private heal(id: string): void {
    const cut = this.cuts.get(id);
    if (cut === undefined) return;
    this.cuts.delete(id);
    this.world.silent.delete(id);
    this.setState(id, 'ready');
    // A reconnecting node first reports the tasks that it has fenced.
    for (const task of this.world.store.tasksOnNode(id)) {
      if (isTerminal(task.status.state) || this.world.containers.has(task.id)) continue;
      if (task.status.state !== 'running' && task.status.state !== 'starting') continue;
      const status = { ...task.status, state: 'shutdown', timestampMs: this.world.now } as const;
      this.world.apply([{ action: 'update', kind: 'task', object: { ...task, status } }]);
    }
  }

  private setState(id: string, state: 'down' | 'ready'): void {
    this.world.setNode(id, (node) => ({ ...node, status: { ...node.status, state, sinceAtMs: this.world.now } }));
  }
}

describe('a service with fencing', () => {
  it('never has two containers under partitions, updates and drains, and recovers afterwards', {
    timeout: 60_000,
  }, () => {
    fc.assert(
      fc.property(aSetting, (setting) => {
        const cut = new CutWorld(setting);
        for (let tick = 0; tick < 60; tick += 1) cut.tick();
        for (const { event, ticks } of setting.events) {
          cut.happen(event);
          for (let tick = 0; tick < ticks; tick += 1) {
            cut.tick();
            expect(cut.world.containers.size).toBeLessThanOrEqual(1);
          }
        }
        cut.healAll();
        for (let tick = 0; tick < 400; tick += 1) {
          cut.tick();
          expect(cut.world.containers.size).toBeLessThanOrEqual(1);
        }
        expect(cut.world.running(cut.serviceId)).toHaveLength(1);
        expect(cut.world.containers.size).toBe(1);
      }),
      { numRuns: 60 },
    );
  });
});
