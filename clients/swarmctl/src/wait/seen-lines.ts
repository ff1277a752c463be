import type { LogLine } from '@skep/contracts';

/** How far the log of one task has been read. */
interface Position {
  readonly lastAtMs: number;
  /** Lines that bear this very time: several may share one. */
  readonly count: number;
}

/**
 * Tells lines that were seen from new ones when the logs of tasks are read from their beginning more than once. A log
 * is in the order of its times, so the last one and the number of lines that share it are all there is to remember.
 */
export class SeenLines {
  private readonly seen = new Map<string, Position>();
  private reading = new Map<string, Position>();

  /** The logs are read from their beginning once more. */
  restart(): void {
    this.reading = new Map();
  }

  /** Whether the line has not been seen before. Each line of a reading is to be asked about once, in its order. */
  isNew({ taskId, timestampMs }: LogLine): boolean {
    const here = advance(this.reading.get(taskId), timestampMs);
    this.reading.set(taskId, here);
    const seen = this.seen.get(taskId);
    const isNew =
      seen === undefined ||
      here.lastAtMs > seen.lastAtMs ||
      (here.lastAtMs === seen.lastAtMs && here.count > seen.count);
    if (isNew) this.seen.set(taskId, here);
    return isNew;
  }
}

function advance(before: Position | undefined, atMs: number): Position {
  if (before === undefined || atMs > before.lastAtMs) return { lastAtMs: atMs, count: 1 };
  return { lastAtMs: before.lastAtMs, count: before.count + 1 };
}
