import type { Readable } from 'node:stream';
import { TRAFFIC_LINE } from './restic-scripts.ts';

/** A restic that waits for an answer still reads and writes a little: it refreshes its lock, and prints its status. */
const ACTIVE_BYTES_MIN = { read: 256 * 1024, written: 16 * 1024 ** 2 };

export interface SilenceOptions {
  readonly limitMs: number;
  readonly onSilence: () => void;
  readonly onActivity?: (() => void) | undefined;
  /** With the bytes that restic has written. */
  readonly onWritten?: ((bytes: number) => void) | undefined;
}

/** Notices that a restic no longer reads or writes, be it the repository or the files of a volume. */
export class SilenceWatch {
  /** restic's output. While some of it is unread, restic waits for its reader and not for the repository. */
  output: Pick<Readable, 'readableLength'> | undefined;
  private readonly options: SilenceOptions;
  private readonly timer: NodeJS.Timeout;
  private active = { read: 0, written: 0 };

  constructor(options: SilenceOptions) {
    this.options = options;
    this.timer = setTimeout(() => {
      if ((this.output?.readableLength ?? 0) > 0) this.timer.refresh();
      else options.onSilence();
    }, options.limitMs);
  }

  /** Takes a line of restic's stderr. False if that is not about its traffic. */
  take(line: string): boolean {
    const [, input, output] = TRAFFIC_LINE.exec(line) ?? [];
    if (input === undefined) return false;
    // What follows restic in its helper, such as a wait for the reader of its output, does not wait for the repository.
    if (input === '') this.timer.refresh();
    else this.count({ read: Number(input), written: Number(output) });
    return true;
  }

  end(): void {
    clearTimeout(this.timer);
  }

  private count(now: SilenceWatch['active']): void {
    this.options.onWritten?.(now.written);
    if ((['read', 'written'] as const).some((key) => now[key] - this.active[key] >= ACTIVE_BYTES_MIN[key])) {
      this.active = now;
      this.timer.refresh();
      this.options.onActivity?.();
    }
  }
}
