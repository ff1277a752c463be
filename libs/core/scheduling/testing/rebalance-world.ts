import type { Affinity, Cluster, Node, Service, Task } from '@skep/contracts';
import { aCluster, aNode, anId, aService, aTask, type DeepPartial } from '@skep/objects/testing';
import { Store, type StoreAction } from '@skep/store';
import fc from 'fast-check';
import { expect } from 'vitest';
import { computeRebalance, type Rebalancing } from '../src/compute-rebalance.ts';
import { PlacementIndex } from '../src/placement-index.ts';
import { short } from './scenario.ts';

/** The default time of a run. */
export const NOW = 100_000_000;
const GIB = 1024 ** 3;

export interface Given {
  readonly cluster?: DeepPartial<Cluster>;
  readonly nodes: Readonly<Record<string, DeepPartial<Node>>>;
  /** By service name. `on` lists the node name of each task. */
  readonly services: Readonly<Record<string, { readonly on: readonly string[] } & DeepPartial<Service>>>;
  /** Overrides for single tasks. "web1" is the first task of the service web. */
  readonly tasks?: Readonly<Record<string, DeepPartial<Task>>>;
}

/** A store filled from a `Given`, with helpers that run the rebalancer on it. */
export class World {
  readonly store = new Store();
  private version = 0;

  constructor({ cluster, nodes, services, tasks = {} }: Given) {
    this.apply({ action: 'create', kind: 'cluster', object: aCluster(cluster) });
    for (const [name, node] of Object.entries(nodes)) {
      this.apply({ action: 'create', kind: 'node', object: aNode({ id: anId(name), ...node }) });
    }
    for (const [name, { on, ...service }] of Object.entries(services)) {
      const mode = { kind: 'replicated', replicas: on.length } as const;
      const spec = { mode, ...service.spec, annotations: { name } };
      const object = aService({ id: anId(name), ...service, spec });
      this.apply({ action: 'create', kind: 'service', object });
      on.forEach((node, at) => {
        const task = aTask({
          id: anId(`${name}${at + 1}`),
          serviceId: object.id,
          serviceName: name,
          slot: at + 1,
          nodeId: anId(node),
          spec: spec.task ?? {},
          status: { state: 'running' },
          ...tasks[`${name}${at + 1}`],
        });
        this.apply({ action: 'create', kind: 'task', object: task });
      });
    }
  }

  apply(...actions: readonly StoreAction[]): void {
    this.version += 1;
    const outcome = this.store.apply(this.version, { preconditions: [], actions, atMs: NOW });
    expect(outcome.kind).toBe('applied');
  }

  /** Runs the rebalancer once, and checks that it leaves the index unchanged. */
  run(now = NOW): Rebalancing {
    const index = PlacementIndex.fromView(this.store);
    const before = usages(index);
    const plan = computeRebalance(this.store, now, index);
    expect(usages(index)).toEqual(before);
    return plan;
  }

  /** "web1: n1 → n2 (why)" for each move that a run marks. */
  moves(now = NOW): string[] {
    return this.marked(now).map(({ id, nodeId, relocation }) => {
      const to = relocation?.nodeId ?? '';
      return (
        `${short(id)}: ${short(nodeId)} → ${short(to)} ` +
        `(${relocation?.reason.replace('a better node: ', '') ?? ''})`
      );
    });
  }

  marked(now = NOW): Task[] {
    return this.run(now).changes.flatMap(({ actions }) =>
      actions.flatMap((action) => (action.action === 'update' && action.kind === 'task' ? action.object : [])),
    );
  }
}

function usages(index: PlacementIndex): unknown {
  return index.candidates().map(({ node, usage }) => [node.id, structuredClone(usage)]);
}

/** The description of a node with 8 cores and 8 GiB. */
export function big(): DeepPartial<Node['description']> & object {
  return { hostname: 'x', resources: { nanoCpus: 8e9, memoryBytes: 8 * GIB, pids: 0 } };
}

/** A service whose tasks reserve that much memory. */
export function reserving(gibibytes: number): DeepPartial<Service> {
  const none = { nanoCpus: 0, memoryBytes: 0, pids: 0 };
  return { spec: { task: { resources: { reservations: { ...none, memoryBytes: gibibytes * GIB } } } } };
}

/** Generates services whose tasks are placed arbitrarily on nodes in zones. */
export const aScenario = fc.record({
  strategy: fc.constantFrom('spread' as const, 'binpack' as const),
  zones: fc.array(fc.constantFrom('x', 'y', 'z'), { minLength: 2, maxLength: 6 }),
  services: fc.array(
    fc.record({
      on: fc.array(fc.nat(5), { minLength: 1, maxLength: 8 }),
      spread: fc.boolean(),
      max: fc.constantFrom(0, 0, 3),
      gibibytes: fc.integer({ min: 0, max: 2 }),
    }),
    { minLength: 1, maxLength: 4 },
  ),
});

/** Builds a generated scenario. Its nodes are n0, n1 and so on, and its services s0, s1 and so on. */
export function worldOf(
  { strategy, zones, services }: typeof aScenario extends fc.Arbitrary<infer T> ? T : never,
  more: { readonly maxMoves: number; readonly affinities?: readonly Affinity[]; readonly paused?: string },
): World {
  const name = (at: number): string => `n${at % zones.length}`;
  return new World({
    cluster: {
      spec: { placementStrategy: strategy, rebalance: { mode: 'continuous', maxMoves: more.maxMoves } },
    },
    nodes: Object.fromEntries(
      zones.map((zone, at) => {
        const availability = name(at) === more.paused ? 'pause' : 'active';
        return [name(at), { spec: { labels: { zone }, availability }, description: big() }];
      }),
    ),
    services: Object.fromEntries(
      services.map(({ on, spread, max, gibibytes }, at) => {
        const preferences = spread ? [{ spreadDescriptor: 'node.labels.zone' }] : [];
        const { task } = reserving(gibibytes).spec ?? {};
        const affinities = more.affinities ?? [];
        const placed = { ...task, placement: { preferences, maxReplicasPerNode: max, affinities } };
        return [`s${at}`, { on: on.map(name), spec: { task: placed } }];
      }),
    ),
  });
}
