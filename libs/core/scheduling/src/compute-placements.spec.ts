import type { Node, PortConfig, Task } from '@skep/contracts';
import { aNode, anId, aTask, type DeepPartial } from '@skep/objects/testing';
import { Store, type StoreAction } from '@skep/store';
import fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { computePlacements, type Placements } from './compute-placements.ts';
import { filterContextOf, filtersFor, passesAll } from './filters.ts';
import { PlacementIndex } from './placement-index.ts';

const NOW = 1_000_000;
const GIB = 1024 ** 3;

type Nodes = Readonly<Record<string, DeepPartial<Node>>>;
/** `on` names a node: the task runs there already. Without it the task waits for a node. */
type Tasks = Readonly<
  Record<string, Omit<DeepPartial<Task>, 'id'> & { readonly on?: string; readonly createdAtMs?: number }>
>;

function storeOf(nodes: Nodes, tasks: Tasks): Store {
  const store = new Store();
  let index = 0;
  const create = (action: StoreAction, atMs: number): void => {
    index += 1;
    store.apply(index, { preconditions: [], actions: [action], atMs });
  };
  for (const [name, node] of Object.entries(nodes)) {
    create({ action: 'create', kind: 'node', object: aNode({ id: anId(name), ...node }) }, 1);
  }
  for (const [name, { on, createdAtMs, ...task }] of Object.entries(tasks)) {
    const state = on === undefined ? 'pending' : 'running';
    const nodeId = on === undefined ? (task.nodeId ?? '') : anId(on);
    const object = aTask({ id: anId(name), ...task, nodeId, status: { state, ...task.status } });
    create({ action: 'create', kind: 'task', object }, createdAtMs ?? 1);
  }
  return store;
}

/** "task → node" for each placement, in order, and "task: explanation" for the others. */
function summarise({ changes }: Placements): string[] {
  return changes.flatMap(({ actions }) =>
    actions.flatMap((action) => {
      if (action.action !== 'update' || action.kind !== 'task') return [];
      const { id, nodeId, status } = action.object;
      return status.state === 'assigned'
        ? `${shortName(id)} → ${shortName(nodeId)}`
        : `${shortName(id)}: ${status.error}`;
    }),
  );
}

/** The IDs of the nodes that pass every filter in the store's current state. */
function suitableNodes(store: Store, task: Task): string[] {
  const index = PlacementIndex.fromView(store);
  const { ofNode, ofRoom } = filtersFor(task, filterContextOf(index, task, store));
  return index
    .candidates()
    .filter((candidate) => passesAll([...ofNode, ...ofRoom], candidate))
    .map(({ node }) => node.id);
}

function shortName(id: string): string {
  return id.replace(/0+$/, '');
}

function reserve(memoryBytes: number, nanoCpus = 0): DeepPartial<Task> {
  return { spec: { resources: { reservations: { memoryBytes, nanoCpus, pids: 0 } } } };
}

function place(placement: NonNullable<DeepPartial<Task>['spec']>['placement']): DeepPartial<Task> {
  return {
    spec: {
      placement: {
        constraints: [],
        preferences: [],
        maxReplicasPerNode: 0,
        platforms: [],
        affinities: [],
        ...placement,
      },
    },
  };
}

const hostPort: readonly PortConfig[] = [{ name: '', targetPort: 80, publishedPort: 8080, publishMode: 'host' }];
const zone = (value: string): DeepPartial<Node> => ({ spec: { labels: { zone: value } } });

interface Case {
  readonly name: string;
  readonly nodes: Nodes;
  readonly tasks: Tasks;
  readonly want: readonly string[];
}

function check(cases: readonly Case[]): void {
  it.each(cases)('$name', ({ nodes, tasks, want }) => {
    expect(summarise(computePlacements(storeOf(nodes, tasks), NOW))).toEqual(want);
  });
}

