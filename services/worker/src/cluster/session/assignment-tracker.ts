import { restoreSpecs, type SentTasks } from '@skep/assignments';
import type { AssignmentChange, AssignmentSet, HeldAssignments, Task, TaskSpec } from '@skep/contracts';

/** The most tasks that the contract lets a node list when it registers. A node with more gets a full set. */
const HELD_TASKS_MAX = 10_000;
/** The state number at the start of a session in which the node registered with its existing tasks. */
const HELD_BEFORE = 0;

/**
 * Tracks which version of its assignments this node has. A change applies only to the version that it was made for,
 * since a lost or repeated one would leave the node with the wrong tasks for good. The tracker outlives sessions, so
 * that a new leader sends only differences. After a restart, the worker gets a full set.
 */
export class AssignmentTracker {
  private state: number | undefined;
  /** The assigned tasks by ID, each with the version in which it was received. */
  private readonly tasks = new Map<string, { readonly versionIndex: number; readonly spec: TaskSpec }>();
  /** The log index at which the assignments were current. Undefined without any, or if the manager did not say. */
  private asOfIndex: number | undefined;

  /** What the node registers with; undefined when it needs a full set. */
  beginSession(): HeldAssignments | undefined {
    const { asOfIndex, tasks } = this;
    const canGoOn = asOfIndex !== undefined && tasks.size <= HELD_TASKS_MAX;
    this.state = canGoOn ? HELD_BEFORE : undefined;
    if (!canGoOn) return undefined;
    return { asOfIndex, tasks: [...tasks].map(([taskId, { versionIndex }]) => ({ taskId, versionIndex })) };
  }

  /** The tasks of a message with their full specs. Undefined if it refers to a task that is not held. */
  withSpecs(sent: SentTasks): readonly Task[] | undefined {
    return restoreSpecs(sent, (taskId) => this.tasks.get(taskId)?.spec);
  }

  /** A full set replaces whatever there is. */
  takeSet(set: AssignmentSet): void {
    this.state = set.resultsIn;
    this.tasks.clear();
    this.note(set.tasks, set.asOfIndex);
  }

  /** Returns false if the change is for another version. The session must then start again, with a full set. */
  takeChange(change: AssignmentChange): boolean {
    if (this.state !== change.appliesTo) {
      this.asOfIndex = undefined;
      return false;
    }
    this.state = change.resultsIn;
    for (const taskId of change.removedTaskIds) this.tasks.delete(taskId);
    this.note(change.updated, change.asOfIndex);
    return true;
  }

  /** The leader says that what it sent is still right, as of a later index. */
  confirm(asOfIndex: number | undefined): void {
    if (asOfIndex !== undefined && this.asOfIndex !== undefined) this.asOfIndex = asOfIndex;
  }

  private note(tasks: readonly Task[], asOfIndex: number | undefined): void {
    for (const { id, meta, spec } of tasks) this.tasks.set(id, { versionIndex: meta.versionIndex, spec });
    this.asOfIndex = asOfIndex;
  }
}
