import { emptyPlacement } from '@skep/objects';
import { anId } from '@skep/objects/testing';
import fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { JOIN_WINDOW_MS } from './compute-rebalance.ts';
import { filterContextOf, filtersFor, passesAll } from './filters.ts';
import { PlacementIndex } from './placement-index.ts';
import { aScenario, big, type Given, NOW, reserving, World, worldOf } from '../testing/rebalance-world.ts';
import { short } from '../testing/scenario.ts';

const continuous = { spec: { rebalance: { mode: 'continuous' } } } as const;
const full = { web: { on: ['a', 'a', 'a', 'b'] } };
const idle = { a: {}, b: {}, c: {} };
const stopFirst = { update: { delayMs: 0, maxFailureRatio: 0 } } as const;

describe('tasks that have a better node', () => {
  it.each<{ name: string; given: Given; want: readonly string[] }>([
    { name: 'stay when rebalancing is off', given: { nodes: idle, services: full }, want: [] },
    {
      name: 'move to the node with the fewest of their service',
      given: { cluster: continuous, nodes: idle, services: full },
      want: ['web3: a → c (0 other tasks of its service there rather than 2)'],
    },
    {
      name: 'follow the current constraints of their service, not those of their own spec',
      given: {
        cluster: continuous,
        nodes: { ...idle, c: { spec: { labels: { disk: 'ssd' } } } },
        services: {
          web: {
            ...full.web,
            specVersion: 2,
            spec: { task: { placement: { ...emptyPlacement(), constraints: ['node.labels.disk !exists'] } } },
          },
        },
        tasks: { web1: { spec: {} }, web2: { spec: {} }, web3: { spec: {} }, web4: { spec: {} } },
      },
      want: ['web3: a → b (1 other tasks of its service there rather than 2)'],
    },
    {
      name: 'move to an empty node, but not to one with only one task fewer',
      given: { cluster: continuous, nodes: idle, services: { web: { on: ['a', 'a', 'b'] } } },
      want: ['web2: a → c (0 other tasks of its service there rather than 1)'],
    },
    {
      name: 'stay when task counts differ by at most one',
      given: { cluster: continuous, nodes: { a: {}, b: {} }, services: { web: { on: ['a', 'a', 'b'] } } },
      want: [],
    },
    {
      name: 'move off a node with more tasks in total, when their own service is balanced',
      given: {
        cluster: continuous,
        nodes: { a: {}, b: {} },
        services: { x: { on: ['a'] }, y: { on: ['a'] }, z: { on: ['a'] } },
      },
      want: ['x1: a → b (0 other tasks there rather than 2)'],
    },
    {
      name: 'are balanced over spread labels before nodes',
      given: {
        cluster: continuous,
        nodes: {
          a: { spec: { labels: { zone: 'x' } } },
          b: { spec: { labels: { zone: 'x' } } },
          c: { spec: { labels: { zone: 'y' } } },
        },
        services: {
          web: {
            on: ['a', 'b'],
            spec: { task: { placement: { preferences: [{ spreadDescriptor: 'node.labels.zone' }] } } },
          },
        },
      },
      want: ['web2: b → c (0 other tasks of its service at "y" rather than 1)'],
    },
    {
      name: 'move to a node with a higher affinity',
      given: {
        cluster: continuous,
        nodes: { a: {}, b: { spec: { labels: { disk: 'ssd' } } } },
        services: {
          db: {
            on: ['a'],
            spec: {
              task: {
                placement: { affinities: [{ weight: 50, node: 'node.labels.disk == ssd', service: '', domain: '' }] },
              },
            },
          },
        },
      },
      want: ['db1: a → b (affinity 50 rather than 0)'],
    },
    {
      name: 'move to fuller nodes under binpack',
      given: {
        cluster: { spec: { rebalance: { mode: 'continuous' }, placementStrategy: 'binpack' } },
        nodes: { a: { description: big() }, b: { description: big() } },
        services: { x: { on: ['a'], ...reserving(1) }, y: { on: ['b'], ...reserving(2) } },
      },
      want: ['x1: a → b (the node is more fully used)'],
    },
    {
      name: 'stay where a filter would refuse the other node',
      given: {
        cluster: continuous,
        nodes: idle,
        services: { web: { on: ['a', 'a'], spec: { task: { placement: { constraints: ['node.hostname == a'] } } } } },
      },
      want: [],
    },
    {
      name: 'follow the rebalance mode of their service over that of the cluster',
      given: {
        nodes: idle,
        services: {
          web: { on: ['a', 'a', 'a'], spec: { rebalance: 'off' } },
          app: { on: ['a', 'a', 'a'], spec: { rebalance: 'continuous' } },
        },
      },
      want: [
        'app3: a → b (0 other tasks of its service there rather than 2)',
        'app2: a → c (0 other tasks of its service there rather than 1)',
      ],
    },
    {
      name: 'stay while a task of their service is not running',
      given: { cluster: continuous, nodes: idle, services: full, tasks: { web4: { status: { state: 'starting' } } } },
      want: [],
    },
    {
      name: 'stay while their service is updated',
      given: {
        cluster: continuous,
        nodes: idle,
        services: { web: { on: ['a', 'a', 'a'], updateStatus: { state: 'updating', startedAtMs: 1, message: '' } } },
      },
      want: [],
    },
    {
      name: 'stay with maxUnavailable 0, unless the update order is start-first',
      given: {
        cluster: continuous,
        nodes: idle,
        services: {
          web: { on: ['a', 'a', 'a'], spec: { disruption: { maxUnavailable: 0 }, ...stopFirst } },
          xen: {
            on: ['a', 'a', 'a'],
            spec: { disruption: { maxUnavailable: 0 }, update: { ...stopFirst.update, order: 'start-first' } },
          },
        },
      },
      want: [
        'xen3: a → b (0 other tasks of its service there rather than 2)',
        'xen2: a → c (0 other tasks of its service there rather than 1)',
      ],
    },
    {
      name: 'stay for the stability window after a move',
      given: {
        cluster: continuous,
        nodes: idle,
        services: { web: { on: ['a', 'a'] } },
        tasks: {
          web1: { relocation: { nodeId: anId('a'), atMs: NOW - 599_000, reason: '' } },
          web2: { relocation: { nodeId: anId('a'), atMs: NOW - 601_000, reason: '' } },
        },
      },
      want: ['web2: a → b (0 other tasks of its service there rather than 1)'],
    },
    {
      name: 'stay on a node that is paused',
      given: {
        cluster: continuous,
        nodes: { ...idle, a: { spec: { availability: 'pause' } } },
        services: { web: { on: ['a', 'a', 'a'] } },
      },
      want: [],
    },
    {
      name: 'move only to recently joined nodes in the mode on-join',
      given: {
        cluster: { spec: { rebalance: { mode: 'on-join' } } },
        nodes: { a: {}, b: { usableSinceAtMs: NOW - JOIN_WINDOW_MS }, c: { usableSinceAtMs: NOW - 1 } },
        services: { web: { on: ['a', 'a', 'a'] } },
      },
      want: ['web3: a → c (0 other tasks of its service there rather than 2)'],
    },
  ])('$name', ({ given, want }) => {
    expect(new World(given).moves()).toEqual(want);
  });

  it('move at most maxMoves at a time, including the moves in progress', () => {
    const relocation = { nodeId: anId('b'), atMs: NOW - 1, reason: '' };
    const services = { app: { on: ['a', 'a'] }, web: { on: ['a', 'a', 'a'] } };
    const cluster = { spec: { rebalance: { mode: 'continuous', maxMoves: 2 } } } as const;
    const world = new World({ cluster, nodes: idle, services, tasks: { app1: { relocation } } });
    expect(world.moves()).toHaveLength(1);
  });
});