describe('a pending task', () => {
  it('gets no node if it has a local volume and its service has been removed', () => {
    const container = { mounts: [{ type: 'volume', source: 'rows', target: '/rows' }] };
    const store = storeOf({ a: {} }, { db: { spec: { container } } });
    expect(summarise(computePlacements(store, NOW))).toEqual([]);
  });

  check([
    {
      name: 'goes to a node that is ready and active, and to no other',
      nodes: {
        n1: { status: { state: 'down' } },
        n2: { status: { state: 'unknown' } },
        n3: { status: { state: 'disconnected' } },
        n4: { spec: { availability: 'pause' } },
        n5: { spec: { availability: 'drain' } },
        n6: {},
        n7: { description: { engine: { problem: 'it does not answer' } } },
      },
      tasks: { t: place({ maxReplicasPerNode: 1 }), u: place({ maxReplicasPerNode: 1 }) },
      want: [
        't → n6',
        'u: no suitable node (6 nodes not available for new tasks, engine down on 1; ' +
          'max replicas per node limit exceeded on 1 node)',
      ],
    },
    {
      name: 'is ignored once it is to be shut down',
      nodes: { n1: {} },
      tasks: { t: { desiredState: 'shutdown' } },
      want: [],
    },
    {
      name: 'is left alone until its addresses are allocated',
      nodes: { n1: {} },
      tasks: { t: { status: { state: 'new' } } },
      want: [],
    },
    {
      name: 'is placed when its desired state is ready',
      nodes: { n1: {} },
      tasks: { t: { desiredState: 'ready' } },
      want: ['t → n1'],
    },
    {
      name: 'gets an explanation when the cluster has no nodes',
      nodes: {},
      tasks: { t: {} },
      want: ['t: no suitable node (the cluster has no nodes)'],
    },
    {
      name: 'gets an explanation with the most common reason first',
      nodes: {
        n1: { status: { state: 'down' } },
        n2: { spec: { availability: 'drain' } },
        n3: { description: { resources: { memoryBytes: GIB } } },
      },
      tasks: { t: reserve(2 * GIB) },
      want: ['t: no suitable node (2 nodes not available for new tasks; insufficient memory on 1 node)'],
    },
    {
      name: 'is not updated when its explanation is unchanged',
      nodes: {},
      tasks: { t: { status: { error: 'no suitable node (the cluster has no nodes)' } } },
      want: [],
    },
  ]);
});

describe('filters', () => {
  const refused = (reason: string): readonly string[] => [`t: no suitable node (${reason})`];
  check([
    {
      name: 'count what running and stopping tasks have reserved, and not what ended ones had',
      nodes: { n1: {} },
      tasks: {
        a: { on: 'n1', ...reserve(3 * GIB) },
        b: { on: 'n1', desiredState: 'shutdown', ...reserve(3 * GIB) },
        c: { on: 'n1', ...reserve(3 * GIB), status: { state: 'failed' } },
        t: { serviceId: anId('other'), ...reserve(2 * GIB) },
        u: { serviceId: anId('third'), ...reserve(1) },
      },
      want: ['t → n1', 'u: no suitable node (insufficient memory on 1 node)'],
    },
    {
      name: 'count CPU in the same way',
      nodes: { n1: {} },
      tasks: { a: { on: 'n1', ...reserve(0, 3e9) }, t: { ...reserve(0, 2e9) } },
      want: refused('insufficient CPU on 1 node'),
    },
    {
      name: 'require a node to meet every constraint',
      nodes: { n1: zone('a'), n2: { ...zone('b'), role: 'manager' }, n3: zone('b') },
      tasks: { t: place({ constraints: ['node.labels.zone == b', 'node.role != manager'] }) },
      want: ['t → n3'],
    },
    {
      name: 'let no node meet a constraint that can not be read',
      nodes: { n1: {} },
      tasks: { t: place({ constraints: ['node.colour == red'] }) },
      want: refused('constraints not met on 1 node'),
    },
    {
      name: 'ask for one of the platforms, whatever their architecture is called',
      nodes: { n1: { description: { platform: { architecture: 'aarch64' } } }, n2: {} },
      tasks: { t: place({ platforms: [{ os: 'linux', architecture: 'arm64' }] }) },
      want: ['t → n1'],
    },
    {
      name: 'let a host-mode port be bound once on a node',
      nodes: { n1: {}, n2: {} },
      tasks: { a: { on: 'n1', ports: hostPort }, t: { ports: hostPort }, u: { ports: hostPort } },
      want: ['t → n2', 'u: no suitable node (host-mode port already in use on 2 nodes)'],
    },
    {
      name: 'let no more tasks of the service on a node than its limit',
      nodes: { n1: {} },
      tasks: { a: { on: 'n1' }, t: place({ maxReplicasPerNode: 2 }), u: place({ maxReplicasPerNode: 2 }) },
      want: ['t → n1', 'u: no suitable node (max replicas per node limit exceeded on 1 node)'],
    },
    {
      name: 'also apply to a task with a preassigned node',
      nodes: { n1: { spec: { availability: 'pause' } }, n2: {} },
      tasks: { t: { nodeId: anId('n1') }, u: { nodeId: anId('n2') }, v: { nodeId: anId('n9') } },
      want: [
        't: no suitable node (1 node not available for new tasks)',
        'u → n2',
        `v: no suitable node (its node ${anId('n9')} is not in the cluster)`,
      ],
    },
  ]);
});

