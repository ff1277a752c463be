import { mustExist } from '@skep/base';
import type { Affinity, Node, Task } from '@skep/contracts';
import { emptyPlacement } from '@skep/objects';
import { aCluster, anId, aService, type DeepPartial } from '@skep/objects/testing';
import fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { computePlacements, DEFAULT_PLACEMENT_OPTIONS } from './compute-placements.ts';
import { explainTask } from './explain-task.ts';
import { PREEMPTIONS_MAX } from './preemption.ts';
import { NOW, Scenario, short } from '../testing/scenario.ts';

const GIB = 1024 ** 3;

const zone = (value: string): DeepPartial<Node> => ({ spec: { labels: { zone: value } } });
const near = (weight: number, to: Partial<Affinity>): readonly Affinity[] => [
  { weight, node: '', service: '', domain: '', ...to },
];

describe('affinities', () => {
  it('order the nodes by total weight, and exclude none', () => {
    const affinities = [
      ...near(50, { node: 'node.labels.zone == b' }),
      ...near(30, { node: 'node.labels.zone exists' }),
      ...near(-10, { node: 'node.labels.zone == c' }),
    ];
    const placement = { affinities, maxReplicasPerNode: 1 };
    const situation = new Scenario().node('n1').node('n2', zone('c')).node('n3', zone('b')).node('n4', zone('b'));
    for (const name of ['t-1', 't-2', 't-3', 't-4']) situation.task(name, placement);
    expect(situation.run()).toEqual(['t01 → n3', 't02 → n4', 't03 → n2', 't04 → n1']);
  });

  it('attract tasks to the zone of another service, given by name', () => {
    const affinities = near(10, { service: 'db', domain: 'node.labels.zone' });
    const situation = new Scenario().node('n1', zone('a')).node('n2', zone('b')).node('n3', zone('b')).service('db');
    situation.task('db-1', { on: 'n3' });
    for (const name of ['web-1', 'web-2', 'web-3']) situation.task(name, { affinities });
    expect(situation.run()).toEqual(['web01 → n2', 'web02 → n3', 'web03 → n2']);
  });

  it('spread a service over zones when it has an anti-affinity to itself', () => {
    const affinities = near(-10, { service: 'web', domain: 'node.labels.zone' });
    const situation = new Scenario().node('n1', zone('a')).node('n2', zone('a')).node('n3', zone('b')).service('web');
    for (const name of ['web-1', 'web-2', 'web-3']) situation.task(name, { affinities });
    expect(situation.run()).toEqual(['web01 → n1', 'web02 → n3', 'web03 → n2']);
  });

  it('are ignored if they name a service that does not exist', () => {
    const situation = new Scenario().node('n1').task('web-1', { affinities: near(10, { service: 'gone' }) });
    expect(situation.run()).toEqual(['web01 → n1']);
  });
});

describe('strategy binpack', () => {
  it('fills the fullest node that has room, then the next', () => {
    const situation = new Scenario().node('n1').node('n2').node('n3').task('a-1', { on: 'n2', memory: 1 });
    for (const name of ['t-1', 't-2', 't-3', 't-4']) situation.task(name, { memory: 3, strategy: 'binpack' });
    expect(situation.run()).toEqual(['t01 → n2', 't02 → n2', 't03 → n1', 't04 → n1']);
  });

  it("can be the cluster's default", () => {
    const situation = new Scenario().node('n1').node('n2').task('a-1', { on: 'n2', memory: 1 });
    const object = aCluster({ spec: { placementStrategy: 'binpack' } });
    situation.create({ action: 'create', kind: 'cluster', object }).task('t-1', { memory: 1 });
    expect(situation.run()).toEqual(['t01 → n2']);
  });
});

describe('generic resources', () => {
  const gpus = { generic: { items: [{ kind: 'gpu', count: 3, values: ['a', 'b', 'c'] }] } };
  const wanted = (count: number): DeepPartial<Task> => ({
    spec: { resources: { reservations: { generic: { items: [{ kind: 'gpu', count, values: [] }] } } } },
  });

  it('are assigned by name to one task each, and are freed when it ends', () => {
    const situation = new Scenario().node('n1', { description: { resources: gpus } }).node('n2');
    situation
      .task('t-1', { task: wanted(2) })
      .task('u-1', { task: wanted(1) })
      .task('v-1', { task: wanted(1) });
    expect(situation.run()).toEqual([
      't01 → n1',
      'u01 → n1',
      'v01: no suitable node (insufficient generic resources on 2 nodes)',
    ]);
    const [t, u] = ['t-1', 'u-1'].map((name) => situation.store.get('task', anId(name)));
    expect(t?.assignedResources?.items).toEqual([{ kind: 'gpu', count: 2, values: ['a', 'b'] }]);
    expect(u?.assignedResources?.items).toEqual([{ kind: 'gpu', count: 1, values: ['c'] }]);
    if (t === undefined) throw new Error('the task is there');
    situation.apply([{ action: 'update', kind: 'task', object: { ...t, status: { ...t.status, state: 'complete' } } }]);
    expect(situation.run()).toEqual(['v01 → n1']);
    expect(situation.store.get('task', anId('v-1'))?.assignedResources?.items).toEqual([
      { kind: 'gpu', count: 1, values: ['a'] },
    ]);
  });
});

