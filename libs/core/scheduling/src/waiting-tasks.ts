import { compareText, mustExist } from '@skep/base';
import type { Task } from '@skep/contracts';
import { CandidateHeap } from './candidate-heap.ts';
import { hostPortKeys } from './node-usage.ts';

interface Group {
  readonly tasks: Map<string, Task>;
  /** Whose turn comes first; undefined: to be looked for. */
  first: Task | undefined;
}

/**
 * Tasks that wait for a node, identical ones together. Kept up by the store's events, since a large rollout has
 * hundreds of thousands of them, and a run of the scheduler places a small part.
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
    if (group.first !== undefined && compareTurns(task, group.first) < 0) group.first = task;
  }

  leave(task: Task): void {
    const key = keyOf(task);
    const group = this.groups.get(key);
    if (group?.tasks.delete(task.id) !== true) return;
    if (group.tasks.size === 0) this.groups.delete(key);
    else if (group.first?.id === task.id) group.first = undefined;
  }

  /** Groups in the order of the first of each, and so are the tasks in them. */
  *inOrder(): Generator<readonly Task[], void, undefined> {
    const heap = new CandidateHeap([...this.groups.values()], (a, b) => compareTurns(firstOf(a), firstOf(b)));
    for (let group = heap.top; group !== undefined; group = heap.top) {
      heap.dropTop();
      // Only of what has its turn now.
      yield [...group.tasks.values()].sort(compareTurns);
    }
  }
}

function firstOf(group: Group): Task {
  if (group.first === undefined) {
    for (const task of group.tasks.values()) {
      if (group.first === undefined || compareTurns(task, group.first) < 0) group.first = task;
    }
  }
  return mustExist(group.first, 'the first of a group');
}

/** Of a task that waits for its node; 0 where it says nothing. */
export function priorityOf(task: Task): number {
  return task.spec.placement?.priority ?? 0;
}

/**
 * The highest priority first; within it tasks that can go to one node only, before others take what it has; then the
 * oldest, and of those that were made together the lower slot.
 */
function compareTurns(a: Task, b: Task): number {
  return (
    priorityOf(b) - priorityOf(a) ||
    Number(a.nodeId === '') - Number(b.nodeId === '') ||
    a.meta.createdAtMs - b.meta.createdAtMs ||
    // Before the id, which is random: tasks made together go the same way in a plan and when it is carried out.
    compareText(a.serviceName, b.serviceName) ||
    a.slot - b.slot ||
    compareText(a.id, b.id)
  );
}

/** The same for tasks that differ in nothing that matters to where they may go. */
function keyOf(task: Task): string {
  const belongs = task.nodeId === '' ? 'anywhere' : 'preassigned';
  const ports = task.ports.length === 0 ? '' : hostPortKeys(task).join(' ');
  return `${task.serviceId} ${task.specVersion} ${belongs} ${ports}`;
}
