import type { NetworkState } from '@skep/contracts';
import { aCluster, aNetwork, aNode, anId, aService, aTask } from '@skep/objects/testing';
import { Store, type StoreAction } from '@skep/store';
import fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { computeNetworkModel, computeNetworkState } from '../testing/reference-model.ts';
import { type Exposures, type ExposureStage, NO_EXPOSURES } from './exposure.ts';
import { applyNetworkChange, NetworkDifferences } from './network-change.ts';
import { type NetworkModel } from './network-model.ts';
import { NetworkModelCache } from './network-model-cache.ts';
import { type NetworkSelection, selectForNode, toNetworkState, type UnversionedNetworkState } from './network-state.ts';

const NODES = ['n1', 'n2', 'n3'].map(anId);
const NETWORKS = ['net1', 'net2'].map(anId);
const SERVICES = ['s1', 's2', 's3'].map(anId);
const TASKS = Array.from({ length: 6 }, (_, at) => anId(`t${at}`));

/** A change of one object that is there, or may come to be. */
const aChange = fc.record({
  target: fc.constantFrom('node', 'network', 'service', 'task', 'cluster', 'exposure', 'exposure' as const),
  which: fc.nat({ max: 5 }),
  how: fc.nat({ max: 11 }),
  other: fc.nat({ max: 5 }),
});
type DrawnChange = typeof aChange extends fc.Arbitrary<infer T> ? T : never;

const pick = <T>(items: readonly T[], at: number): T => {
  const found = items[at % items.length];
  if (found === undefined) throw new Error('there is nothing to pick from');
  return found;
};

function objectFor({ target, which, how, other }: DrawnChange): StoreAction | undefined {
  switch (target) {
    case 'node':
      return {
        action: 'update',
        kind: 'node',
        object: aNode({
          id: pick(NODES, which),
          meshIndex: which % 4,
          spec: { labels: how % 3 === 0 ? { weight: '7' } : {} },
          status: {
            state: pick(['ready', 'down', 'unknown'] as const, how),
            ...(how % 3 === 1 && other % 2 === 0 && { mayBeStalled: true }),
            address: how === 5 ? '' : `10.0.0.${which}`,
          },
          description: {
            encryption: {
              keys: [{ slot: 0, publicKey: `${String(other % 2).repeat(43)}=`, listenPort: 7790 }],
              problem: '',
            },
            underlayMtuBytes: how % 2 === 0 ? 1500 : 1400,
          },
          containerAttachments:
            how % 4 === 1
              ? [{ networkId: pick(NETWORKS, other), address: '10.1.0.200', name: 'c', aliases: [], containerId: 'c' }]
              : [],
        }),
      };
    case 'network':
      return { action: 'update', kind: 'network', object: aNetworkOf(which, how, other) };
    case 'service':
      return { action: 'update', kind: 'service', object: aServiceOf(which, how, other) };
    case 'task': {
      const networks = NETWORKS.filter((_, at) => (how >> at) % 2 === 0).map((networkId, at) => {
        return { networkId, address: `10.${at}.0.${which + 10}`, aliases: [] };
      });
      return {
        action: 'update',
        kind: 'task',
        object: aTask({
          id: pick(TASKS, which),
          serviceId: pick(SERVICES, other),
          nodeId: how === 11 ? '' : pick(NODES, how + other),
          networks,
          desiredState: how % 5 === 4 ? 'shutdown' : 'running',
          status: { state: pick(['running', 'running', 'assigned', 'pending', 'failed'] as const, how) },
        }),
      };
    }
    case 'cluster':
      return { action: 'update', kind: 'cluster', object: aCluster({ spec: { vxlanPort: 7000 + (how % 2) } }) };
    case 'exposure':
      return undefined;
  }
}

function aNetworkOf(which: number, how: number, other: number) {
  const addressBlocks = how % 3 === 0 ? [{ nodeId: pick(NODES, other), subnet: '10.9.0.0/28' }] : [];
  return aNetwork({
    id: pick(NETWORKS, which),
    spec: { annotations: { name: `net${which % 2}` } },
    vni: how === 7 ? 0 : 5_000 + (which % 2),
    addressBlocks,
  });
}

