import { atOnce, compareText, inSteps, raise, type Steps } from '@skep/base';
import type { Node, StandaloneContainer, Task } from '@skep/contracts';
import { isTerminal, TASK_STATE_RANK } from '@skep/objects';
import type { ChangeEvent, EventOf, StoreView } from '@skep/store';
import { NodeAddresses } from './node-addresses.ts';
import { NodeClasses } from './node-classes.ts';
import { type Candidate, countTask, emptyUsage, type NodeUsage } from './node-usage.ts';
import { WaitingTasks } from './waiting-tasks.ts';
import { VolumeUses } from './volume-uses.ts';

/** How long a service's failure on a node counts against that node. */
const FAILURE_MEMORY_MS = 5 * 60_000;

interface Failure {
  readonly nodeId: string;
  readonly atMs: number;
  readonly weight: number;
  readonly slot: number;
  readonly createdAtMs: number;
  /** How many consecutive tasks of the slot had ended before this one was created. */
  readonly endedBefore: number;
}

/**
 * The scheduler's summary of all nodes and tasks. It is built from a view once and then updated from store events, so
 * the cost of a run depends on the tasks that it places, not on the size of the cluster.
 *
 * Contract: `follow` must receive every event after that view, in order. The index is then equivalent to one built from
 * the current view.
 */
export class PlacementIndex {
  readonly classes: NodeClasses = new NodeClasses();
  /** The pending tasks that should still run. */
  readonly waiting: WaitingTasks = new WaitingTasks();
  readonly volumeUses: VolumeUses = new VolumeUses();
  private readonly usages = new Map<string, NodeUsage>();
  private readonly copies = new Map<string, Map<string, number>>();
  private readonly failures = new Map<string, Map<string, Failure>>();
  /** By service ID, the number of its tasks that hold resources on nodes. */
  private readonly holders = new Map<string, number>();
  private readonly failedCounts = new Map<string, number>();
  private readonly nodes = new Map<string, Node>();
  private ordered: readonly Candidate[] | undefined;
  private byId = new Map<string, Candidate>();
  /** Cached results of `nodesInside`, cleared when the nodes change. */
  private readonly inside = new Map<string, ReadonlySet<string>>();
  private addresses: NodeAddresses | undefined;

  static fromView(view: StoreView): PlacementIndex {
    return atOnce(PlacementIndex.build(view.list('node'), view.list('task'), view.list('container')));
  }

  /** Like `fromView`, in steps that can be time-sliced. The lists must come from one version of the store. */
  static *build(
    nodes: readonly Node[],
    tasks: Iterable<Task>,
    containers: readonly StandaloneContainer[] = [],
  ): Steps<PlacementIndex> {
    const index = new PlacementIndex();
    for (const node of nodes) index.nodes.set(node.id, node);
    for (const container of containers) index.countContainer(container, 1);
    yield* inSteps(tasks, (task) => {
      index.countIn(task, 1);
      if (waits(task)) index.waiting.enter(task);
    });
    return index;
  }

  /** All nodes, in order of their ids. */
  candidates(): readonly Candidate[] {
    if (this.ordered === undefined) {
      for (const [id, usage] of this.usages) {
        if (usage.holderCount === 0 && !this.nodes.has(id)) this.usages.delete(id);
      }
      const nodes = [...this.nodes.values()].sort((a, b) => compareText(a.id, b.id));
      this.ordered = nodes.map((node, ordinal) => ({ node, usage: this.usageOf(node.id), ordinal }));
      this.byId = new Map(this.ordered.map((candidate) => [candidate.node.id, candidate]));
    }
    return this.ordered;
  }

  candidate(nodeId: string): Candidate | undefined {
    this.candidates();
    return this.byId.get(nodeId);
  }

  /** By node ID, the number of a service's tasks that should run there. */
  copiesOf(serviceId: string): ReadonlyMap<string, number> {
    return this.copies.get(serviceId) ?? NO_COPIES;
  }

  /** Ids of the nodes whose own address lies in a subnet. */
  nodesInside(subnet: string): ReadonlySet<string> {
    let found = this.inside.get(subnet);
    if (found === undefined) {
      this.addresses ??= new NodeAddresses(this.nodes.values());
      found = this.addresses.inside(subnet);
      this.inside.set(subnet, found);
    }
    return found;
  }

