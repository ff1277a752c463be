import type { Cluster, Node, Service, Task, Volume } from '@skep/contracts';
import { aCluster, aNode, anId, aService, aTask, aVolume, type DeepPartial } from '@skep/objects/testing';
import { Store, type StoreAction } from '@skep/store';
import { computeService } from '../src/compute-service.ts';
import type { ServicePlan } from '../src/plan.ts';

/** The time of every test case. */
export const NOW = 1_000_000;

const SERVICE_ID = anId('web');

/** The objects of a test case. Omitted fields take the builders' defaults. IDs are short names. */
export interface Given {
  readonly service?: DeepPartial<Service>;
  readonly cluster?: DeepPartial<Cluster>;
  /** By name. */
  readonly nodes?: Readonly<Record<string, DeepPartial<Node>>>;
  /** If set, the nodes are updated after the tasks are created, with this timestamp. */
  readonly nodesChangedAtMs?: number;
  /** By name. */
  readonly volumes?: Readonly<Record<string, DeepPartial<Volume>>>;
  /** By name. A task with a node is running there unless it says otherwise. */
  readonly tasks?: Readonly<Record<string, GivenTask>>;
}

export type GivenTask = Omit<DeepPartial<Task>, 'id' | 'nodeId'> & {
  /** A node's name. */
  readonly on?: string;
  readonly createdAtMs?: number;
};

export function storeOf(given: Given): Store {
  const store = new Store();
  let index = 0;
  const create = (action: StoreAction, atMs: number): void => {
    index += 1;
    store.apply(index, { preconditions: [], actions: [action], atMs });
  };
  create({ action: 'create', kind: 'cluster', object: aCluster(given.cluster) }, 1);
  const service = aService({ id: SERVICE_ID, ...given.service });
  create({ action: 'create', kind: 'service', object: service }, 1);
  for (const [name, node] of Object.entries(given.nodes ?? {})) {
    create({ action: 'create', kind: 'node', object: aNode({ id: anId(name), ...node }) }, 1);
  }
  for (const [name, { spec, ...volume }] of Object.entries(given.volumes ?? {})) {
    const object = aVolume({ id: anId(name), ...volume, spec: { ...spec, annotations: { name } } });
    create({ action: 'create', kind: 'volume', object }, 1);
  }
  for (const [name, { on, createdAtMs, ...task }] of Object.entries(given.tasks ?? {})) {
    const object = aTask({
      id: anId(name),
      serviceId: SERVICE_ID,
      nodeId: on === undefined ? '' : anId(on),
      ...task,
      status: { state: on === undefined ? 'new' : 'running', timestampMs: NOW - 100_000, ...task.status },
    });
    create({ action: 'create', kind: 'task', object }, createdAtMs ?? NOW - 200_000);
  }
  const { nodesChangedAtMs } = given;
  if (nodesChangedAtMs !== undefined) {
    for (const object of store.list('node')) create({ action: 'update', kind: 'node', object }, nodesChangedAtMs);
  }
  return store;
}

export function planFor(given: Given): ServicePlan {
  let count = 0;
  const newId = (): string => {
    count += 1;
    return anId(`made${count}`);
  };
  return computeService(storeOf(given), SERVICE_ID, NOW, newId);
}

/** What a plan does, a line for each action: "t1: shutdown", "slot 2: create ready in 5000", "service: updating". */
export function summarise(plan: ServicePlan): string[] {
  return plan.changes.flatMap(({ actions }) => actions.map(describeAction));
}

function describeAction(action: StoreAction): string {
  if (action.action === 'remove') return `${shortName(action.id)}: delete`;
  if (action.kind === 'service') {
    const { updateStatus, spec, jobStatus } = action.object;
    if (jobStatus !== undefined) {
      return `runs: ${jobStatus.runs.map((run) => `${run.iteration} ${run.state}`).join(', ')}`;
    }
    return `service: ${updateStatus?.state} ${spec.task.container.image}`;
  }
  if (action.kind !== 'task') return `${action.kind}: ${action.action}`;
  const task = action.object;
  if (action.action === 'update') {
    if (task.stranded === true) return `${shortName(task.id)}: stranded`;
    return `${shortName(task.id)}: ${task.status.state === 'orphaned' ? 'orphaned' : task.desiredState}`;
  }
  const label = task.slot === 0 ? shortName(task.nodeId) : `slot ${task.slot}`;
  const delay = task.startNotBeforeMs === undefined ? '' : ` in ${task.startNotBeforeMs - NOW}`;
  return `${label}: create ${task.desiredState}${delay}`;
}

function shortName(id: string): string {
  return id.replace(/0+$/, '');
}