function aServiceOf(which: number, how: number, other: number) {
  const ports = how % 2 === 0 ? [{ name: '', targetPort: 80, publishedPort: 8000 + (which % 3) }] : [];
  const virtualIps = NETWORKS.filter((_, at) => (other >> at) % 2 === 0).map((networkId) => {
    return { networkId, address: `10.5.0.${which}` };
  });
  return aService({
    id: pick(SERVICES, which),
    spec: {
      annotations: { name: `service-${which % 3}` },
      endpoint: { mode: how % 5 === 0 ? 'dnsrr' : 'vip', ports, ...(how % 3 === 0 ? { weightLabel: 'weight' } : {}) },
    },
    endpoint: { ports, virtualIps },
  });
}

/** A store with its keeper, which hears of every change. */
class World {
  readonly store = new Store();
  keeper = new NetworkModelCache();
  exposures: Exposures = NO_EXPOSURES;

  constructor() {
    this.apply({ action: 'create', kind: 'cluster', object: aCluster() });
  }

  apply(action: StoreAction): void {
    const outcome = this.store.apply(this.store.versionIndex + 1, { preconditions: [], actions: [action], atMs: 1 });
    if (outcome.kind !== 'applied') return;
    for (const event of outcome.commit.events) this.keeper.follow(event, this.store);
  }

  change(drawn: DrawnChange): void {
    if (drawn.target === 'exposure') this.expose(drawn);
    const action = objectFor(drawn);
    if (action === undefined || action.action === 'remove') return;
    const isThere = this.store.get(action.kind, action.object.id) !== undefined;
    if (isThere && drawn.how === 3 && action.kind !== 'cluster') {
      this.apply({ action: 'remove', kind: action.kind, id: action.object.id });
    } else this.apply({ ...action, action: isThere ? 'update' : 'create' });
  }

  /** With some of everything. */
  fill(): void {
    for (const at of [0, 1, 2, 3, 4, 5]) {
      for (const target of ['node', 'network', 'service', 'task'] as const) {
        this.change({ target, which: at, how: target === 'task' ? 0 : 2, other: target === 'network' ? 0 : at });
      }
    }
  }

  states(model: NetworkModel): ReadonlyMap<string, UnversionedNetworkState> {
    return new Map(NODES.map((nodeId) => [nodeId, computeNetworkState(model, nodeId)]));
  }

  private expose({ which, how }: DrawnChange): void {
    const before = this.exposures;
    const taskId = pick(TASKS, which);
    const byTask = new Map(before.byTask);
    const stages: readonly ExposureStage[] = ['entering', 'held', 'leaving', 'closing', 'settling', 'closed'];
    const task = this.store.get('task', taskId);
    if (how % 3 === 0 || task === undefined) byTask.delete(taskId);
    else {
      const { nodeId, serviceId } = task;
      const times = { since: before.generation + 1, orderedAtMs: 0, reachedAtMs: 0 };
      byTask.set(taskId, { taskId, nodeId, serviceId, stage: pick(stages, how), ...times });
    }
    this.exposures = { generation: before.generation + 1, byTask };
    const step = { taskId, before: before.byTask.get(taskId), after: byTask.get(taskId) };
    this.keeper.followExposures([step], this.store);
  }
}

const differences = new NetworkDifferences();

/** A node that is told its first state in full, and then differences. */
class Holder {
  readonly nodeId: string;
  private readonly keeper: NetworkModelCache;
  private told: NetworkSelection;
  private state: NetworkState;

  constructor(keeper: NetworkModelCache, nodeId: string) {
    this.keeper = keeper;
    this.nodeId = nodeId;
    this.told = selectForNode(keeper.model, nodeId);
    this.state = { ...toNetworkState(this.told), version: 0 };
  }

  follow(): NetworkState {
    const parts = selectForNode(this.keeper.model, this.nodeId);
    const change = { ...differences.between(this.told, parts), appliesTo: 0, version: 0 };
    this.told = parts;
    this.state = applyNetworkChange(this.state, change);
    return this.state;
  }
}

