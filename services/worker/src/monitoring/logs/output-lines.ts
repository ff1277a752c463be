import type { OutputLine, PublishedLine } from '@skep/contracts';

/** What a line costs besides its text, so that empty lines count too. */
const LINE_OVERHEAD_BYTES = 16;

/** Assigns archive positions to a log's lines. Rereading from any millisecond yields the same positions. */
export class LinePositions {
  private positionMs = 0;
  private positionCount = 0;

  next({ timestampMs, stream, data, details = '' }: Omit<PublishedLine, 'taskId'>): OutputLine {
    this.positionCount = timestampMs > this.positionMs ? 0 : this.positionCount + 1;
    this.positionMs = Math.max(this.positionMs, timestampMs);
    return { positionMs: this.positionMs, positionCount: this.positionCount, timestampMs, stream, data, details };
  }
}

export function lineBytes({ data, details }: OutputLine): number {
  return LINE_OVERHEAD_BYTES + data.length + details.length;
}
