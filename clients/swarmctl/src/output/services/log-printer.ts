import type { LogLine } from '@skep/contracts';
import type { TextSink } from '../../cli/terminal.ts';
import { escapeLine } from '../../cli/escape.ts';

export interface LogPrinterOptions {
  readonly timestamps: boolean;
  /** What stands before a line: "web.1.ID@node    | "; empty for nothing. */
  readonly prefixOf: (line: LogLine) => Promise<string>;
  /** The stream ends by itself, so the rest of a long line is certain to come or not. */
  readonly isFinite?: boolean;
}

/** The engine cuts long lines into pieces of this size. A shorter piece without a line end is a container's last. */
const PIECE_BYTES = 16 * 1024;
/** Bounds on holding back the start of long lines: in all, and while following. */
const HELD_BYTES_MAX = 256 * 1024 * 1024;
const HELD_MS_MAX = 1_000;
const NEWLINE = 0x0a;

/** The pieces of one line that are not printed yet. */
interface HeldLine {
  /** The task that printed it. */
  readonly taskId: string;
  readonly sink: TextSink;
  readonly head: string;
  readonly pieces: Uint8Array[];
  readonly timer: NodeJS.Timeout | undefined;
}

/**
 * Prints lines as Docker does: time first, then whose line it is, its details, and the container's bytes unchanged;
 * what a container wrote to its error output goes to ours. The pieces of a long line are held until its end, so that
 * other tasks' lines do not split it.
 */
export class LogPrinter {
  private readonly sinks: Readonly<Record<LogLine['stream'], TextSink>>;
  private readonly options: LogPrinterOptions;
  /** By task and stream. */
  private readonly held = new Map<string, HeldLine>();
  private heldBytes = 0;
  /** The line that each sink has begun and not ended. */
  private readonly open = new Map<TextSink, Pick<HeldLine, 'taskId' | 'head'>>();

  constructor(sinks: Readonly<Record<LogLine['stream'], TextSink>>, options: LogPrinterOptions) {
    this.sinks = sinks;
    this.options = options;
  }

  async print(line: LogLine): Promise<void> {
    const key = `${line.taskId} ${line.stream}`;
    const head = await this.head(line);
    const isCut = line.data.at(-1) !== NEWLINE && line.data.length >= PIECE_BYTES;
    const held = this.held.get(key) ?? this.hold(key, line, { head, isCut });
    held.pieces.push(line.data);
    this.heldBytes += line.data.length;
    if (!isCut || this.heldBytes > HELD_BYTES_MAX) this.release(key);
  }

  /** Ends the line that a message of swarmctl's own on this sink would continue. */
  endLine(sink: TextSink): void {
    if (this.open.delete(sink)) sink.writeRaw('\n');
  }

  /** Prints what is held. A last line without an end gets one, unless a program reads the bare output. */
  finish(): void {
    for (const key of [...this.held.keys()]) this.release(key);
    for (const [sink, { head }] of [...this.open]) if (head !== '' || sink.isTty) this.endLine(sink);
  }

  private hold(
    key: string,
    line: LogLine,
    { head, isCut }: { readonly head: string; readonly isCut: boolean },
  ): HeldLine {
    const isTimed = isCut && this.options.isFinite !== true;
    const timer = isTimed ? setTimeout(() => this.release(key), HELD_MS_MAX) : undefined;
    const held = { taskId: line.taskId, sink: this.sinks[line.stream], head, pieces: [], timer };
    this.held.set(key, held);
    return held;
  }

  private release(key: string): void {
    const held = this.held.get(key);
    if (held === undefined) return;
    const { taskId, sink, head, pieces, timer } = held;
    clearTimeout(timer);
    this.held.delete(key);
    this.heldBytes -= pieces.reduce((sum, piece) => sum + piece.length, 0);
    const isContinued = this.open.get(sink)?.taskId === taskId;
    if (!isContinued) this.endLine(sink);
    const bytes = Buffer.concat(isContinued ? pieces : [Buffer.from(head), ...pieces]);
    sink.writeRaw(bytes);
    if (bytes.at(-1) === NEWLINE) this.open.delete(sink);
    else if (bytes.length > 0) this.open.set(sink, { taskId, head });
  }

  private async head(line: LogLine): Promise<string> {
    const time = this.options.timestamps ? `${new Date(line.timestampMs).toISOString()} ` : '';
    const details = line.details === undefined || line.details === '' ? '' : `${line.details} `;
    return escapeLine(`${time}${await this.options.prefixOf(line)}${details}`);
  }
}
