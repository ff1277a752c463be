import { createInterface } from 'node:readline';
import type { Readable } from 'node:stream';
import { decodeMessage } from './buildkit-messages.ts';

/** A line of the engine's build output. BuildKit's progress is a Trace in base64. */
interface BuildMessage {
  readonly id?: string;
  readonly stream?: string;
  readonly error?: string;
  readonly aux?: string | { readonly ID?: string };
}

interface Trace {
  readonly steps: readonly {
    readonly digest: string;
    readonly name: string;
    readonly cached: boolean;
    readonly started: object | null;
    readonly completed: object | null;
  }[];
  readonly outputs: readonly { readonly step: string; readonly stream: number; readonly data: Uint8Array }[];
}

/** Prints the progress of either builder, and returns the image's ID. Throws the build's error. */
export async function followBuild(input: Readable, print: (line: string) => void): Promise<string> {
  const printer = new TracePrinter(print);
  let imageId: string | undefined;
  try {
    for await (const line of createInterface({ input })) {
      if (!line.startsWith('{')) continue;
      const { id, stream = '', error, aux } = JSON.parse(line) as BuildMessage;
      if (error !== undefined) throw new Error(error);
      printLines(stream, print);
      if (typeof aux !== 'string') imageId = aux?.ID ?? imageId;
      else if (id === 'moby.buildkit.trace') printer.add(Buffer.from(aux, 'base64'));
    }
  } finally {
    printer.flush();
  }
  if (imageId === undefined) throw new Error('the engine reported no image.');
  return imageId;
}

/** Prints BuildKit's progress in whole lines, so that a secret that arrives in pieces can be masked. */
export class TracePrinter {
  private readonly print: (line: string) => void;
  private readonly shown = new Set<string>();
  /** By step and stream. BuildKit limits the size of a step's output. */
  private readonly unfinished = new Map<string, Buffer>();

  constructor(print: (line: string) => void) {
    this.print = print;
  }

  add(trace: Uint8Array): void {
    const { steps, outputs } = decodeMessage<Trace>('Trace', trace);
    for (const { digest, name, cached, started } of steps) {
      if (started === null || this.shown.has(digest)) continue;
      this.shown.add(digest);
      printLines(cached ? `${name} (cached)` : name, this.print);
    }
    for (const { step, stream, data } of outputs) {
      const key = `${step} ${stream}`;
      const bytes = Buffer.concat([this.unfinished.get(key) ?? Buffer.alloc(0), data]);
      const end = Math.max(bytes.lastIndexOf('\n'), bytes.lastIndexOf('\r')) + 1;
      printLines(bytes.subarray(0, end).toString(), this.print);
      this.unfinished.set(key, bytes.subarray(end));
    }
    for (const { digest, completed } of steps) if (completed !== null) this.flush(digest);
  }

  /** Prints the unfinished lines of one step, or of all. */
  flush(step = ''): void {
    for (const [key, bytes] of this.unfinished) {
      if (key.startsWith(step) && this.unfinished.delete(key)) printLines(bytes.toString(), this.print);
    }
  }
}

function printLines(text: string, print: (line: string) => void): void {
  for (const line of text.split('\n')) if (line.trim() !== '') print(line.trimEnd());
}