  /**
   * By node ID, the total weight of recent failures of the task's spec version (see FAILURE_WEIGHTS). A slot's history
   * may have been trimmed. Failures that are no longer in it are known only by their count, and each adds 1 to the node
   * of the slot's oldest recent failure.
   */
  failuresOf(task: Task, now: number): ReadonlyMap<string, number> {
    const failures = this.failures.get(failureKey(task));
    if (failures === undefined) return NO_COPIES;
    const sinceMs = now - FAILURE_MEMORY_MS;
    const weights = new Map<string, number>();
    const oldest = new Map<number, Failure>();
    for (const failure of failures.values()) {
      if (failure.atMs <= sinceMs) continue;
      raise(weights, failure.nodeId, failure.weight);
      const known = oldest.get(failure.slot);
      if (known === undefined || failure.createdAtMs < known.createdAtMs) oldest.set(failure.slot, failure);
    }
    for (const { nodeId, createdAtMs, endedBefore } of oldest.values()) {
      // A task is created when its predecessor ends, so `createdAtMs` is the time of the last earlier failure.
      if (endedBefore > 0 && createdAtMs > sinceMs) raise(weights, nodeId, endedBefore);
    }
    return weights;
  }

  /** The IDs of the services that have a task on any node, including tasks that are stopping or have failed. */
  get servicesOnNodes(): Iterable<string> {
    const { holders, failedCounts } = this;
    return {
      *[Symbol.iterator]() {
        yield* holders.keys();
        yield* failedCounts.keys();
      },
    };
  }

  follow(event: ChangeEvent): void {
    if (event.kind === 'node') this.followNode(event);
    if (event.kind === 'container') {
      if (event.action === 'updated') this.countContainer(event.previous, -1);
      this.countContainer(event.object, event.action === 'removed' ? -1 : 1);
    }
    if (event.kind !== 'task') return;
    this.followWaiting(event);
    if (event.action === 'updated') {
      const { object, previous } = event;
      if (holdOf(object) === holdOf(previous) && object.nodeId === previous.nodeId) return;
      this.countIn(previous, -1);
      this.countIn(object, 1);
    } else this.countIn(event.object, event.action === 'created' ? 1 : -1);
  }

  private followWaiting(event: EventOf<'task'>): void {
    const before = event.action === 'updated' ? event.previous : event.object;
    if (event.action !== 'created' && waits(before)) this.waiting.leave(before);
    if (event.action !== 'removed' && waits(event.object)) this.waiting.enter(event.object);
  }

  /** Adds or removes a tentative placement. A run must undo its own, because store events will count them again. */
  place(candidate: Candidate, task: Task, sign: 1 | -1): void {
    this.hold(candidate.node.id, task, sign, true);
  }

  private followNode(event: EventOf<'node'>): void {
    const { object } = event;
    if (event.action === 'removed') this.nodes.delete(object.id);
    else this.nodes.set(object.id, object);
    if (event.action === 'updated' && sameForPlacement(object, event.previous)) {
      // The classes and the node order stay valid, so only the node object is replaced.
      const known = this.ordered === undefined ? undefined : this.byId.get(object.id);
      if (known === undefined) return;
      const candidate = { ...known, node: object };
      (this.ordered as Candidate[])[known.ordinal] = candidate;
      this.byId.set(object.id, candidate);
      this.classes.replace(candidate);
      return;
    }
    this.ordered = undefined;
    this.inside.clear();
    this.addresses = undefined;
    this.classes.clear();
  }

  private usageOf(nodeId: string): NodeUsage {
    let usage = this.usages.get(nodeId);
    if (usage === undefined) {
      usage = emptyUsage();
      this.usages.set(nodeId, usage);
    }
    return usage;
  }

