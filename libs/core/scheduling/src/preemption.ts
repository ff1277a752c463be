import { compareText } from '@skep/base';
import type { Node, Task } from '@skep/contracts';
import { isTerminal, presentPriorityOf, resolveReplicas } from '@skep/objects';
import type { StoreView } from '@skep/store';
import { type Filters, passesAll } from './filters.ts';
import { type Candidate, countTask, emptyUsage, holdsNode, type NodeUsage, reservedPermille } from './node-usage.ts';
import { isDesired, type PlacementIndex } from './placement-index.ts';
import { priorityOf } from './waiting-tasks.ts';

/** The budget of one run, in searches of the whole cluster. Each search scans the tasks of every node. */
export const PREEMPTIONS_MAX = 50;

/** A node that a task will fit on, and the tasks that must be preempted there first. */
export interface PreemptionChoice {
  readonly candidate: Candidate;
  /** The tasks to stop. Empty if the tasks that are already stopping free enough resources. */
  readonly victims: readonly Task[];
  /** The number of tasks on the node that are already stopping, and hold their resources until they end. */
  readonly stoppingCount: number;
}

/**
 * Finds room for tasks that fit nowhere, by preempting tasks of strictly lower priority. It respects each service's
 * disruption limit, and never preempts a task that could stay.
 */
export class Preemption {
  private readonly view: StoreView;
  private readonly index: PlacementIndex;
  private readonly chosen = new Set<string>();
  /** By service ID, how many more tasks may be preempted. */
  private readonly allowances = new Map<string, number>();
  /** The number of node examinations in this run so far. */
  private examinedCount = 0;
  private lowest: number | undefined;

  constructor(view: StoreView, index: PlacementIndex) {
    this.view = view;
    this.index = index;
  }

  /** Chooses the node with the least important victims, then the fewest. Undefined if preemption cannot help. */
  find(
    task: Task,
    where: { readonly candidates: readonly Candidate[]; readonly filters: Filters },
  ): PreemptionChoice | undefined {
    const priority = priorityOf(task);
    // Without this check, tasks in a cluster without priorities would wait for nodes where others are stopping.
    if (this.lowestPriority() >= priority) return undefined;
    // The budget counts nodes, not tasks: a task bound to one node is cheap, and there may be one for every node.
    if (this.examinedCount >= PREEMPTIONS_MAX * this.index.candidates().length) return undefined;
    this.examinedCount += where.candidates.length;
    let best: (PreemptionChoice & { readonly cost: readonly number[] }) | undefined;
    for (const candidate of where.candidates) {
      if (!passesAll(where.filters.ofNode, candidate)) continue;
      const found = this.onNode(task, candidate, where.filters);
      if (found === undefined) continue;
      const cost = costOf(found.victims.map((victim) => this.weightOf(victim)));
      if (best === undefined || compareCosts(cost, best.cost) < 0) best = { ...found, cost };
      if (found.victims.length === 0) break;
    }
    for (const victim of best?.victims ?? []) {
      this.chosen.add(victim.id);
      this.allowances.set(victim.serviceId, this.allowance(victim.serviceId) - 1);
    }
    return best;
  }

  /**
   * The lowest priority of any task on a node. It can be cached, because a run places tasks in descending order of
   * priority, so those placed earlier cannot be victims.
   */
  private lowestPriority(): number {
    if (this.lowest === undefined) {
      this.lowest = Number.POSITIVE_INFINITY;
      for (const serviceId of this.index.servicesOnNodes) {
        const priority = this.view.get('service', serviceId)?.spec.task.placement?.priority ?? 0;
        this.lowest = Math.min(this.lowest, priority);
      }
    }
    return this.lowest;
  }

  /** The priority of an assigned task, which follows its service's current spec. */
  private weightOf(task: Task): number {
    return presentPriorityOf(task, this.view.get('service', task.serviceId));
  }

