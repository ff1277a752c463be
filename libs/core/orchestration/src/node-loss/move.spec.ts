import fc from 'fast-check';
import { emptyPlacement } from '@skep/objects';
import { anId } from '@skep/objects/testing';
import { describe, expect, it } from 'vitest';
import { type Given, type GivenTask, NOW, planFor, summarise } from '../../testing/plan-summary.ts';
import { BACK_OFF_MS_MAX } from '../slots/back-off.ts';
import { ServiceWorld } from '../../testing/service-world.ts';

const MINUTE = 60_000;
const config = { delayMs: 0, maxFailureRatio: 0 } as const;

function web(replicas: number, maxUnavailable?: number, order: 'start-first' | 'stop-first' = 'stop-first') {
  return {
    spec: {
      mode: { kind: 'replicated', replicas },
      update: { ...config, order },
      ...(maxUnavailable === undefined ? {} : { disruption: { maxUnavailable } }),
    },
  } as const;
}

function draining(forMs: number, deadlineMs?: number) {
  const deadline = deadlineMs === undefined ? {} : { drainDeadlineMs: deadlineMs };
  return { spec: { availability: 'drain', ...deadline }, drainStartedAtMs: NOW - forMs } as const;
}

const prepared = (slot: number): GivenTask => {
  return { slot, on: 'n2', desiredState: 'ready', status: { state: 'ready' }, createdAtMs: NOW - 1_000 };
};
const nodes = { n1: draining(MINUTE, 5 * MINUTE), n2: {} };
const two: Given['tasks'] = { a: { slot: 1, on: 'n1' }, b: { slot: 2, on: 'n1' } };

