import fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { anId } from '@skep/objects/testing';
import { type Given, type GivenTask, NOW, planFor, storeOf, summarise } from '../../testing/plan-summary.ts';
import { computeOrphans, ORPHAN_AFTER_MS } from '../compute-orphans.ts';
import { fenceHorizonMs } from './lost-node.ts';
import { ServiceWorld } from '../../testing/service-world.ts';

const MINUTE = 60_000;

type Service = NonNullable<Given['service']>;

function policy(onNodeDown: NonNullable<NonNullable<Service['spec']>['onNodeDown']>): Service {
  return { spec: { mode: { kind: 'replicated', replicas: 1 }, onNodeDown } };
}

function downFor(ms: number) {
  return { n1: { status: { state: 'down', sinceAtMs: NOW - ms } }, n2: {} } as const;
}

const after5 = policy({ action: 'replace', delayMs: 5 * MINUTE });
const never = policy({ action: 'keep' });
const one: Given['tasks'] = { a: { on: 'n1' } };
const FENCED: GivenTask = { on: 'n1', spec: { fenceAfterMs: 20_000, container: { stopGracePeriodMs: 10_000 } } };
const HORIZON = 20_000 + 10_000 + 600 + 10_000;

describe('a task on a node that is down', () => {
  it.each<{ name: string; given: Given; want: readonly string[]; inMs?: number }>([
    {
      name: 'is replaced at once by default',
      given: { service: { spec: { mode: { kind: 'replicated', replicas: 1 } } }, nodes: downFor(0), tasks: one },
      want: ['a: stranded', 'slot 1: create running'],
    },
    {
      name: 'stays until the delay of its service has passed',
      given: { service: after5, nodes: downFor(MINUTE), tasks: one },
      want: [],
      inMs: 4 * MINUTE,
    },
    {
      name: 'is replaced when that time has passed',
      given: { service: after5, nodes: downFor(5 * MINUTE), tasks: one },
      want: ['a: stranded', 'slot 1: create running'],
    },
    {
      name: 'stays forever when its service says so',
      given: { service: never, nodes: downFor(48 * 60 * MINUTE), tasks: one },
      want: [],
    },
    {
      name: 'is replaced anyway when its node is drained',
      given: {
        service: never,
        nodes: { ...downFor(MINUTE), n1: { ...downFor(MINUTE).n1, spec: { availability: 'drain' } } },
        tasks: one,
      },
      want: ['a: shutdown', 'slot 1: create running'],
    },
    {
      name: 'of a global service stays on it as well',
      given: {
        service: { spec: { mode: { kind: 'global' }, onNodeDown: { action: 'keep' } } },
        nodes: downFor(MINUTE),
        tasks: { a: { on: 'n1', slot: 0 }, b: { on: 'n2', slot: 0 } },
      },
      want: [],
    },
    {
      name: 'with fencing is not replaced before the fence horizon',
      given: { service: policy({ action: 'replace' }), nodes: downFor(HORIZON - 1), tasks: { a: FENCED } },
      want: [],
      inMs: 1,
    },
    {
      name: 'with fencing that was told to stop blocks its successor until the fence horizon',
      given: {
        service: never,
        nodes: downFor(HORIZON - 1),
        tasks: { a: { ...FENCED, desiredState: 'shutdown' }, b: { desiredState: 'ready', ...waiting() } },
      },
      want: [],
      inMs: 1,
    },
    {
      name: 'with fencing that was told to stop lets its successor start at the fence horizon',
      given: {
        service: never,
        nodes: downFor(HORIZON),
        tasks: { a: { ...FENCED, desiredState: 'shutdown' }, b: { desiredState: 'ready', ...waiting() } },
      },
      want: ['b: running'],
    },
  ])('$name', ({ given, want, inMs }) => {
    const plan = planFor(given);
    expect(summarise(plan)).toEqual(want);
    if (want.length === 0) expect(plan.requeueAtMs).toBe(inMs === undefined ? undefined : NOW + inMs);
  });

  it('with fencing blocks its replacement for as long as it is stopping on a reachable node', () => {
    const tasks = { a: { ...FENCED, desiredState: 'shutdown' }, b: { desiredState: 'ready', ...waiting() } } as const;
    const given = { service: never, nodes: { n1: {}, n2: {} } };
    expect(summarise(planFor({ ...given, tasks }))).toEqual([]);
    const free = { ...tasks, a: { ...tasks.a, spec: {} } };
    expect(summarise(planFor({ ...given, tasks: free }))).toEqual(['b: running']);
  });
});