  private onNode(task: Task, candidate: Candidate, filters: Filters): PreemptionChoice | undefined {
    const { node } = candidate;
    const stopping: Task[] = [];
    const lower: Task[] = [];
    for (const other of this.view.tasksOnNode(node.id)) {
      if (!holdsNode(other)) continue;
      if (!isDesired(other) || this.chosen.has(other.id)) stopping.push(other);
      else if (this.weightOf(other) < priorityOf(task) && other.serviceId !== task.serviceId) lower.push(other);
    }
    if (stopping.length + lower.length === 0) return undefined;
    const room = new Room(node, candidate, stopping);
    if (room.accepts(filters)) return { candidate, victims: [], stoppingCount: stopping.length };
    const removed = this.withinAllowances(lower.sort((a, b) => this.compareVictims(a, b)));
    for (const other of removed) room.remove(other);
    if (!room.accepts(filters)) return undefined;
    // Spare every victim that can stay: higher priorities first, and small before large so that fewer must stop.
    const victims = removed
      .sort(
        (a, b) => this.weightOf(b) - this.weightOf(a) || sizeOf(node, a) - sizeOf(node, b) || compareText(a.id, b.id),
      )
      .filter((other) => !room.tryAddBack(other, filters));
    return { candidate, victims, stoppingCount: stopping.length };
  }

  /** Orders victims by lowest priority, then youngest first, because it has done the least work. */
  private compareVictims(a: Task, b: Task): number {
    return this.weightOf(a) - this.weightOf(b) || b.meta.createdAtMs - a.meta.createdAtMs || compareText(a.id, b.id);
  }

  private withinAllowances(tasks: readonly Task[]): Task[] {
    const left = new Map<string, number>();
    return tasks.filter(({ serviceId }) => {
      const allowance = left.get(serviceId) ?? this.allowance(serviceId);
      left.set(serviceId, allowance - 1);
      return allowance > 0;
    });
  }

  private allowance(serviceId: string): number {
    const known = this.allowances.get(serviceId);
    if (known !== undefined) return known;
    const service = this.view.get('service', serviceId);
    const limit = service?.spec.disruption?.maxUnavailable;
    let allowance = Number.POSITIVE_INFINITY;
    if (service !== undefined && limit !== undefined) {
      const wanted = this.view
        .tasksOfService(serviceId)
        .filter((task) => isDesired(task) && !isTerminal(task.status.state) && task.stranded !== true);
      const running = wanted.filter((task) => task.status.state === 'running').length;
      allowance = limit - Math.max(0, (resolveReplicas(service.spec.mode) ?? wanted.length) - running);
    }
    this.allowances.set(serviceId, allowance);
    return allowance;
  }
}

/** A copy of a node's usage, for simulating the removal of some of its tasks. */
class Room {
  private readonly simulated: Candidate;

  constructor(node: Node, candidate: Candidate, gone: readonly Task[]) {
    const usage = copyOf(candidate.usage);
    for (const task of gone) countTask(usage, task, -1);
    this.simulated = { node, usage, ordinal: candidate.ordinal };
  }

  accepts({ ofRoom }: Filters): boolean {
    return passesAll(ofRoom, this.simulated);
  }

  remove(task: Task): void {
    countTask(this.simulated.usage, task, -1);
  }

  /** Adds a removed task back if the filters still pass with it. Otherwise changes nothing and returns false. */
  tryAddBack(task: Task, filters: Filters): boolean {
    countTask(this.simulated.usage, task, 1);
    if (this.accepts(filters)) return true;
    countTask(this.simulated.usage, task, -1);
    return false;
  }
}

function copyOf(usage: NodeUsage): NodeUsage {
  const generic = usage.generic && [...usage.generic];
  return {
    ...usage,
    hostPorts: usage.hostPorts && new Map(usage.hostPorts),
    generic:
      generic &&
      new Map(generic.map(([kind, { count, values }]) => [kind, { count, values: new Map(values) }] as const)),
  };
}

/** A cost to compare lexicographically: the victims' highest priority, their number, and their sum of priorities. */
function costOf(priorities: readonly number[]): readonly number[] {
  const highest = priorities.reduce((most, priority) => Math.max(most, priority), Number.NEGATIVE_INFINITY);
  return [highest, priorities.length, priorities.reduce((sum, priority) => sum + priority, 0)];
}

function compareCosts(a: readonly number[], b: readonly number[]): number {
  for (const [at, cost] of a.entries()) {
    const other = b[at] ?? 0;
    if (cost !== other) return cost < other ? -1 : 1;
  }
  return 0;
}

function sizeOf(node: Node, task: Task): number {
  const usage = emptyUsage();
  countTask(usage, task, 1);
  return reservedPermille(node, usage);
}