describe('a task on a node that is drained', () => {
  it.each<{ name: string; given: Given; want: readonly string[] }>([
    {
      name: 'is stopped at once without a deadline',
      given: { service: web(1), nodes: { n1: draining(0), n2: {} }, tasks: { a: { on: 'n1' } } },
      want: ['a: shutdown', 'slot 1: create ready'],
    },
    {
      name: 'gets a successor prepared before it stops, with a deadline',
      given: { service: web(2), nodes, tasks: two },
      want: ['slot 1: create ready', 'slot 2: create ready'],
    },
    {
      name: 'is stopped when its replacement is prepared, as far as maxUnavailable allows',
      given: { service: web(2, 1), nodes, tasks: { ...two, c: prepared(1), d: prepared(2) } },
      want: ['a: shutdown'],
    },
    {
      name: 'waits while others are missing',
      given: {
        service: web(3, 1),
        nodes,
        tasks: { ...two, c: prepared(1), d: prepared(2), e: { slot: 3, on: 'n2', status: { state: 'starting' } } },
      },
      want: [],
    },
    {
      name: 'waits until the deadline with maxUnavailable 0',
      given: { service: web(1, 0), nodes, tasks: { a: { on: 'n1' }, c: prepared(1) } },
      want: [],
    },
    {
      name: 'is not stopped before its successor runs, where the order is start-first',
      given: { service: web(1, 0, 'start-first'), nodes, tasks: { a: { on: 'n1' }, c: prepared(1) } },
      want: ['c: running'],
    },
    {
      name: 'has no successor started while a predecessor of both still runs',
      given: {
        service: web(1, 0, 'start-first'),
        nodes,
        tasks: { a: { on: 'n1' }, b: { on: 'n2', desiredState: 'shutdown', createdAtMs: 1 }, c: prepared(1) },
      },
      want: [],
    },
    {
      name: 'is stopped when its successor runs',
      given: {
        service: web(1, 0, 'start-first'),
        nodes,
        tasks: { a: { on: 'n1' }, c: { on: 'n2', createdAtMs: NOW - 1_000 } },
      },
      want: ['a: shutdown'],
    },
    {
      name: 'with fencing is stopped first despite start-first',
      given: {
        service: { spec: { ...web(1, 1, 'start-first').spec, task: { fenceAfterMs: 5_000 } } },
        nodes,
        tasks: { a: { on: 'n1', spec: { fenceAfterMs: 5_000 } }, c: { ...prepared(1), spec: { fenceAfterMs: 5_000 } } },
      },
      want: ['a: shutdown'],
    },
    {
      name: 'is stopped when the deadline has passed, regardless of maxUnavailable',
      given: {
        service: web(1, 0),
        nodes: { ...nodes, n1: draining(5 * MINUTE, 5 * MINUTE) },
        tasks: { a: { on: 'n1' }, c: prepared(1) },
      },
      want: ['a: shutdown'],
    },
  ])('$name', ({ given, want }) => {
    expect(summarise(planFor(given))).toEqual(want);
  });

  describe("while its service's update is paused", () => {
    const aged = (task: GivenTask): GivenTask => ({ ...task, specVersion: 1, spec: { container: { image: 'app:1' } } });
    const { spec } = web(2, 1);
    const paused = {
      specVersion: 2,
      spec: { ...spec, task: { container: { image: 'app:2' } } },
      updateStatus: { state: 'paused', startedAtMs: NOW - MINUTE, message: '' },
    } as const;
    const a = aged({ slot: 1, on: 'n1' });
    const b = aged({ slot: 2, on: 'n2' });

    it('is moved with its old spec', () => {
      const plan = planFor({ service: paused, nodes, tasks: { a, b } });
      expect(summarise(plan)).toEqual(['slot 1: create ready']);
      expect(plan.changes[0]?.actions[0]).toMatchObject({ object: { specVersion: 1, spec: aged({}).spec } });
      const next = planFor({ service: paused, nodes, tasks: { a, b, c: aged(prepared(1)) } });
      expect(summarise(next)).toEqual(['a: shutdown']);
    });

    it('is stopped once its successor runs, in the order start-first', () => {
      const service = { ...paused, spec: { ...paused.spec, update: { ...config, order: 'start-first' } } } as const;
      const c = aged({ slot: 1, on: 'n2', createdAtMs: NOW - 1_000 });
      expect(summarise(planFor({ service, nodes, tasks: { a, b, c: aged(prepared(1)) } }))).toEqual(['c: running']);
      expect(summarise(planFor({ service, nodes, tasks: { a, b, c } }))).toEqual(['a: shutdown']);
    });
  });

  it("is stopped, not duplicated, when a new constraint matches only its successor's node", () => {
    const placement = (constraints: readonly string[]) => ({ ...emptyPlacement(), constraints });
    const service = {
      specVersion: 2,
      spec: { ...web(1).spec, task: { placement: placement(['node.labels.zone == b']) } },
      updateStatus: { state: 'completed', startedAtMs: NOW, message: '' },
    } as const;
    const zoned = {
      n1: { ...nodes.n1, spec: { ...nodes.n1.spec, labels: { zone: 'a' } } },
      n2: { spec: { labels: { zone: 'b' } } },
    };
    const tasks = { a: { on: 'n1' }, c: prepared(1) };
    expect(summarise(planFor({ service, nodes: zoned, tasks }))).toEqual(['a: shutdown']);
    // The drain was cancelled.
    const stays = { ...zoned, n1: { spec: { labels: { zone: 'a' } } } };
    expect(summarise(planFor({ service, nodes: stays, tasks }))).toEqual([
      'service: updating nginx:latest',
      'c: shutdown',
    ]);
  });

  it('is replaced by an update before other running tasks', () => {
    const old = { specVersion: 1, spec: { container: { image: 'app:1' } } };
    const service = {
      specVersion: 2,
      spec: { ...web(2).spec, task: { container: { image: 'app:2' } } },
      updateStatus: { state: 'updating', startedAtMs: NOW - MINUTE, message: '' },
    } as const;
    const tasks = { a: { ...old, slot: 1, on: 'n2' }, b: { ...old, slot: 2, on: 'n1' } };
    expect(summarise(planFor({ service, nodes, tasks }))).toEqual(['b: shutdown', 'slot 2: create ready']);
  });

  it('is requeued for the drain deadline', () => {
    const tasks = { a: { on: 'n1' }, c: prepared(1) };
    expect(planFor({ service: web(1, 0), nodes, tasks }).requeueAtMs).toBe(NOW + 4 * MINUTE);
  });
});

