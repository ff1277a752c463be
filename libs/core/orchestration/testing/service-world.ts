import { assert, compareText, SeededRandom } from '@skep/base';
import type { Node, Service, ServiceSpec, Task, TaskState, UpdateSteering } from '@skep/contracts';
import {
  canAdvance,
  compareTaskStates,
  formerVersions,
  isTerminal,
  meetsConstraint,
  parseConstraint,
  prepullOrderOf,
} from '@skep/objects';
import { aCluster, aNode, anId, aService } from '@skep/objects/testing';
import { type Change, Store, type StoreAction } from '@skep/store';
import { computeOrphans } from '../src/compute-orphans.ts';
import { computeService } from '../src/compute-service.ts';
import type { ServicePlan } from '../src/plan.ts';
import { withRollback, withSpec } from '../src/updates/service-versions.ts';
import { steerUpdate } from '../src/updates/steering.ts';
import type { AnswerSource } from '../src/verdicts/observed-answers.ts';

/** An image whose containers fail as soon as they start. */
export const BROKEN_IMAGE = 'broken:1';

/** The number of orchestrator runs within which it must converge at one instant. */
const SETTLE_RUNS_MAX = 30;

interface FakeContainer {
  readonly taskId: string;
  readonly nodeId: string;
  readonly serviceId: string;
  readonly slot: number;
}

/** The probabilities of random events. */
export interface Hazards {
  /** The chance per task and tick that its container crashes. */
  readonly crash: number;
  /** The chance that a change of a plan is lost before it is committed. */
  readonly lostChange: number;
  /** The chance per running task and tick that it completes. */
  readonly finish?: number;
}

/**
 * A store, the orchestrator, and simple fakes of the allocator, scheduler, dispatcher and workers, all driven by one
 * seed. Workers act late, crash containers and become unreachable. It asserts that the orchestrator converges, and that
 * each plan writes an object at most once.
 */
export class ServiceWorld {
  readonly store = new Store();
  now = 1_000_000;
  hazards: Hazards = { crash: 0, lostChange: 0 };
  answers: AnswerSource | undefined;
  /** Containers that really run, by task. */
  readonly containers = new Map<string, FakeContainer>();
  /** Partitioned nodes. Their containers keep running, but they report nothing. */
  readonly silent = new Set<string>();
  /** Tasks whose container ran when its node was cut off. */
  readonly wereCutOff = new Set<string>();
  readonly random: SeededRandom;
  private index = 0;
  private idCount = 0;

  constructor(seed: number, nodeCount: number) {
    this.random = new SeededRandom(seed);
    this.apply([{ action: 'create', kind: 'cluster', object: aCluster() }]);
    for (let index = 1; index <= nodeCount; index += 1) {
      const labels = { zone: index % 2 === 0 ? 'even' : 'odd' };
      this.apply([{ action: 'create', kind: 'node', object: aNode({ id: anId(`n${index}`), spec: { labels } }) }]);
    }
  }

  readonly newId = (): string => {
    this.idCount += 1;
    return anId(`${this.random.nextUint32().toString(36)}x${this.idCount}`);
  };

  apply(actions: readonly StoreAction[]): void {
    assert(this.propose({ preconditions: [], actions }), 'a change without preconditions must apply');
  }

  propose(change: Change): boolean {
    this.index += 1;
    return this.store.apply(this.index, { ...change, atMs: this.now }).kind === 'applied';
  }

  addService(overrides: Parameters<typeof aService>[0] = {}): string {
    const service = aService(overrides);
    this.apply([{ action: 'create', kind: 'service', object: service }]);
    return service.id;
  }

  /** Updates the spec as the control API does: a changed task spec raises the version and ends the previous update. */
  updateService(id: string, change: (spec: ServiceSpec) => ServiceSpec): void {
    const before = this.service(id);
    const spec = change(before.spec);
    this.apply([{ action: 'update', kind: 'service', object: withSpec(before, spec, { now: this.now }) }]);
  }

