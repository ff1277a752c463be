import { compareText, mustExist } from '@skep/base';
import type { Task } from '@skep/contracts';
import { CandidateHeap } from './candidate-heap.ts';
import { hostPortKeys } from './node-usage.ts';

interface Group {
  readonly tasks: Map<string, Task>;
  /** The task to schedule first. Undefined when it must be recomputed. */
  first: Task | undefined;
}

/**
 * The pending tasks, grouped by identical requirements. They are maintained from store events, because a large rollout
 * can have hundreds of thousands, of which one scheduler run places only a small part.
 */
export class WaitingTasks {
  private readonly groups = new Map<string, Group>();

  get isEmpty(): boolean {
    return this.groups.size === 0;
  }

  enter(task: Task): void {
    const key = keyOf(task);
    const group = this.groups.get(key);
    if (group === undefined) {
      this.groups.set(key, { tasks: new Map([[task.id, task]]), first: task });
      return;
    }
    group.tasks.set(task.id, task);
    if (group.first !== undefined && compareSchedulingOrder(task, group.first) < 0) group.first = task;
  }

  leave(task: Task): void {
    const key = keyOf(task);
    const group = this.groups.get(key);
    if (group?.tasks.delete(task.id) !== true) return;
    if (group.tasks.size === 0) this.groups.delete(key);
    else if (group.first?.id === task.id) group.first = undefined;
  }

  /** Yields each group's tasks in scheduling order. Groups are ordered by their first task. */
  *inOrder(): Generator<readonly Task[], void, undefined> {
    const heap = new CandidateHeap([...this.groups.values()], (a, b) => compareSchedulingOrder(firstOf(a), firstOf(b)));
    for (let group = heap.top; group !== undefined; group = heap.top) {
      heap.dropTop();
      // Sort lazily, because the caller may stop before it reaches the later groups.
      yield [...group.tasks.values()].sort(compareSchedulingOrder);
    }
  }
}

function firstOf(group: Group): Task {
  if (group.first === undefined) {
    for (const task of group.tasks.values()) {
      if (group.first === undefined || compareSchedulingOrder(task, group.first) < 0) group.first = task;
    }
  }
  return mustExist(group.first, 'the first of a group');
}

/** The priority in a pending task's own spec, or 0 if it has none. */
export function priorityOf(task: Task): number {
  return task.spec.placement?.priority ?? 0;
}

/**
 * The scheduling order: highest priority first, then tasks bound to one node (before others take its resources), then
 * the oldest, then by service name and slot.
 */
function compareSchedulingOrder(a: Task, b: Task): number {
  return (
    priorityOf(b) - priorityOf(a) ||
    Number(a.nodeId === '') - Number(b.nodeId === '') ||
    a.meta.createdAtMs - b.meta.createdAtMs ||
    // Compared before the random ID, so that a dry run and the real run order tasks created together alike.
    compareText(a.serviceName, b.serviceName) ||
    a.slot - b.slot ||
    compareText(a.id, b.id)
  );
}

/** A key that is equal for tasks with identical scheduling requirements. */
function keyOf(task: Task): string {
  const belongs = task.nodeId === '' ? 'anywhere' : 'preassigned';
  const ports = task.ports.length === 0 ? '' : hostPortKeys(task).join(' ');
  return `${task.serviceId} ${task.specVersion} ${belongs} ${ports}`;
}
