import type { LogTask, PublishedLine, SubscribeLogsRequest } from '@skep/contracts';
import { taskName } from '@skep/objects';
import type { StoreView } from '@skep/store';
import { hasLog, isMissing, isSilent, type LogSelection, selectedTasks } from './log-selection.ts';

/** How much of a task's log the client has received. */
export interface SentLines {
  isFinished: boolean;
  /** The timestamp of the last line sent (0 if none), and the number of lines sent with that timestamp. */
  lastAtMs: number;
  lastCount: number;
}

/** A task whose log is read for a subscription. */
interface SubscribedTask extends SentLines {
  readonly taskId: string;
  readonly serviceId: string;
  readonly nodeId: string;
  /** The task started while the client was following, so `tail` does not apply to it. */
  readonly isLate: boolean;
}

/**
 * The tasks that a subscription reads and its position in each, so that it can resume after a node was unavailable
 * without losing or repeating a line. Bounded by the selected tasks in the store.
 */
export class SubscribedTasks {
  private readonly view: StoreView;
  private readonly selection: LogSelection;
  private readonly request: SubscribeLogsRequest;
  /** The lines that were already sent from the archive, by task ID. */
  private readonly archived: ReadonlyMap<string, SentLines>;
  private readonly tasks = new Map<string, SubscribedTask>();
  private isFirstRefresh = true;

  constructor(
    view: StoreView,
    selection: LogSelection,
    request: SubscribeLogsRequest,
    archived: ReadonlyMap<string, SentLines>,
  ) {
    this.view = view;
    this.archived = archived;
    this.selection = selection;
    this.request = request;
  }

  /**
   * Adds the selected tasks that have a log now. Without `follow`, only the first call adds tasks, and it returns a
   * warning for each task that has not started yet.
   */
  refresh(): readonly string[] {
    const missing: string[] = [];
    if (this.isFirstRefresh || this.request.follow) {
      for (const task of selectedTasks(this.view, this.selection)) {
        if (hasLog(task)) this.add(task.id, task.serviceId, task.nodeId);
        else if (!this.request.follow && this.request.skipUnstarted !== true && isMissing(task)) {
          missing.push(`task ${taskName(task)} (${task.id}) has not started yet: it is ${task.status.state}`);
        }
      }
    }
    this.isFirstRefresh = false;
    for (const task of this.tasks.values()) {
      if (task.isFinished && this.view.get('task', task.taskId) === undefined) this.tasks.delete(task.taskId);
    }
    return missing;
  }

  /** The IDs of the tasks whose logs are not finished, by node ID. */
  unfinishedByNode(): ReadonlyMap<string, readonly string[]> {
    const byNode = new Map<string, string[]>();
    for (const task of this.tasks.values()) {
      if (task.isFinished) continue;
      const ofNode = byNode.get(task.nodeId);
      if (ofNode === undefined) byNode.set(task.nodeId, [task.taskId]);
      else ofNode.push(task.taskId);
    }
    return byNode;
  }

  /** The read request for a task, which resumes after the last line that the client received. */
  toRead(taskId: string): LogTask {
    const task = this.tasks.get(taskId);
    const { tail, sinceAtMs } = this.request;
    const details = this.request.details === true ? { details: true } : {};
    if (task !== undefined && task.lastAtMs > 0) {
      return { taskId, sinceAtMs: task.lastAtMs, skippedLines: task.lastCount, ...details };
    }
    return {
      taskId,
      ...(tail === undefined || task?.isLate === true ? {} : { tail }),
      ...(sinceAtMs === undefined ? {} : { sinceAtMs }),
      skippedLines: 0,
      ...details,
    };
  }

  /** Records that a line is sent to the client. Returns the ID of the task's service. */
  note(line: PublishedLine): string {
    const task = this.tasks.get(line.taskId);
    if (task === undefined) return '';
    if (line.timestampMs > task.lastAtMs) {
      task.lastAtMs = line.timestampMs;
      task.lastCount = 1;
    } else if (line.timestampMs === task.lastAtMs) task.lastCount += 1;
    return task.serviceId;
  }

  finish(taskId: string): void {
    const task = this.tasks.get(taskId);
    if (task !== undefined) task.isFinished = true;
  }

  /** Stops waiting for those of an unreachable node's tasks that have been removed from the store. */
  forgetRemoved(taskIds: readonly string[]): void {
    for (const taskId of taskIds) if (this.view.get('task', taskId) === undefined) this.tasks.delete(taskId);
  }

  /**
   * Whether no more tasks can join the subscription. With `follow`, this is false while a selected service exists,
   * because it can always get new tasks.
   */
  get isComplete(): boolean {
    if (!this.request.follow) return true;
    for (const serviceId of this.selection.serviceIds) {
      if (this.view.get('service', serviceId) !== undefined) return false;
      if (this.view.tasksOfService(serviceId).some((task) => !this.tasks.has(task.id) && !isSilent(this.view, task.id)))
        return false;
    }
    return [...this.selection.taskIds].every((taskId) => this.tasks.has(taskId) || isSilent(this.view, taskId));
  }

  private add(taskId: string, serviceId: string, nodeId: string): void {
    if (this.tasks.has(taskId)) return;
    const isLate = !this.isFirstRefresh;
    const sent = this.archived.get(taskId) ?? { isFinished: false, lastAtMs: 0, lastCount: 0 };
    this.tasks.set(taskId, { taskId, serviceId, nodeId, isLate, ...sent });
  }
}
