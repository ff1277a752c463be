import type { TaskStatus, TaskStatusUpdate } from '@skep/contracts';
import { ERROR_LENGTH_MAX } from '../base/error-length.ts';

/** The most statuses in a batch. The contract allows more, but they must fit in one message with the longest errors. */
export const REPORT_BATCH_MAX = 2_000;

/**
 * What the managers should know of this node's tasks: the newest status of each, and which of them they have not been
 * sent. Bounded by the number of tasks: a newer status takes the place of an older one.
 */
export class Reporter {
  private readonly statuses = new Map<string, TaskStatus>();
  private readonly unsent = new Set<string>();
  private listener: () => void = () => {};

  /** Called with each report, whether or not there is a session. */
  onStatus: () => void = () => {};

  /** Calls back whenever there is something to send. One listener: the session that is open. */
  onReport(listener: () => void): void {
    this.listener = listener;
    if (this.unsent.size > 0) listener();
  }

  /** Takes note of a task's newest status. */
  report(taskId: string, status: TaskStatus): void {
    const error = status.error.slice(0, ERROR_LENGTH_MAX);
    this.statuses.set(taskId, error === status.error ? status : { ...status, error });
    this.unsent.add(taskId);
    this.listener();
    this.onStatus();
  }

  /** The task is no longer this node's: nothing more is said of it. */
  forget(taskId: string): void {
    this.statuses.delete(taskId);
    this.unsent.delete(taskId);
  }

  /** Marks every status as unsent. Called for a new session, whose manager may have missed earlier reports. */
  resendAll(): void {
    for (const taskId of this.statuses.keys()) this.unsent.add(taskId);
    if (this.unsent.size > 0) this.listener();
  }

  get hasUnsent(): boolean {
    return this.unsent.size > 0;
  }

  /**
   * Sends what is unsent, a batch at a time. A status counts as sent when `send` has resolved and no newer one has come
   * up meanwhile; after a rejection everything of that batch is still unsent.
   */
  async flush(send: (updates: readonly TaskStatusUpdate[]) => Promise<void>): Promise<void> {
    const batch: TaskStatusUpdate[] = [];
    for (const taskId of this.unsent) {
      const status = this.statuses.get(taskId);
      if (status !== undefined) batch.push({ taskId, status });
      if (batch.length === REPORT_BATCH_MAX) break;
    }
    if (batch.length === 0) return;
    await send(batch);
    for (const { taskId, status } of batch) {
      if (this.statuses.get(taskId) === status) this.unsent.delete(taskId);
    }
  }
}
