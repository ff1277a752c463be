import type { LogTask } from '@skep/contracts';

/** The range of a log to request from the engine. */
export interface LogRange {
  readonly tail?: number;
  readonly sinceMs?: number;
}

/**
 * The position in a task's log, so that an interrupted read can resume without losing or repeating a line. The engine's
 * "since" is inclusive and several lines can share a timestamp, so those already read are counted.
 */
export class ResumePoint {
  private readonly task: LogTask;
  private lastAtMs = 0;
  private lastCount = 0;
  private toSkip: { readonly atMs: number; count: number } = { atMs: 0, count: 0 };

  constructor(task: LogTask) {
    this.task = task;
  }

  /** Starts or resumes a read, and returns the range to request. */
  begin(): LogRange {
    const { tail, sinceAtMs, skippedLines } = this.task;
    if (this.lastAtMs > 0) {
      this.toSkip = { atMs: this.lastAtMs, count: this.lastCount };
      return { sinceMs: this.lastAtMs };
    }
    this.toSkip = { atMs: sinceAtMs ?? 0, count: skippedLines };
    return { ...(tail === undefined ? {} : { tail }), ...(sinceAtMs === undefined ? {} : { sinceMs: sinceAtMs }) };
  }

  /** Records a line that was read. Returns false if it is a duplicate. */
  take(timestampMs: number): boolean {
    if (this.toSkip.count > 0 && timestampMs === this.toSkip.atMs) {
      this.toSkip.count -= 1;
      // These lines were sent before this read began, and must be skipped again if it is resumed.
      if (this.lastAtMs < timestampMs) this.restart(timestampMs, this.task.skippedLines);
      return false;
    }
    if (timestampMs > this.lastAtMs) this.restart(timestampMs, 1);
    else if (timestampMs === this.lastAtMs) this.lastCount += 1;
    return true;
  }

  private restart(atMs: number, count: number): void {
    this.lastAtMs = atMs;
    this.lastCount = count;
  }
}
