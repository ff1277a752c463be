import { raise } from '@skep/base';
import type { GenericResource, Node, Task } from '@skep/contracts';
import { isTerminal, resolvePort, TASK_STATE_RANK } from '@skep/objects';
import type { StoreView } from '@skep/store';

/** The resources that the tasks on one node use. */
export interface NodeUsage {
  nanoCpus: number;
  memoryBytes: number;
  pids: number;
  /** The number of tasks that hold resources on the node, including those that are stopping. */
  holderCount: number;
  /** The number of those tasks that should keep running. */
  taskCount: number;
  /** How many tasks hold each host-mode port; a count, since an ending task and its successor may overlap. */
  hostPorts: Map<string, number> | undefined;
  /** By resource kind. */
  generic: Map<string, GenericUsage> | undefined;
}

interface GenericUsage {
  count: number;
  /** For named resources, the number of tasks that hold each name. */
  readonly values: Map<string, number>;
}

/** A node as filters and ranking see it. */
export interface Candidate {
  readonly node: Node;
  readonly usage: NodeUsage;
  /** The node's index among all nodes sorted by ID. */
  readonly ordinal: number;
}

export function emptyUsage(): NodeUsage {
  return {
    nanoCpus: 0,
    memoryBytes: 0,
    pids: 0,
    holderCount: 0,
    taskCount: 0,
    hostPorts: undefined,
    generic: undefined,
  };
}

/** Adds a task's resources to the usage (`sign` 1), or exactly reverses that (`sign` -1). */
export function countTask(usage: NodeUsage, task: Task, sign: 1 | -1): void {
  usage.holderCount += sign;
  const reservations = task.spec.resources?.reservations;
  if (reservations !== undefined) {
    usage.nanoCpus += sign * reservations.nanoCpus;
    usage.memoryBytes += sign * reservations.memoryBytes;
    usage.pids += sign * reservations.pids;
  }
  for (const key of hostPortKeys(task)) {
    usage.hostPorts ??= new Map();
    raise(usage.hostPorts, key, sign);
  }
  const generic = task.assignedResources?.items ?? reservations?.generic?.items;
  if (generic !== undefined) for (const item of generic) countGeneric(usage, item, sign);
}

function countGeneric(usage: NodeUsage, { kind, count, values }: GenericResource, sign: 1 | -1): void {
  usage.generic ??= new Map();
  let used = usage.generic.get(kind);
  if (used === undefined) {
    used = { count: 0, values: new Map() };
    usage.generic.set(kind, used);
  }
  used.count += sign * count;
  for (const value of values) raise(used.values, value, sign);
}

/** The host-mode ports that a task binds, each as "tcp/8080". Ports that the engine chooses cannot collide. */
export function hostPortKeys(task: Task): readonly string[] {
  if (task.ports.length === 0) return NONE;
  return task.ports
    .map(resolvePort)
    .filter((port) => port.publishMode === 'host' && port.publishedPort !== 0)
    .map((port) => `${port.protocol}/${port.publishedPort}`);
}

const NONE: readonly never[] = [];

/** How much of a generic resource the node has left. */
export function freeGeneric(node: Node, usage: NodeUsage, kind: string): number {
  const has = node.description?.resources.generic?.items.find((item) => item.kind === kind)?.count ?? 0;
  return has - (usage.generic?.get(kind)?.count ?? 0);
}

/**
 * Chooses the generic resources that a task gets on the node. For named resources it takes the first free names, in the
 * order in which the node lists them. Undefined if the task requests none.
 */
export function chooseGeneric(task: Task, node: Node, usage: NodeUsage): readonly GenericResource[] | undefined {
  const wanted = task.spec.resources?.reservations?.generic?.items;
  if (wanted === undefined || wanted.length === 0) return undefined;
  return wanted.map(({ kind, count }) => {
    const has = node.description?.resources.generic?.items.find((item) => item.kind === kind);
    const used = usage.generic?.get(kind)?.values;
    const values = (has?.values ?? []).filter((value) => (used?.get(value) ?? 0) === 0).slice(0, count);
    return { kind, count, values };
  });
}

/** The reserved fraction of CPU or memory, whichever is larger, in thousandths. An unreported capacity gives 0. */
export function reservedPermille(node: Node, usage: NodeUsage): number {
  const has = node.description?.resources;
  if (has === undefined) return 0;
  return Math.max(permille(usage.nanoCpus, has.nanoCpus), permille(usage.memoryBytes, has.memoryBytes));
}

/** `reservedPermille` for callers without a placement index. It scans every task on the node. */
export function nodeFullnessPermille(view: StoreView, node: Node): number {
  const usage = emptyUsage();
  for (const task of view.tasksOnNode(node.id)) if (holdsNode(task)) countTask(usage, task, 1);
  return reservedPermille(node, usage);
}

/** Whether the task currently holds its reservations on its node, whatever its desired state. */
export function holdsNode({ status }: Task): boolean {
  return TASK_STATE_RANK[status.state] >= TASK_STATE_RANK.assigned && !isTerminal(status.state);
}

function permille(used: number, has: number): number {
  return has <= 0 ? 0 : Math.min(1000, Math.max(0, Math.floor((used * 1000) / has)));
}