  /** Pauses, resumes, aborts or promotes the update. Does nothing if its state does not allow that. */
  steer(id: string, steering: UpdateSteering): void {
    const verdict = steerUpdate(this.service(id), steering, this.now);
    if (verdict.kind === 'steered') this.apply([{ action: 'update', kind: 'service', object: verdict.service }]);
  }

  /** Rolls back to the previous version at this position, newest first. Does nothing if there is none. */
  rollBack(id: string, position: number): void {
    const service = this.service(id);
    const target = formerVersions(service)[position];
    if (target === undefined) return;
    const object = withRollback(service, target, { now: this.now, message: 'rolled back by an operator' });
    this.apply([{ action: 'update', kind: 'service', object }]);
  }

  setNode(id: string, change: (node: Node) => Node): void {
    const node = this.store.get('node', id);
    if (node !== undefined) this.apply([{ action: 'update', kind: 'node', object: change(node) }]);
  }

  silence(nodeId: string): void {
    this.silent.add(nodeId);
    for (const { taskId, nodeId: runsOn } of this.containers.values())
      if (runsOn === nodeId) this.wereCutOff.add(taskId);
  }

  service(id: string): Service {
    const service = this.store.get('service', id);
    assert(service !== undefined, `service ${id} must be there`);
    return service;
  }

  tasks(serviceId: string): readonly Task[] {
    return this.store.tasksOfService(serviceId);
  }

  running(serviceId: string): Task[] {
    return this.tasks(serviceId).filter((task) => task.status.state === 'running' && task.desiredState === 'running');
  }

  /** One round: runs the controllers until they converge, then the workers, then advances the clock by 500 ms. */
  tick(): void {
    this.orchestrate();
    this.allocateAndSchedule();
    for (const node of this.store.list('node')) if (!this.silent.has(node.id)) this.work(node.id);
    this.now += 500;
  }

  run(ticks: number): void {
    for (let tick = 0; tick < ticks; tick += 1) this.tick();
  }

  /** Runs the orchestrator until it has nothing more to do now. */
  orchestrate(): void {
    for (let round = 0; ; round += 1) {
      assert(round < SETTLE_RUNS_MAX, 'the orchestrator must come to rest');
      let applied = 0;
      const serviceIds = new Set(this.store.list('task').map((task) => task.serviceId));
      for (const { id } of this.store.list('service')) serviceIds.add(id);
      for (const id of [...serviceIds].sort(compareText)) {
        applied += this.carryOut(computeService(this.store, id, this.now, this.newId, { answers: this.answers }));
      }
      applied += this.carryOut(computeOrphans(this.store, this.now));
      if (applied === 0) return;
    }
  }

  private carryOut(plan: ServicePlan): number {
    const touched = plan.changes.flatMap(({ actions }) =>
      actions.map((action) => (action.action === 'remove' ? action.id : action.object.id)),
    );
    assert(new Set(touched).size === touched.length, 'a plan touches each object once');
    assert(plan.requeueAtMs === undefined || plan.requeueAtMs > this.now, 'a plan is to be made again later, not now');
    let applied = 0;
    for (const change of plan.changes) {
      if (this.random.chance(this.hazards.lostChange)) continue;
      if (this.propose(change)) applied += 1;
    }
    return applied;
  }

  private allocateAndSchedule(): void {
    for (const task of this.store.waitingTasks()) {
      if (compareTaskStates(task.desiredState, 'running') > 0) continue;
      if (task.status.state === 'new') this.report(task, 'pending');
      else if (task.nodeId === '') this.schedule(task);
      else if (this.store.get('node', task.nodeId)?.status.state === 'ready') this.report(task, 'assigned');
    }
  }