/** A replacement that was prepared on the other node long ago. */
function waiting(): GivenTask {
  return { on: 'n2', status: { state: 'ready' }, createdAtMs: NOW - 1_000_000 };
}

describe('a task on a node that has been down for a day', () => {
  const DAY = ORPHAN_AFTER_MS;

  it.each<{ name: string; service: Service; desiredState?: 'shutdown'; want: readonly string[] }>([
    { name: 'is orphaned', service: after5, want: ['a: orphaned'] },
    { name: 'is not orphaned when its service lets the node keep it', service: never, want: [] },
    { name: 'is orphaned when it was told to stop', service: never, desiredState: 'shutdown', want: ['a: orphaned'] },
  ])('$name', ({ service, desiredState, want }) => {
    const task = { on: 'n1', ...(desiredState === undefined ? {} : { desiredState }) };
    const plan = computeOrphans(storeOf({ service, nodes: downFor(DAY), tasks: { a: task } }), NOW);
    expect(summarise(plan)).toEqual(want);
  });
});

describe('a node that is down for a while', () => {
  it('keeps its tasks if it is back before the delay, and loses them if not', { timeout: 60_000 }, () => {
    fc.assert(
      fc.property(
        fc.record({ seed: fc.integer(), delayMs: fc.integer({ min: 1_000, max: 60_000 }), awayMs: fc.nat(90_000) }),
        ({ seed, delayMs, awayMs }) => {
          const world = new ServiceWorld(seed, 2);
          const id = world.addService({
            spec: { mode: { kind: 'replicated', replicas: 4 }, onNodeDown: { action: 'replace', delayMs } },
          });
          world.run(60);
          const node = anId('n1');
          const before = world.running(id).filter(({ nodeId }) => nodeId === node);
          const downAtMs = world.now;
          world.setNode(node, (n) => ({ ...n, status: { ...n.status, state: 'down', sinceAtMs: downAtMs } }));
          world.silence(node);
          let lastTickMs = downAtMs;
          while (world.now - downAtMs < awayMs) {
            lastTickMs = world.now;
            world.tick();
          }
          world.silent.delete(node);
          world.setNode(node, (n) => ({ ...n, status: { ...n.status, state: 'ready', sinceAtMs: world.now } }));
          world.run(60);
          const stayed = before.filter(({ id: taskId }) => world.running(id).some((task) => task.id === taskId));
          expect(stayed).toHaveLength(lastTickMs - downAtMs < delayMs ? before.length : 0);
          expect(world.running(id)).toHaveLength(4);
        },
      ),
      { numRuns: 40 },
    );
  });
});

describe('the fence horizon', () => {
  it("outlasts the worker's fencing when clock rates differ by up to 1% either way", () => {
    const ms = fc.integer({ min: 1, max: 3_600_000 });
    const rate = fc.double({ min: -0.005, max: 0.005, noNaN: true });
    fc.assert(
      fc.property(ms, ms, rate, rate, (fenceAfterMs, stopGracePeriodMs, worker, manager) => {
        const store = storeOf({ tasks: { a: { spec: { fenceAfterMs, container: { stopGracePeriodMs } } } } });
        const [task] = store.list('task');
        if (task === undefined) throw new Error('there is a task');
        // Both durations count from the last contact. The node is really marked down later, which is safer.
        const stoppedAtMs = (fenceAfterMs + stopGracePeriodMs) / (1 + worker);
        const replacedAtMs = fenceHorizonMs(task) / (1 + manager);
        expect(replacedAtMs).toBeGreaterThan(stoppedAtMs);
      }),
    );
  });
});