describe('ranking', () => {
  const failures = (count: number, atMs: number): Tasks =>
    Object.fromEntries(
      Array.from({ length: count }, (_, n) => {
        return [`f${n}x`, { on: 'n1', status: { state: 'failed', timestampMs: atMs } } as const];
      }),
    );
  check([
    {
      name: 'spreads the tasks of a service evenly',
      nodes: { n1: {}, n2: {}, n3: {} },
      tasks: { a: { on: 'n2' }, t: {}, u: {}, v: {}, w: {}, x: {} },
      want: ['t → n1', 'u → n3', 'v → n1', 'w → n2', 'x → n3'],
    },
    {
      name: 'breaks ties by the total number of tasks',
      nodes: { n1: {}, n2: {} },
      tasks: { a: { on: 'n1', serviceId: anId('other') }, t: {} },
      want: ['t → n2'],
    },
    {
      name: 'does not count tasks that are to stop',
      nodes: { n1: {}, n2: {} },
      tasks: { a: { on: 'n1', desiredState: 'shutdown' }, b: { on: 'n2' }, t: {} },
      want: ['t → n1'],
    },
    {
      name: 'avoids a node on which the service recently failed five times',
      nodes: { n1: {}, n2: {} },
      tasks: { ...failures(5, NOW - 1_000), b: { on: 'n2' }, t: {} },
      want: ['t → n2'],
    },
    {
      name: 'ignores failures older than five minutes',
      nodes: { n1: {}, n2: {} },
      tasks: { ...failures(5, NOW - 301_000), b: { on: 'n2' }, t: {} },
      want: ['t → n1'],
    },
    {
      name: 'spreads over the values of a label before it looks at nodes',
      nodes: { n1: zone('a'), n2: zone('b'), n3: zone('b'), n4: zone('b') },
      tasks: Object.fromEntries(
        ['t', 'u', 'v', 'w'].map((name) => [name, place({ preferences: [{ spreadDescriptor: 'node.labels.zone' }] })]),
      ),
      want: ['t → n1', 'u → n2', 'v → n1', 'w → n3'],
    },
    {
      name: 'uses other label values when the nodes of one are full',
      nodes: { n1: zone('a'), n2: zone('b') },
      tasks: Object.fromEntries(
        ['t', 'u', 'v'].map((name, slot) => [
          name,
          {
            slot,
            ...place({ preferences: [{ spreadDescriptor: 'node.labels.zone' }] }),
            spec: {
              ...place({ preferences: [{ spreadDescriptor: 'node.labels.zone' }] }).spec,
              resources: { reservations: { memoryBytes: 3 * GIB, nanoCpus: 0, pids: 0 } },
            },
          },
        ]),
      ),
      want: ['t → n1', 'u → n2', 'v → n1'],
    },
  ]);
});

