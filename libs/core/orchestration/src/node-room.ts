import { compareText } from '@skep/base';
import type { Node, Resources, Task, TaskSpec } from '@skep/contracts';
import { compareTaskStates, isTerminal, presentPriorityOf } from '@skep/objects';
import type { StoreView } from '@skep/store';

/**
 * Tasks for which their node has no room any more, since it has become smaller: what others reserve there leaves too
 * little. The least important go, and of those the youngest. A node whose engine is down can't tell what it has, and a
 * paused one keeps its tasks.
 */
export function tasksWithoutRoom(view: StoreView, node: Node): ReadonlySet<string> {
  const { description, spec } = node;
  if (description === undefined || description.engine.problem !== undefined || spec.availability !== 'active') {
    return NONE;
  }
  const all = view.tasksOnNode(node.id);
  // Asked for each node of each service that is looked at, and nearly always so.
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
 * Whether the scheduler has found room for the task on the node as it is now, so that its neighbours need no look. The
 * version is asked as well, since the clocks of two leaders may differ.
 */
export function isPlacedSinceLastChange({ meta }: Task, node: Node): boolean {
  return meta.createdAtMs > node.meta.updatedAtMs && meta.versionIndex > node.meta.versionIndex;
}

/** Whether the node has what a further task would reserve, beside all that others do. */
export function hasRoomFor(view: StoreView, node: Node, spec: TaskSpec): boolean {
  if (node.description === undefined) return false;
  const room = new Room(node.description.resources);
  for (const task of view.tasksOnNode(node.id)) if (holdsRoom(task)) room.take(task);
  return room.take({ spec });
}

const NONE: ReadonlySet<string> = new Set();

/** Lists of a node's tasks, which are never changed, with the resources that they were found to fit in. */
const fitting = new WeakMap<readonly Task[], Resources>();

/** What ends soon leaves its room by itself. */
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

/** What a node has left. Amounts that it does not say are without end; of a generic resource it does not list, none. */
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

  /** False, and nothing is taken, when it is too little for the task. */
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
