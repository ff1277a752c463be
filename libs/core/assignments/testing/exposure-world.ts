import type { Task, TaskState } from '@skep/contracts';
import { aCluster, aNetwork, aNode, anId, aService, aTask } from '@skep/objects/testing';
import { Store, type StoreAction } from '@skep/store';
import { type Carriers, ExposureController, type ProxyProgress } from '../src/exposure.ts';
import { type UnversionedNetworkState } from '../src/network-state.ts';
import { computeNetworkModel, computeNetworkState } from './reference-model.ts';

export const WEB = anId('web');
const NETWORK = anId('network');
export const NODES = ['n1', 'n2', 'n3'].map((name) => anId(name));
export const [N1 = '', N2 = '', N3 = ''] = NODES;

/** A store, its exposures and what each node has acknowledged, moved by hand. */
export class World {
  readonly store = new Store();
  exposures = new ExposureController();
  readonly carriers = new Map(NODES.map((id) => [id, 0]));
  proxies: readonly ProxyProgress[] = [];
  nowMs = 0;

  constructor() {
    const ports = [{ name: '', targetPort: 80, publishedPort: 8080 }];
    const endpoint = { ports, virtualIps: [{ networkId: NETWORK, address: '10.64.0.2' }] };
    this.apply(
      { action: 'create', kind: 'cluster', object: aCluster() },
      { action: 'create', kind: 'network', object: aNetwork() },
      { action: 'create', kind: 'service', object: aService({ id: WEB, endpoint }) },
      ...NODES.map((id): StoreAction => ({ action: 'create', kind: 'node', object: aNode({ id }) })),
    );
  }

  apply(...actions: StoreAction[]): void {
    const outcome = this.store.apply(this.store.versionIndex + 1, { preconditions: [], actions, atMs: this.nowMs });
    if (outcome.kind !== 'applied') throw new Error(JSON.stringify(outcome));
    for (const event of outcome.commit.events) {
      if (event.kind !== 'task') continue;
      const before = event.action === 'updated' ? event.previous : undefined;
      const after = event.action === 'removed' ? undefined : event.object;
      this.exposures.follow(this.store, [{ before, after }], this.nowMs);
    }
  }

  create(name: string, nodeId: string, number: number): void {
    const networks = [{ networkId: NETWORK, address: `10.64.0.${10 + number}`, aliases: [] }];
    const object = aTask({ id: anId(name), serviceId: WEB, nodeId, networks, status: { state: 'starting' } });
    this.apply({ action: 'create', kind: 'task', object });
  }

  change(name: string, change: { state?: TaskState; desired?: TaskState }): void {
    const task = this.task(name);
    const status = { ...task.status, state: change.state ?? task.status.state };
    const object = { ...task, desiredState: change.desired ?? task.desiredState, status };
    this.apply({ action: 'update', kind: 'task', object });
  }

  /** A replica that runs and is open. */
  open(name: string, nodeId: string, number = 1): void {
    this.create(name, nodeId, number);
    this.change(name, { state: 'running' });
    this.acknowledge(nodeId);
    this.advance();
  }

  task(name: string): Task {
    const task = this.store.get('task', anId(name));
    if (task === undefined) throw new Error(`no task ${name}`);
    return task;
  }

  acknowledge(...nodeIds: string[]): void {
    for (const id of nodeIds) this.carriers.set(id, this.exposures.generation);
  }

  /** Advances until nothing more is due. Returns the nodes that were waited for in vain. */
  advance(afterMs = 0, carriers: Carriers = this.carriers): string[] {
    this.nowMs += afterMs;
    const late: string[] = [];
    for (;;) {
      const { steps, overdue } = this.exposures.advance(carriers, this.nowMs, () => this.proxies);
      late.push(...overdue.flatMap(({ nodeIds }) => nodeIds));
      if (steps.length === 0) return late;
    }
  }

  stage(name: string): string {
    return this.exposures.byTask.get(anId(name))?.stage ?? 'none';
  }

  isWithheld(name: string): boolean {
    return this.exposures.withheldStops.has(anId(name));
  }

  stateOf(nodeId: string): UnversionedNetworkState {
    return computeNetworkState(computeNetworkModel(this.store, undefined, this.exposures), nodeId);
  }

  /** Which of the nodes send connections to the published port of the task. */
  senders(name: string): string[] {
    return NODES.filter((id) => this.stateOf(id).ports[0]?.backends.some(({ taskId }) => taskId === anId(name)));
  }

  isInVirtualIp(name: string): boolean {
    const { nodeId, networks } = this.task(name);
    const [service] = this.stateOf(nodeId).networks[0]?.services ?? [];
    return service?.backends.includes(networks[0]?.address ?? '') === true;
  }
}
