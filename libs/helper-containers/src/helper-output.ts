import { once } from 'node:events';
import type { Writable } from 'node:stream';
import { StringDecoder } from 'node:string_decoder';
import { FrameSplitter, STDOUT_STREAM } from '@skep/docker-api/stream-frames';

const LINE_LENGTH_MAX = 4_096;
const KEPT_LINES_MAX = 20;

/** Splits a helper's stderr into lines, and keeps the last ones. */
export class ErrorLines {
  private readonly decoder = new StringDecoder();
  private readonly consume: ((line: string) => boolean) | undefined;
  private readonly kept: string[] = [];
  private partial = '';

  /** A line for which `consume` returns true is not kept. */
  constructor(consume?: (line: string) => boolean) {
    this.consume = consume;
  }

  write(data: Buffer): void {
    const lines = (this.partial + this.decoder.write(data)).split(/[\r\n]/);
    this.partial = (lines.pop() ?? '').slice(0, LINE_LENGTH_MAX);
    for (const line of lines) this.take(line.slice(0, LINE_LENGTH_MAX));
  }

  end(): string {
    this.take(this.partial);
    return this.kept.join('\n');
  }

  private take(line: string): void {
    if (line === '' || this.consume?.(line) === true) return;
    if (this.kept.push(line) > KEPT_LINES_MAX) this.kept.shift();
  }
}

/** Separates an engine's multiplexed stream until it ends. Waits while `stdout` is full. */
export async function demultiplex(
  chunks: AsyncIterable<Buffer>,
  to: { readonly stdout: Writable; readonly stderr: ErrorLines },
  signal: AbortSignal,
): Promise<void> {
  const splitter = new FrameSplitter();
  for await (const chunk of chunks) {
    const output: Buffer[] = [];
    for (const { stream, data } of splitter.split(chunk)) {
      if (stream === STDOUT_STREAM) output.push(data);
      else to.stderr.write(data);
    }
    // A frame often has only 4 KiB, and whoever passes the output on pays for each write.
    if (output.length > 0) to.stdout.write(output.length === 1 ? output[0] : Buffer.concat(output));
    if (to.stdout.writableNeedDrain) await once(to.stdout, 'drain', { signal });
  }
}
