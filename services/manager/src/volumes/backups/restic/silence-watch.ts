import type { Readable } from 'node:stream';
import { TRAFFIC_LINE } from './restic-scripts.ts';

/** A restic that waits for an answer still reads a little, such as its lock when it refreshes that. */
const ACTIVE_BYTES_MIN = 256 * 1024;

export interface SilenceOptions {
  readonly limitMs: number;
  readonly onSilence: () => void;
  readonly onActivity?: (() => void) | undefined;
  /** With the bytes that restic has written. */
  readonly onWritten?: ((bytes: number) => void) | undefined;
}

/** Notices that a restic reads nothing any more, from the repository or from the files that it saves. */
export class SilenceWatch {
  /** restic's output. While some of it is unread, restic waits for its reader and not for the repository. */
  output: Pick<Readable, 'readableLength'> | undefined;
  private readonly options: SilenceOptions;
  private readonly timer: NodeJS.Timeout;
  private readBytes = 0;

  constructor(options: SilenceOptions) {
    this.options = options;
    this.timer = setTimeout(() => {
      if ((this.output?.readableLength ?? 0) > 0) this.timer.refresh();
      else options.onSilence();
    }, options.limitMs);
  }

  /** Takes a line of restic's stderr. False if that is not about its traffic. */
  take(line: string): boolean {
    const [, read, written] = TRAFFIC_LINE.exec(line) ?? [];
    if (read === undefined) return false;
    this.options.onWritten?.(Number(written));
    if (Math.abs(Number(read) - this.readBytes) >= ACTIVE_BYTES_MIN) {
      this.readBytes = Number(read);
      this.timer.refresh();
      this.options.onActivity?.();
    }
    return true;
  }

  end(): void {
    clearTimeout(this.timer);
  }
}
