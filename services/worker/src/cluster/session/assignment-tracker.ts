import { restoreSpecs, type SentTasks } from '@skep/assignments';
import type { AssignmentChange, AssignmentSet, HeldAssignments, Task, TaskSpec } from '@skep/contracts';

/** A node with more is sent a full set; the contract's bound. */
const HELD_TASKS_MAX = 10_000;
/** The state that a session begins with when the node has said what it holds. */
const HELD_BEFORE = 0;

/**
 * Which state of the assignments this node has been brought to. A change may only be applied to the very state it was
 * made for: one that was lost or came twice would leave the node with tasks that nobody ordered, for ever. Outlives the
 * sessions, so that the next leader need not tell again what the node holds; a worker that restarts is told everything.
 */
export class AssignmentTracker {
  private state: number | undefined;
  /** Tasks held, with their versions as they came. */
  private readonly tasks = new Map<string, { readonly versionIndex: number; readonly spec: TaskSpec }>();
  /** Undefined: nothing is held, or an older manager did not say. */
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

  /** False when the change does not follow on what is held: the session must start again, with a full set. */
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