describe('failures', () => {
  const failed = (state: 'failed' | 'rejected', specVersion = 1): { on: string; task: DeepPartial<Task> } => ({
    on: 'n1',
    task: { specVersion, desiredState: 'shutdown', status: { state, appliedAtMs: NOW - 1_000 } },
  });

  it('count double when the task was rejected', () => {
    const situation = new Scenario().node('n1').node('n2').task('a-1', { on: 'n2' });
    for (const name of ['t-5', 't-6', 't-7']) situation.task(name, failed('rejected'));
    expect(situation.task('t-1', {}).run()).toEqual(['t01 → n2']);
  });

  it('of an earlier spec version are ignored', () => {
    const situation = new Scenario().node('n1').node('n2').task('a-1', { on: 'n2' });
    for (const name of ['t-5', 't-6', 't-7']) situation.task(name, failed('rejected', 1));
    expect(situation.task('t-1', { task: { specVersion: 2 } }).run()).toEqual(['t01 → n1']);
  });
});

describe('priorities', () => {
  const full = (): Scenario => {
    const situation = new Scenario().node('n1').node('n2').service('low').service('mid').service('top');
    situation.task('low-1', { on: 'n1', memory: 4 }).task('low-2', { on: 'n1', memory: 3, priority: -5 });
    return situation.task('mid-1', { on: 'n2', memory: 7, priority: 10 });
  };

  it('decide which task is placed when only one fits', () => {
    const situation = new Scenario().node('n1').task('a-1', { memory: 5 }).task('b-1', { memory: 5, priority: 1 });
    expect(situation.run()[0]).toBe('b01 → n1');
  });

  it('preempt the lowest-priority tasks, and only as many as needed', () => {
    const situation = full().task('top-1', { memory: 4, priority: 20 });
    expect(situation.run()).toEqual([
      'top01: waiting for resources on node node-1, where 1 task has to stop first',
      'low02: preempted by a task of service "top", which has priority 20',
    ]);
    expect(situation.store.get('task', anId('low-2'))?.desiredState).toBe('shutdown');
    // The victim has not stopped yet: nothing more is done.
    expect(situation.run()).toEqual([]);
    const victim = situation.store.get('task', anId('low-2'));
    if (victim === undefined) throw new Error('the victim is there');
    const status = { ...victim.status, state: 'shutdown' } as const;
    situation.task('low-9', { memory: 3 });
    situation.apply([{ action: 'update', kind: 'task', object: { ...victim, status } }]);
    // The freed resources do not go to another pending task.
    expect(situation.run()[0]).toBe('top01 → n1');
  });

  it('preempt nothing for a task that is blocked from starting', () => {
    const held = { desiredState: 'ready', holdReason: 'crash-loop: exited 4 times in a row' } as const;
    const situation = full().task('top-1', { memory: 4, priority: 20, task: held });
    expect(situation.run()).toEqual(['top01: no suitable node (insufficient memory on 2 nodes)']);
    const { holdReason: _, ...task } = mustExist(situation.store.get('task', anId('top-1')), 'the task');
    situation.apply([{ action: 'update', kind: 'task', object: { ...task, desiredState: 'running' } }]);
    expect(situation.run()).toContain('low02: preempted by a task of service "top", which has priority 20');
  });

  it('preempt only tasks of strictly lower priority', () => {
    expect(full().task('top-1', { memory: 8, priority: 10 }).run()).toEqual([
      'top01: waiting for resources on node node-1, where 2 tasks have to stop first',
      'low01: preempted by a task of service "top", which has priority 10',
      'low02: preempted by a task of service "top", which has priority 10',
    ]);
    expect(full().task('mid-2', { memory: 8, priority: 0 }).run()).toEqual([
      'mid02: no suitable node (insufficient memory on 2 nodes)',
    ]);
  });

  it.each([
    ['no node meets its constraint', { constraints: ['node.labels.gpu exists'] }, (): string => ''],
    ['each of its nodes is too small', { memory: 9 }, (n: number): string => anId(`n${n}x`)],
  ])('let a service preempt although a higher-priority service is unschedulable: %s', (_, wanted, nodeOf) => {
    const situation = new Scenario().service('low').service('mid').service('top');
    for (let n = 0; n <= PREEMPTIONS_MAX; n += 1) {
      situation.node(`n${n}x`).task(`low-${n}x`, { on: `n${n}x`, memory: 7 });
      situation.task(`top-${n}x`, { ...wanted, priority: 100, task: { nodeId: nodeOf(n) } });
    }
    situation.task('mid-1', { memory: 4, priority: 50 });
    expect(situation.run()).toContain('mid01: waiting for resources on node node-1, where 1 task has to stop first');
  });

  it("of running tasks follow the service's current spec", () => {
    const situation = new Scenario().node('n1').task('old-1', { on: 'n1', memory: 6, priority: 9 });
    const spec = { annotations: { name: 'old' }, task: { placement: { ...emptyPlacement(), priority: 1 } } };
    const object = aService({ id: anId('old'), specVersion: 2, spec });
    situation.create({ action: 'create', kind: 'service', object }).service('top');
    expect(situation.task('low-1', { memory: 4, priority: 1 }).run()).toEqual([
      'low01: no suitable node (insufficient memory on 1 node)',
    ]);
    expect(situation.task('top-1', { memory: 4, priority: 5 }).run()).toContain(
      'old01: preempted by a task of service "top", which has priority 5',
    );
  });

  it("respect the disruption limit of the victim's service", () => {
    const situation = new Scenario().node('n1').service('low', 1).service('top');
    situation.task('low-1', { on: 'n1', memory: 4 }).task('low-2', { on: 'n1', memory: 4 });
    situation.task('top-1', { memory: 6, priority: 1 });
    expect(situation.run()).toEqual(['top01: no suitable node (insufficient memory on 1 node)']);
    const easier = new Scenario().node('n1').service('low', 1).service('top');
    const replicas = { mode: { kind: 'replicated', replicas: 2 } } as const;
    easier.create({
      action: 'create',
      kind: 'service',
      object: aService({
        id: anId('two'),
        spec: { ...replicas, annotations: { name: 'two' }, disruption: { maxUnavailable: 1 } },
      }),
    });
    easier.task('two-1', { on: 'n1', memory: 4 }).task('two-2', { on: 'n1', memory: 4 });
    easier.task('top-1', { memory: 3, priority: 1 }).task('top-2', { memory: 3, priority: 1 });
    expect(easier.run().filter((line) => line.includes('preempted'))).toHaveLength(1);
  });
});

