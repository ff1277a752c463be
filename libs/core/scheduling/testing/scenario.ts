import type { Node, Placement, Task } from '@skep/contracts';
import { emptyPlacement } from '@skep/objects';
import { aNode, anId, aService, aTask, type DeepPartial } from '@skep/objects/testing';
import { Store, type StoreAction } from '@skep/store';
import { computePlacements, DEFAULT_PLACEMENT_OPTIONS } from '../src/compute-placements.ts';
import { PlacementIndex } from '../src/placement-index.ts';

/** The time of all runs. */
export const NOW = 1_000_000;
const GIB = 1024 ** 3;

/** A store that a test fills object by object. */
export class Scenario {
  readonly store = new Store();
  readonly index = PlacementIndex.fromView(this.store);

  node(name: string, node: DeepPartial<Node> = {}): this {
    return this.create({ action: 'create', kind: 'node', object: aNode({ id: anId(name), ...node }) });
  }

  service(name: string, maxUnavailable?: number): this {
    const spec = {
      annotations: { name },
      ...(maxUnavailable === undefined ? {} : { disruption: { maxUnavailable } }),
    };
    return this.create({ action: 'create', kind: 'service', object: aService({ id: anId(name), spec }) });
  }

  /** Adds a task that runs on the node `on`, or is pending without it. Its service is the name before the dash. */
  task(name: string, wanted: { on?: string; memory?: number; task?: DeepPartial<Task> } & Partial<Placement>): this {
    const { on, memory, task, ...placement } = wanted;
    const [service = ''] = name.split('-');
    const reservations = { memoryBytes: (memory ?? 0) * GIB, nanoCpus: 0, pids: 0 };
    const base = aTask({
      id: anId(name),
      serviceId: anId(service),
      serviceName: service,
      nodeId: on === undefined ? '' : anId(on),
      status: { state: on === undefined ? 'pending' : 'running' },
      ...task,
      spec: { resources: { reservations }, ...task?.spec },
    });
    const spec = { ...base.spec, placement: { ...emptyPlacement(), ...placement } };
    return this.create({ action: 'create', kind: 'task', object: { ...base, spec } });
  }

  create(action: StoreAction): this {
    this.apply([action]);
    return this;
  }

  apply(actions: readonly StoreAction[]): void {
    const outcome = this.store.apply(this.store.versionIndex + 1, { preconditions: [], actions, atMs: 1 });
    if (outcome.kind !== 'applied') throw new Error(JSON.stringify(outcome));
    for (const event of outcome.commit.events) this.index.follow(event);
  }

  /** Runs the scheduler and applies its changes. Returns "task → node" or "task: reason" for each. */
  run(): readonly string[] {
    const { changes } = computePlacements(this.store, NOW, DEFAULT_PLACEMENT_OPTIONS, this.index);
    return changes.flatMap(({ actions }) => {
      this.apply(actions);
      return actions.flatMap((action) => {
        if (action.action !== 'update' || action.kind !== 'task') return [];
        const { id, nodeId, status, stopReason } = action.object;
        const what = stopReason ?? (status.state === 'assigned' ? `→ ${short(nodeId)}` : status.error);
        return [`${short(id)}: ${what}`.replace(': →', ' →')];
      });
    });
  }
}

/** An id without its padding. */
export function short(id: string): string {
  return id.replace(/0+$/, '');
}