describe('a request to rebalance', () => {
  it('moves tasks although rebalancing is off, and is cleared when no task has a better node', () => {
    const world = new World({ cluster: { rebalanceRequestedAtMs: NOW }, nodes: idle, services: full });
    const [move] = world.marked();
    expect(short(move?.id ?? '')).toBe('web3');
    expect(world.run().requeueAtMs).toBeGreaterThan(NOW);
    if (move === undefined) return;
    world.apply({ action: 'update', kind: 'task', object: { ...move, nodeId: move.relocation?.nodeId ?? '' } });
    const { changes, requeueAtMs } = world.run(NOW + 1);
    expect(requeueAtMs).toBeUndefined();
    const [action] = changes.flatMap(({ actions }) => actions);
    expect(action).toMatchObject({ action: 'update', kind: 'cluster' });
    expect(action?.action === 'update' ? Object.keys(action.object) : []).not.toContain('rebalanceRequestedAtMs');
  });
});

describe('rebalancing', () => {
  it('converges, respects maxMoves, and never moves a task to a node that a filter rejects', {
    timeout: 60_000,
  }, () => {
    fc.assert(
      fc.property(aScenario, (situation) => {
        const world = worldOf(situation, { maxMoves: 3 });
        const moves = new Map<string, number>();
        const total = world.store.list('task').length;
        // Each round is an hour later, so that convergence does not depend on the stability window.
        for (let round = 0; ; round += 1) {
          expect(round).toBeLessThan(total * 3 + 3);
          const marked = world.marked(NOW + round * 3_600_000);
          expect(marked.length).toBeLessThanOrEqual(3);
          if (marked.length === 0) break;
          for (const task of marked) {
            const target = task.relocation?.nodeId ?? '';
            expect(target).not.toBe(task.nodeId);
            const index = PlacementIndex.fromView(world.store);
            const { ofNode, ofRoom } = filtersFor(task, filterContextOf(index, task, world.store));
            const candidate = index.candidate(target);
            expect(candidate !== undefined && passesAll([...ofNode, ...ofRoom], candidate)).toBe(true);
            world.apply({ action: 'update', kind: 'task', object: { ...task, nodeId: target } });
            moves.set(task.id, (moves.get(task.id) ?? 0) + 1);
          }
        }
        // There are no moves much later either, so none was only delayed by the stability window.
        expect(world.moves(NOW + 1_000 * 3_600_000)).toEqual([]);
      }),
      { numRuns: 200 },
    );
  });

  it('moves no task twice within one stability window or one request', { timeout: 60_000 }, () => {
    fc.assert(
      fc.property(aScenario, fc.boolean(), ({ strategy, zones, services }, isRequest) => {
        const name = (at: number): string => `n${at % zones.length}`;
        const mode = isRequest ? { rebalanceRequestedAtMs: NOW } : {};
        const world = new World({
          cluster: { spec: { placementStrategy: strategy, rebalance: { mode: 'continuous', maxMoves: 100 } }, ...mode },
          nodes: Object.fromEntries(zones.map((zone, at) => [name(at), { spec: { labels: { zone } } }])),
          services: Object.fromEntries(services.map(({ on }, at) => [`s${at}`, { on: on.map(name) }])),
        });
        const seen = new Set<string>();
        for (let marked = world.marked(); marked.length > 0; marked = world.marked()) {
          for (const task of marked) {
            expect(seen.has(task.id)).toBe(false);
            seen.add(task.id);
            const nodeId = task.relocation?.nodeId ?? '';
            world.apply({ action: 'update', kind: 'task', object: { ...task, nodeId } });
          }
        }
      }),
      { numRuns: 100 },
    );
  });
});
