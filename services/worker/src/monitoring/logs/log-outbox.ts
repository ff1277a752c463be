import type { LogBatch, PublishedLine } from '@skep/contracts';
import type { LogGap } from './task-log-reader.ts';

/** A batch is full at this size. Writers then wait until it has been taken. */
const BATCH_BYTES_MAX = 64 * 1024;
/** The size counted for each line besides its text, so that empty lines cannot accumulate without limit. */
const LINE_OVERHEAD_BYTES = 64;

/** A batch with its approximate size. */
export interface WeighedBatch {
  readonly batch: LogBatch;
  readonly bytes: number;
}

/**
 * A bounded buffer between the container log readers and the single stream to the leader. Lines that arrive while one
 * batch is being sent form the next.
 *
 * Invariant: it holds at most BATCH_BYTES_MAX plus one line. Readers block when it is full, which applies backpressure
 * to the engine.
 */
export class LogOutbox {
  private lines: PublishedLine[] = [];
  private finishedTaskIds: string[] = [];
  private gaps: (LogGap & { readonly taskId: string })[] = [];
  private bytes = 0;
  private readonly roomWaiters = new Set<() => void>();
  private onContent: () => void = () => undefined;

  /** Resolves when the line is buffered, or the signal has aborted. */
  async put(line: PublishedLine, signal: AbortSignal): Promise<void> {
    while (this.bytes >= BATCH_BYTES_MAX && !signal.aborted) await this.room(signal);
    if (signal.aborted) return;
    this.lines.push(line);
    this.bytes += line.data.length + (line.details?.length ?? 0) + LINE_OVERHEAD_BYTES;
    this.onContent();
  }

  /** Marks the end of a task's log. */
  finish(taskId: string, gap?: LogGap): void {
    this.finishedTaskIds.push(taskId);
    if (gap !== undefined) this.gaps.push({ ...gap, taskId });
    this.onContent();
  }

  /** Waits until the buffer is not empty, and takes all of it. Undefined if the signal has aborted. */
  async take(signal: AbortSignal): Promise<WeighedBatch | undefined> {
    while (this.isEmpty && !signal.aborted) await this.content(signal);
    if (signal.aborted) return undefined;
    const { lines, finishedTaskIds, gaps, bytes } = this;
    this.lines = [];
    this.finishedTaskIds = [];
    this.gaps = [];
    this.bytes = 0;
    for (const wake of [...this.roomWaiters]) wake();
    const taskIds = gaps.map(({ taskId, isContainerMissing }) => (isContainerMissing === true ? taskId : ''));
    const missing = taskIds.some(Boolean) ? { missingContainers: { taskIds } } : {};
    return { batch: { lines, finishedTaskIds, warnings: gaps.map(({ warning }) => warning), ...missing }, bytes };
  }

  private get isEmpty(): boolean {
    return this.lines.length === 0 && this.finishedTaskIds.length === 0;
  }

  private room(signal: AbortSignal): Promise<void> {
    return new Promise((resolve) => {
      const wake = (): void => {
        this.roomWaiters.delete(wake);
        signal.removeEventListener('abort', wake);
        resolve();
      };
      this.roomWaiters.add(wake);
      signal.addEventListener('abort', wake, { once: true });
    });
  }

  private content(signal: AbortSignal): Promise<void> {
    return new Promise((resolve) => {
      const wake = (): void => {
        this.onContent = () => undefined;
        signal.removeEventListener('abort', wake);
        resolve();
      };
      this.onContent = wake;
      signal.addEventListener('abort', wake, { once: true });
    });
  }
}
