import type { Readable, Writable } from 'node:stream';
import { escapeLine, escapeText } from './escape.ts';

/** Where a command writes. */
export interface TextSink {
  /** Escapes control characters other than line feeds and tabs. */
  write(text: string): void;
  /** Writes unchanged: for container output, raw values and cursor movement. */
  writeRaw(data: string | Uint8Array): void;
  /** True for a terminal that shows colour and lets lines be overwritten. */
  readonly isTty: boolean;
  /** Width of the terminal in characters; a default when there is none. */
  readonly columns: number;
  /** Height of the terminal in lines, if it is known. */
  readonly rows?: number | undefined;
}

/** The process's own streams, for commands that relay bytes with back-pressure. The extra members are a terminal's. */
export interface RawStreams {
  readonly input: Readable & { readonly isTTY?: boolean; setRawMode?(isRaw: boolean): unknown };
  readonly out: Writable & { readonly rows?: number; readonly columns?: number };
  readonly err: Writable;
}

/** A command's input, output and environment. Tests supply their own. */
export interface Terminal {
  readonly out: TextSink;
  readonly err: TextSink;
  /**
   * Makes the command end when the reader of its output goes away. By default it finishes its work without output, so
   * that its exit code is true.
   * - succeed: its output is all that it does.
   * - fail: it runs a user's command, which may never end. It gets a moment to finish, and then exits with 141.
   */
  endOnBrokenPipe?(outcome: 'succeed' | 'fail'): void;
  readonly environment: Readonly<Record<string, string | undefined>>;
  /** Milliseconds since the epoch. */
  now(): number;
  /** Standard input as bytes. Reading stops once there are more than `bytesMax`. */
  readInputBytes(bytesMax?: number): Promise<Uint8Array>;
  /**
   * One line from the user, not shown while it is typed when `hidden`; undefined when there is no terminal to ask on.
   */
  ask(question: string, options?: { readonly hidden?: boolean }): Promise<string | undefined>;
  raw(): RawStreams;
  /**
   * Runs what ends by itself when the user presses Ctrl-C: its signal aborts. Elsewhere Ctrl-C ends the process.
   * SIGTERM, SIGHUP and `endOnBrokenPipe` abort it too, and end the process once it has cleaned up.
   */
  interruptible<T>(run: (interrupted: AbortSignal) => Promise<T>): Promise<T>;
}

/** A sink over a stream that writes whatever it is given. */
export function escapingSink(stream: Omit<TextSink, 'write'>): TextSink {
  return { ...stream, write: (text) => stream.writeRaw(escapeText(text)) };
}

/** Exactly one line, with its end: line breaks in the text are escaped. */
export function printLine(sink: TextSink, line = ''): void {
  sink.write(`${escapeLine(line)}\n`);
}