describe('a network model kept up by events', () => {
  it('is right after a survey, whatever changes between its steps', () => {
    const changes = fc.array(
      aChange.filter(({ target }) => target !== 'exposure'),
      { maxLength: 20 },
    );
    // They come first, so that the survey is interrupted before it has counted the tasks that change.
    const others = Array.from({ length: 1_000 }, (_, at) => aTask({ id: anId(`0${at}x`) }));
    fc.assert(
      fc.property(fc.array(changes, { minLength: 5, maxLength: 5 }), (batches) => {
        const world = new World();
        for (const object of others) world.apply({ action: 'create', kind: 'task', object });
        world.fill();
        world.keeper = new NetworkModelCache();
        const survey = world.keeper.initialSync(world.store, NO_EXPOSURES);
        for (let step = 0; survey.next().done !== true; step += 1) {
          for (const drawn of batches[step] ?? []) world.change(drawn);
        }
        world.keeper.update(world.store, NO_EXPOSURES);
        expect(world.states(world.keeper.model)).toEqual(world.states(computeNetworkModel(world.store)));
      }),
    );
  });

  it('names the nodes that an update in steps has found when another overtakes it', () => {
    const [whole, stepped] = [new World(), new World()];
    whole.fill();
    stepped.fill();
    const steps = stepped.keeper.updateInSteps(stepped.store, NO_EXPOSURES);
    while (stepped.keeper.model.networksOfNode.size === 0) expect(steps.next().done).toBe(false);
    expect(stepped.keeper.update(stepped.store, NO_EXPOSURES)).toEqual(whole.keeper.update(whole.store, NO_EXPOSURES));
  });

  it('equals the one made from the whole store, and names every node whose state changes', () => {
    fc.assert(
      fc.property(fc.array(fc.array(aChange, { minLength: 1, maxLength: 3 }), { maxLength: 60 }), (batches) => {
        const world = new World();
        world.fill();
        world.keeper.update(world.store, world.exposures);
        let told = world.states(computeNetworkModel(world.store));
        const holders = NODES.map((nodeId) => new Holder(world.keeper, nodeId));
        for (const batch of batches) {
          for (const drawn of batch) world.change(drawn);
          const { everyone, nodeIds } = world.keeper.update(world.store, world.exposures);
          const wanted = world.states(computeNetworkModel(world.store, undefined, world.exposures));
          expect(world.states(world.keeper.model)).toEqual(wanted);
          for (const nodeId of NODES) {
            if (!everyone && !nodeIds.has(nodeId)) expect(told.get(nodeId)).toEqual(wanted.get(nodeId));
          }
          told = wanted;
          for (const holder of holders) {
            // Some hear of several changes at once.
            if (batch.length === 1) expect(holder.follow()).toEqual({ ...wanted.get(holder.nodeId), version: 0 });
          }
        }
      }),
      { numRuns: 300 },
    );
  });

  it('concerns only the nodes of the network in which a task comes to run', () => {
    const world = new World();
    for (const id of NODES) world.apply({ action: 'create', kind: 'node', object: aNode({ id }) });
    NETWORKS.forEach((id, at) => {
      const object = aNetwork({ id, spec: { annotations: { name: id } }, vni: 5_000 + at });
      world.apply({ action: 'create', kind: 'network', object });
    });
    const tasks = NODES.map((nodeId, at) => {
      const networks = [{ networkId: pick(NETWORKS, at === 2 ? 1 : 0), address: `10.0.0.${at + 5}`, aliases: [] }];
      return aTask({ id: pick(TASKS, at), nodeId, networks, status: { state: 'assigned' } });
    });
    for (const object of tasks) world.apply({ action: 'create', kind: 'task', object });
    world.apply({ action: 'create', kind: 'service', object: aService({ endpoint: { virtualIps: [] } }) });
    world.keeper.update(world.store, world.exposures);
    const [first] = tasks;
    if (first === undefined) throw new Error('there are tasks');
    world.apply({
      action: 'update',
      kind: 'task',
      object: { ...first, status: { ...first.status, state: 'running' } },
    });
    const { everyone, nodeIds } = world.keeper.update(world.store, world.exposures);
    expect(everyone).toBe(false);
    expect([...nodeIds].every((nodeId) => nodeId !== NODES[2])).toBe(true);
  });
});