const relocation = { nodeId: anId('n2'), atMs: NOW - 5_000, reason: 'better there' };

describe('a task that is to move', () => {
  it.each<{ name: string; tasks: NonNullable<Given['tasks']>; want: readonly string[] }>([
    {
      name: 'gets a successor on the node it is to move to',
      tasks: { a: { on: 'n1', relocation } },
      want: ['slot 1: create ready'],
    },
    {
      name: 'stays when there is no room there any more',
      tasks: {
        a: { on: 'n1', relocation },
        c: { on: 'n2', desiredState: 'ready', relocation, status: { state: 'pending', error: 'no room' } },
      },
      want: ['c: delete', 'a: running'],
    },
    {
      name: 'stays when its successor was rejected',
      tasks: {
        a: { on: 'n1', relocation },
        c: {
          on: 'n2',
          desiredState: 'shutdown',
          replacesTaskId: anId('a'),
          status: { state: 'rejected' },
          createdAtMs: NOW - 1_000,
        },
      },
      want: ['a: running'],
    },
    { name: 'is left alone once it is on the target node', tasks: { a: { on: 'n2', relocation } }, want: [] },
  ])('$name', ({ tasks, want }) => {
    const plan = planFor({ service: web(1), nodes: { n1: {}, n2: {} }, tasks });
    expect(summarise(plan)).toEqual(want);
    for (const action of plan.changes.flatMap(({ actions }) => actions)) {
      if (action.action === 'create' && action.kind === 'task') {
        expect(action.object).toMatchObject({ nodeId: anId('n2'), replacesTaskId: anId('a'), relocation });
      }
      if (action.action === 'update' && action.kind === 'task') {
        expect(action.object.relocation).toMatchObject({ nodeId: anId('n1'), atMs: relocation.atMs });
      }
    }
  });
});

describe('a drain with a deadline', () => {
  it('empties the node while respecting maxUnavailable and the limit of containers per slot', {
    timeout: 60_000,
  }, () => {
    fc.assert(
      fc.property(
        fc.record({
          seed: fc.integer(),
          replicas: fc.integer({ min: 1, max: 8 }),
          maxUnavailable: fc.integer({ min: 1, max: 3 }),
          order: fc.constantFrom('start-first' as const, 'stop-first' as const),
          crash: fc.constantFrom(0, 0.01),
        }),
        ({ seed, replicas, maxUnavailable, order, crash }) => {
          const world = new ServiceWorld(seed, 3);
          const id = world.addService({
            spec: { ...web(replicas, maxUnavailable, order).spec, task: { restart: { delayMs: 500 } } },
          });
          world.run(80);
          expect(world.running(id)).toHaveLength(replicas);
          world.hazards = { crash, lostChange: 0.1 };
          const node = anId('n1');
          const drainStartedAtMs = world.now;
          world.setNode(node, (before) => ({
            ...before,
            spec: { ...before.spec, availability: 'drain', drainDeadlineMs: 60 * MINUTE },
            drainStartedAtMs,
          }));
          for (let tick = 0; tick < 400; tick += 1) {
            world.tick();
            const slots = new Set([...world.containers.values()].map(({ slot }) => slot));
            if (crash === 0) expect(slots.size).toBeGreaterThanOrEqual(replicas - maxUnavailable);
            const most = order === 'start-first' ? 2 : 1;
            for (const slot of slots) {
              const copies = [...world.containers.values()].filter((container) => container.slot === slot);
              expect(copies.length).toBeLessThanOrEqual(most);
            }
          }
          world.hazards = { crash: 0, lostChange: 0 };
          // A slot in a crash loop can wait for the full backoff.
          world.run(crash === 0 ? 100 : 2 * (BACK_OFF_MS_MAX / 500));
          expect(world.running(id)).toHaveLength(replicas);
          expect(world.running(id).filter(({ nodeId }) => nodeId === node)).toEqual([]);
          expect(world.now).toBeLessThan(drainStartedAtMs + 60 * MINUTE);
        },
      ),
      { numRuns: 40 },
    );
  });
});
