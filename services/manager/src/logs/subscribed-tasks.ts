import type { LogTask, PublishedLine, SubscribeLogsRequest } from '@skep/contracts';
import { taskName } from '@skep/objects';
import type { StoreView } from '@skep/store';
import { hasLog, isMissing, isSilent, type LogSelection, selectedTasks } from './log-selection.ts';

/** How much of a task's log the operator has. */
export interface SentLines {
  isFinished: boolean;
  /** The newest line that went to the operator, and how many of the same millisecond did. 0: none yet. */
  lastAtMs: number;
  lastCount: number;
}

/** A task whose log is read for a subscription. */
interface WantedTask extends SentLines {
  readonly taskId: string;
  readonly serviceId: string;
  readonly nodeId: string;
  /** Began while the operator was following: read from its beginning. */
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
  /** What was sent from the archive before. */
  private readonly archived: ReadonlyMap<string, SentLines>;
  private readonly tasks = new Map<string, WantedTask>();
  private isFirstLook = true;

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
   * Takes in what the store holds now. Without `follow` only the first look counts, and what it misses is returned, one
   * sentence for each task.
   */
  refresh(): readonly string[] {
    const missing: string[] = [];
    if (this.isFirstLook || this.request.follow) {
      for (const task of selectedTasks(this.view, this.selection)) {
        if (hasLog(task)) this.want(task.id, task.serviceId, task.nodeId);
        else if (!this.request.follow && this.request.skipUnstarted !== true && isMissing(task)) {
          missing.push(`task ${taskName(task)} (${task.id}) has not started yet: it is ${task.status.state}`);
        }
      }
    }
    this.isFirstLook = false;
    for (const task of this.tasks.values()) {
      if (task.isFinished && this.view.get('task', task.taskId) === undefined) this.tasks.delete(task.taskId);
    }
    return missing;
  }

  /** Nodes that have something left to send, with the tasks. */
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

  /** How a node is to read a task, from where the operator has its lines. */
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

  /** The line goes to the operator. Returns the service it belongs to. */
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

  /** Of a node that can't be had: tasks that the store has forgotten meanwhile need not be waited for. */
  forgetRemoved(taskIds: readonly string[]): void {
    for (const taskId of taskIds) if (this.view.get('task', taskId) === undefined) this.tasks.delete(taskId);
  }

  /**
   * Whether no further task can come into it, whatever happens to the desired ones: a service that exists may
   * always get new ones.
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

  private want(taskId: string, serviceId: string, nodeId: string): void {
    if (this.tasks.has(taskId)) return;
    const isLate = !this.isFirstLook;
    const sent = this.archived.get(taskId) ?? { isFinished: false, lastAtMs: 0, lastCount: 0 };
    this.tasks.set(taskId, { taskId, serviceId, nodeId, isLate, ...sent });
  }
}