describe('the computed changes', () => {
  it("have preconditions on the task and the node, and clear the task's error", () => {
    const store = storeOf({ n1: {} }, { t: { status: { error: 'no suitable node (the cluster has no nodes)' } } });
    const { changes } = computePlacements(store, NOW);
    expect(changes).toMatchObject([
      {
        preconditions: [
          { kind: 'task', id: anId('t'), versionIndex: 2 },
          { kind: 'node', id: anId('n1'), versionIndex: 1 },
        ],
        actions: [{ object: { nodeId: anId('n1'), status: { state: 'assigned', timestampMs: NOW, error: '' } } }],
      },
    ]);
  });

  it('are limited per run, and unschedulable tasks do not starve the others', () => {
    const stuck = Object.fromEntries(
      Array.from({ length: 5 }, (_, n) => [`a${n}x`, { serviceId: anId('big'), ...reserve(99 * GIB) }]),
    );
    const store = storeOf({ n1: {} }, { ...stuck, t: {}, u: {} });
    const limited = { changesMax: 3 };
    let index = 100;
    for (const expected of [3, 3, 1, 0]) {
      const { changes } = computePlacements(store, NOW, limited);
      expect(changes).toHaveLength(expected);
      for (const change of changes) {
        index += 1;
        expect(store.apply(index, { ...change, atMs: NOW }).kind).toBe('applied');
      }
    }
  });

  it('never violate a filter, and never leave a task pending that fits on a node', () => {
    const aNodeShape = fc.record({
      memory: fc.integer({ min: 1, max: 6 }),
      state: fc.constantFrom('ready' as const, 'ready' as const, 'ready' as const, 'down' as const),
      availability: fc.constantFrom('active' as const, 'active' as const, 'drain' as const),
      zone: fc.constantFrom('a', 'b', 'c'),
    });
    const aTaskShape = fc.record({
      service: fc.nat(3),
      memory: fc.integer({ min: 0, max: 3 }),
      zone: fc.option(fc.constantFrom('a', 'b')),
      limit: fc.nat(2),
      port: fc.boolean(),
      spread: fc.boolean(),
    });
    fc.assert(
      fc.property(fc.array(aNodeShape, { maxLength: 6 }), fc.array(aTaskShape, { maxLength: 5 }), (shapes, kinds) => {
        const nodes = Object.fromEntries(
          shapes.map(({ memory, state, availability, zone: label }, n) => [
            `n${n}x`,
            {
              spec: { availability, labels: { zone: label } },
              status: { state },
              description: { resources: { memoryBytes: memory * GIB } },
            } as const,
          ]),
        );
        // Tasks of one service are identical.
        const tasks = Object.fromEntries(
          kinds.flatMap((kind, service) =>
            [0, 1, 2].slice(0, kind.service).map((n) => [
              `t${service}x${n}x`,
              {
                serviceId: anId(`s${service}x`),
                ports: kind.port ? hostPort : [],
                spec: {
                  ...place({
                    constraints: kind.zone === null ? [] : [`node.labels.zone == ${kind.zone}`],
                    maxReplicasPerNode: kind.limit,
                    preferences: kind.spread ? [{ spreadDescriptor: 'node.labels.zone' }] : [],
                  }).spec,
                  resources: { reservations: { memoryBytes: kind.memory * GIB, nanoCpus: 0, pids: 0 } },
                },
              },
            ]),
          ),
        );
        const store = storeOf(nodes, tasks);
        const { changes, explanations } = computePlacements(store, NOW);
        expect(computePlacements(store, NOW).changes).toEqual(changes);
        // Apply the changes one by one, and check each against filters that see only the earlier placements.
        let index = 1_000;
        for (const change of changes) {
          const [action] = change.actions;
          if (action?.action !== 'update' || action.kind !== 'task') throw new Error('a plan updates tasks');
          const node = store.get('node', action.object.nodeId);
          if (node !== undefined) expect(suitableNodes(store, action.object)).toContain(node.id);
          index += 1;
          expect(store.apply(index, { ...change, atMs: NOW }).kind).toBe('applied');
        }
        for (const task of store.waitingTasks()) {
          expect(explanations.get(task.id)).toEqual(task.status.explanation);
          expect(explanations.get(task.id)?.summary).toBe(task.status.error);
          expect(suitableNodes(store, task)).toEqual([]);
        }
      }),
      { numRuns: 200 },
    );
  });
});

describe('a stand-in', () => {
  it.each([
    { state: 'down', changeCount: 1 },
    { state: 'ready', changeCount: 0 },
  ] as const)('gets $changeCount nodes while the node of the stranded task is $state', ({ state, changeCount }) => {
    const store = storeOf(
      { n1: { status: { state } }, n2: {} },
      { a: { on: 'n1', stranded: true }, b: { standsInFor: anId('a') } },
    );
    expect(computePlacements(store, NOW).changes).toHaveLength(changeCount);
  });
});