describe('properties', () => {
  const shapes = fc.record({
    nodes: fc.array(fc.record({ memory: fc.integer({ min: 2, max: 8 }), zone: fc.constantFrom('a', 'b', 'c') }), {
      minLength: 1,
      maxLength: 5,
    }),
    running: fc.array(
      fc.record({ node: fc.nat(4), memory: fc.integer({ min: 1, max: 3 }), priority: fc.integer({ min: -1, max: 2 }) }),
      { maxLength: 10 },
    ),
    waiting: fc.array(
      fc.record({
        memory: fc.integer({ min: 1, max: 5 }),
        priority: fc.integer({ min: -1, max: 2 }),
        strategy: fc.constantFrom('spread' as const, 'binpack' as const),
        like: fc.boolean(),
        spread: fc.boolean(),
      }),
      { maxLength: 5 },
    ),
  });
  type Shape = typeof shapes extends fc.Arbitrary<infer T> ? T : never;

  function situationOf({ nodes, running, waiting }: Shape): Scenario {
    const situation = new Scenario();
    nodes.forEach(({ memory, zone: value }, n) => {
      situation.node(`n${n}x`, { ...zone(value), description: { resources: { memoryBytes: memory * GIB } } });
    });
    const used = nodes.map(() => 0);
    running.forEach(({ node, memory, priority }, n) => {
      const at = node % nodes.length;
      if ((used[at] ?? 0) + memory > (nodes[at]?.memory ?? 0)) return;
      used[at] = (used[at] ?? 0) + memory;
      situation.task(`r${n}x-1`, { on: `n${at}x`, memory, priority });
    });
    waiting.forEach(({ memory, priority, strategy, like, spread }, n) => {
      const affinities = like ? near(5, { node: 'node.labels.zone == b' }) : [];
      const preferences = spread ? [{ spreadDescriptor: 'node.labels.zone' }] : [];
      for (const slot of [1, 2])
        situation.task(`w${n}x-${slot}`, { memory, priority, strategy, affinities, preferences });
    });
    return situation;
  }

  it('an incrementally updated index gives the same placements as a new one', () => {
    fc.assert(
      fc.property(shapes, (shape) => {
        const situation = situationOf(shape);
        for (let round = 0; round < 3; round += 1) {
          const fresh = computePlacements(situation.store, NOW).changes;
          const kept = computePlacements(situation.store, NOW, DEFAULT_PLACEMENT_OPTIONS, situation.index).changes;
          expect(kept).toEqual(fresh);
          situation.run();
        }
      }),
      { numRuns: 150 },
    );
  });

  it('victims have a lower priority than the pending task, and free enough room for it', () => {
    fc.assert(
      fc.property(shapes, (shape) => {
        const situation = situationOf(shape);
        const before = new Map(situation.store.list('task').map((task) => [task.id, task]));
        const { changes } = computePlacements(situation.store, NOW);
        for (const { actions } of changes) {
          const [first, ...victims] = actions.flatMap((action) => {
            return action.action === 'update' && action.kind === 'task' ? [action.object] : [];
          });
          if (first === undefined || victims.length === 0) continue;
          const node = situation.store.get('node', victims[0]?.nodeId ?? '');
          const memoryOf = (task: Task): number => task.spec.resources?.reservations?.memoryBytes ?? 0;
          for (const victim of victims) {
            expect(victim.nodeId).toBe(node?.id);
            expect(before.get(victim.id)?.spec.placement?.priority).toBeLessThan(first.spec.placement?.priority ?? 0);
          }
          // The task must fit beside the tasks that stay and those placed on the node in this run.
          const gone = new Set(
            changes.flatMap((change) =>
              change.actions.flatMap((action) => {
                return action.action === 'update' && action.kind === 'task' && action.object.stopReason !== undefined
                  ? [action.object.id]
                  : [];
              }),
            ),
          );
          const staying = situation.store.tasksOnNode(node?.id ?? '').filter((task) => !gone.has(task.id));
          const placed = changes.flatMap(({ actions: [action] }) => {
            const task = action?.action === 'update' && action.kind === 'task' ? action.object : undefined;
            return task?.status.state === 'assigned' && task.nodeId === node?.id ? [task] : [];
          });
          const room =
            (node?.description?.resources.memoryBytes ?? 0) -
            [...staying, ...placed].reduce((sum, task) => sum + memoryOf(task), 0);
          expect(room).toBeGreaterThanOrEqual(memoryOf(first));
        }
      }),
      { numRuns: 300 },
    );
  });

  it('each new task goes to the zone with the fewest tasks of its service', () => {
    fc.assert(
      fc.property(
        fc.integer({ min: 1, max: 4 }),
        fc.array(fc.constantFrom('a', 'b', 'c'), { minLength: 1, maxLength: 6 }),
        fc.integer({ min: 1, max: 12 }),
        (nodesPerZone, running, count) => {
          const situation = new Scenario();
          for (const value of ['a', 'b', 'c']) {
            for (let n = 0; n < nodesPerZone; n += 1) situation.node(`${value}${n}x`, zone(value));
          }
          running.forEach((value, n) => situation.task(`t-${n + 20}x`, { on: `${value}0x` }));
          const preferences = [{ spreadDescriptor: 'node.labels.zone' }];
          for (let n = 0; n < count; n += 1) situation.task(`t-${n + 50}x`, { preferences });
          situation.run();
          const copies = ['a', 'b', 'c'].map((value) => {
            return situation.store.list('task').filter((task) => task.nodeId.startsWith(value)).length;
          });
          const start = ['a', 'b', 'c'].map((value) => running.filter((one) => one === value).length);
          // The expected counts: each new task goes to the zone that has the fewest.
          const level = [...start];
          for (let n = 0; n < count; n += 1) level[level.indexOf(Math.min(...level))] = Math.min(...level) + 1;
          expect(copies).toEqual(level);
        },
      ),
      { numRuns: 150 },
    );
  });
});

describe('explainTask', () => {
  it('puts first the node that the scheduler would take', () => {
    const situation = new Scenario()
      .node('n1')
      .node('n2')
      .node('n3', { status: { state: 'down' } });
    situation
      .task('a-1', { on: 'n1' })
      .task('web-1', {})
      .task('stop-1', { on: 'n1', task: { desiredState: 'shutdown', stopReason: 'preempted' } });
    const task = situation.store.get('task', anId('web-1'));
    const stopping = situation.store.get('task', anId('stop-1'));
    if (task === undefined || stopping === undefined) throw new Error('the tasks are there');
    const { summary, nodes, nodeCount } = explainTask(situation.store, task, NOW);
    expect({ summary, nodeCount }).toEqual({ summary: 'it is about to be scheduled on node-1', nodeCount: 3 });
    expect(nodes.map(({ nodeId, fits }) => [short(nodeId), fits])).toEqual([
      ['n2', true],
      ['n1', true],
      ['n3', false],
    ]);
    expect(nodes[2]).toMatchObject({ code: 'not-ready', reason: 'not ready and active: down (1)' });
    expect(explainTask(situation.store, stopping, NOW).summary).toBe('the task is being stopped: preempted');
  });
});
