import { compareText } from '@skep/base';
import type { Node, Resources, Task, TaskSpec } from '@skep/contracts';
import { compareTaskStates, isTerminal, presentPriorityOf } from '@skep/objects';
import type { StoreView } from '@skep/store';

/**
 * The IDs of the tasks that no longer fit on a node whose capacity has shrunk. Tasks with the lowest priority are
 * evicted first, and among those the newest. A node whose engine is down cannot report its capacity, and a paused node
 * keeps its tasks, so neither evicts any.
 */
export function tasksWithoutRoom(view: StoreView, node: Node): ReadonlySet<string> {
  const { description, spec } = node;
  if (description === undefined || description.engine.problem !== undefined || spec.availability !== 'active') {
    return NONE;
  }
  const all = view.tasksOnNode(node.id);
  // Cached, because this runs for every node of every reconciled service, and the tasks nearly always fit.
  if (fitting.get(all) === description.resources) return NONE;
  const room = new Room(description.resources);
  if (all.every((task) => !holdsRoom(task) || room.take(task))) {
    fitting.set(all, description.resources);
    return NONE;
  }
  const tasks = all.filter(holdsRoom);
  const rest = new Room(description.resources);
  return new Set(inOrderOfImportance(view, tasks).flatMap((task) => (rest.take(task) ? [] : [task.id])));
}

/**
 * Whether the task was created after the node last changed. The scheduler has then checked that it fits, so the node's
 * other tasks need not be counted. Versions are compared too, because two leaders' clocks may differ.
 */
export function isPlacedSinceLastChange({ meta }: Task, node: Node): boolean {
  return meta.createdAtMs > node.meta.updatedAtMs && meta.versionIndex > node.meta.versionIndex;
}

/** Whether one more task's reservations fit on the node beside those of its current tasks. */
export function hasRoomFor(view: StoreView, node: Node, spec: TaskSpec): boolean {
  if (node.description === undefined) return false;
  const room = new Room(node.description.resources);
  for (const task of view.tasksOnNode(node.id)) if (holdsRoom(task)) room.take(task);
  return room.take({ spec });
}

const NONE: ReadonlySet<string> = new Set();

/** Maps each immutable list of a node's tasks to the node resources in which they were found to fit. */
const fitting = new WeakMap<readonly Task[], Resources>();

/** Whether the task's reservations count. Those of a task that was told to stop do not, as they are freed soon. */
function holdsRoom({ desiredState, status, spec }: Task): boolean {
  if (spec.resources?.reservations === undefined || isTerminal(desiredState)) return false;
  return compareTaskStates(status.state, 'assigned') >= 0 && !isTerminal(status.state);
}

function inOrderOfImportance(view: StoreView, tasks: readonly Task[]): readonly Task[] {
  const priorityOf = (task: Task): number => presentPriorityOf(task, view.get('service', task.serviceId));
  return tasks.toSorted(
    (a, b) => priorityOf(b) - priorityOf(a) || a.meta.createdAtMs - b.meta.createdAtMs || compareText(a.id, b.id),
  );
}

/** A node's free resources. Unreported CPU, memory or PIDs are unlimited. An unlisted generic resource is 0. */
class Room {
  private nanoCpus: number;
  private memoryBytes: number;
  private pids: number;
  private readonly generic: Map<string, number>;

  constructor({ nanoCpus, memoryBytes, pids, generic }: Resources) {
    this.nanoCpus = nanoCpus || Number.POSITIVE_INFINITY;
    this.memoryBytes = memoryBytes || Number.POSITIVE_INFINITY;
    this.pids = pids || Number.POSITIVE_INFINITY;
    this.generic = new Map((generic?.items ?? []).map(({ kind, count }) => [kind, count]));
  }

  /** Subtracts the task's reservations. If they do not fit, changes nothing and returns false. */
  take({ spec }: Pick<Task, 'spec'>): boolean {
    const wanted = spec.resources?.reservations;
    if (wanted === undefined) return true;
    const generic = wanted.generic?.items ?? [];
    const fits =
      wanted.nanoCpus <= this.nanoCpus &&
      wanted.memoryBytes <= this.memoryBytes &&
      wanted.pids <= this.pids &&
      generic.every(({ kind, count }) => count <= (this.generic.get(kind) ?? 0));
    if (!fits) return false;
    this.nanoCpus -= wanted.nanoCpus;
    this.memoryBytes -= wanted.memoryBytes;
    this.pids -= wanted.pids;
    for (const { kind, count } of generic) this.generic.set(kind, (this.generic.get(kind) ?? 0) - count);
    return true;
  }
}