  /** A standalone container counts as a task that cannot be preempted or moved. */
  private countContainer({ nodeId, state, spec }: StandaloneContainer, sign: 1 | -1): void {
    if (state !== 'created' && state !== 'running') return;
    const usage = this.usageOf(nodeId);
    usage.holderCount += sign;
    usage.taskCount += sign;
    usage.nanoCpus += sign * spec.nanoCpus;
    usage.memoryBytes += sign * spec.memoryBytes;
    const ordinal = this.byId.get(nodeId)?.ordinal;
    if (ordinal !== undefined) this.classes.noteChange(ordinal);
  }

  private countIn(task: Task, sign: 1 | -1): void {
    const hold = holdOf(task);
    if (hold === 'copy' || hold === 'stopping') this.hold(task.nodeId, task, sign, hold === 'copy');
    if (hold === 'failed') raise(this.failedCounts, task.serviceId, sign);
    if (hold === 'failed' || hold === 'rejected' || hold === 'stuck')
      this.noteFailure(task, sign, FAILURE_WEIGHTS[hold]);
  }

  private hold(nodeId: string, task: Task, sign: 1 | -1, isCopy: boolean): void {
    const usage = this.usageOf(nodeId);
    countTask(usage, task, sign);
    this.volumeUses.count(nodeId, task, sign);
    raise(this.holders, task.serviceId, sign);
    if (isCopy) {
      usage.taskCount += sign;
      let copies = this.copies.get(task.serviceId);
      if (copies === undefined) {
        copies = new Map();
        this.copies.set(task.serviceId, copies);
      }
      raise(copies, nodeId, sign);
      if (copies.size === 0) this.copies.delete(task.serviceId);
    }
    const ordinal = this.byId.get(nodeId)?.ordinal;
    if (ordinal !== undefined) this.classes.noteChange(ordinal);
  }

  private noteFailure(task: Task, sign: 1 | -1, weight: number): void {
    const key = failureKey(task);
    let failures = this.failures.get(key);
    if (failures === undefined) {
      failures = new Map();
      this.failures.set(key, failures);
    }
    if (sign === 1) {
      failures.set(task.id, {
        nodeId: task.nodeId,
        atMs: task.status.appliedAtMs ?? task.status.timestampMs,
        weight,
        slot: task.slot,
        createdAtMs: task.meta.createdAtMs,
        endedBefore: task.restarts?.inARow ?? 0,
      });
    } else failures.delete(task.id);
    if (failures.size === 0) this.failures.delete(key);
  }
}

const NO_COPIES: ReadonlyMap<string, number> = new Map();

/**
 * The weight of each kind of failure. A task that could not start (`rejected`) says more about its node than one that
 * ran and died (`failed`), which may be the application's fault. A single task that the node gave up preparing
 * (`stuck`) is enough to prefer any other node.
 */
const FAILURE_WEIGHTS = { failed: 1, rejected: 2, stuck: 5 } as const;

/** Failures are counted per spec version, because an update may have fixed their cause. */
function failureKey(task: Task): string {
  return `${task.serviceId}/${task.specVersion}`;
}

/**
 * How a task counts on its node. `copy` holds its reservations and counts as a replica of its service. `stopping` is
 * stopping and still holds its reservations. The others hold nothing.
 */
function holdOf(task: Task): 'copy' | 'stopping' | 'failed' | 'rejected' | 'stuck' | 'none' {
  if (task.nodeId === '') return 'none';
  const { state, causedByNode } = task.status;
  if (causedByNode === true) return state === 'rejected' ? 'stuck' : 'none';
  if (state === 'failed' || state === 'rejected') return state;
  if (TASK_STATE_RANK[state] < TASK_STATE_RANK.assigned || isTerminal(state)) return 'none';
  return isDesired(task) ? 'copy' : 'stopping';
}

function waits(task: Task): boolean {
  return task.status.state === 'pending' && isDesired(task);
}

/** Whether the task should run. A job's tasks should run until they have completed. */
export function isDesired(task: Task): boolean {
  return TASK_STATE_RANK[task.desiredState] <= TASK_STATE_RANK.complete;
}

/** Whether two versions of a node are equivalent for scheduling. */
function sameForPlacement(a: Node, b: Node): boolean {
  return (
    a.spec === b.spec &&
    a.description === b.description &&
    a.role === b.role &&
    a.status.state === b.status.state &&
    a.status.address === b.status.address
  );
}