  private schedule(task: Task): void {
    const fit = this.store
      .list('node')
      .filter((node) => node.status.state === 'ready' && node.spec.availability === 'active')
      .filter((node) => node.evacuation === undefined)
      .filter((node) => (task.spec.placement?.constraints ?? []).every((text) => holds(text, node)));
    if (fit.length === 0) return;
    const status = { ...task.status, state: 'assigned', timestampMs: this.now, appliedAtMs: this.now } as const;
    this.apply([{ action: 'update', kind: 'task', object: { ...task, nodeId: this.random.pick(fit).id, status } }]);
  }

  private work(nodeId: string): void {
    const held = this.store.tasksOnNode(nodeId);
    for (const container of this.containers.values()) {
      // What is no longer assigned is stopped and removed.
      if (
        container.nodeId === nodeId &&
        !held.some((task) => task.id === container.taskId && !isTerminal(task.status.state))
      ) {
        this.containers.delete(container.taskId);
      }
    }
    for (const task of held) this.workOn(task);
    this.prepull(nodeId);
  }

  /** Every image that an update waits for is there at once. */
  private prepull(nodeId: string): void {
    for (const [serviceId, own] of Map.groupBy(this.store.tasksOnNode(nodeId), (task) => task.serviceId)) {
      const service = this.store.get('service', serviceId);
      const order = service && prepullOrderOf(service, own);
      const task = own.find(({ id }) => id === order?.taskId);
      if (order === undefined || task === undefined || task.status.prepull?.orderedAtMs === order.orderedAtMs) continue;
      const prepull = { orderedAtMs: order.orderedAtMs, done: true, pulledBytes: 0, error: '' };
      this.apply([{ action: 'update', kind: 'task', object: { ...task, status: { ...task.status, prepull } } }]);
    }
  }

  private workOn(task: Task): void {
    const { state } = task.status;
    if (compareTaskStates(state, 'assigned') < 0 || isTerminal(state)) return;
    if (compareTaskStates(task.desiredState, 'running') > 0) {
      // Stops take a while.
      if (this.random.chance(0.3)) this.end(task, 'shutdown');
      return;
    }
    if (this.containers.has(task.id) && this.random.chance(this.hazards.crash)) {
      this.end(task, 'failed');
      return;
    }
    if (state === 'running' && this.random.chance(this.hazards.finish ?? 0)) {
      this.end(task, 'complete');
      return;
    }
    if (state === 'running' || (state === 'ready' && task.desiredState === 'ready') || this.random.chance(0.3)) return;
    if (state === 'starting' && task.spec.container.image === BROKEN_IMAGE) {
      this.end(task, 'failed');
      return;
    }
    const next: Partial<Record<TaskState, TaskState>> = {
      assigned: 'accepted',
      accepted: 'preparing',
      preparing: 'ready',
      ready: 'starting',
      starting: 'running',
    };
    const after = next[state];
    if (after === undefined) return;
    if (after === 'starting') {
      this.containers.set(task.id, {
        taskId: task.id,
        nodeId: task.nodeId,
        serviceId: task.serviceId,
        slot: task.slot,
      });
    }
    this.report(task, after);
  }

  private end(task: Task, state: TaskState): void {
    const wasStopped = this.containers.delete(task.id) && state === 'shutdown';
    this.report(task, state, wasStopped ? { container: { containerId: task.id, pid: 0, exitCode: 143 } } : {});
  }

  private report(task: Task, state: TaskState, details: Partial<Task['status']> = {}): void {
    const now = this.store.get('task', task.id);
    if (now === undefined || !canAdvance(now.status.state, state)) return;
    const runningSinceMs = now.status.runningSinceMs ?? (state === 'running' ? this.now : undefined);
    const running = runningSinceMs === undefined ? {} : { runningSinceMs };
    const status = { ...now.status, ...details, state, timestampMs: this.now, appliedAtMs: this.now, ...running };
    this.apply([{ action: 'update', kind: 'task', object: { ...now, status } }]);
  }
}

function holds(constraint: string, node: Node): boolean {
  const parsed = parseConstraint(constraint);
  return parsed.kind === 'constraint' && meetsConstraint(node, parsed.constraint);
}
