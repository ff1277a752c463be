import { Worker } from 'node:worker_threads';

/** A part of a piece that is to be filled from a file. */
export interface Gap {
  /** A character for each byte, because a name need not be UTF-8. */
  readonly name: string;
  /** In the file. */
  readonly position: number;
  /** In the piece. */
  readonly offset: number;
  readonly length: number;
}

interface Job {
  readonly root: string;
  readonly piece: Uint8Array<ArrayBuffer>;
  readonly gaps: readonly Gap[];
}

/**
 * Reads a layer's files in a thread. Asynchronous calls would take several times as long for small files, and
 * synchronous ones in the main thread would stop a worker's heartbeats while the disk is busy.
 */
export class FileReader {
  private static shared: FileReader | undefined;
  private readonly thread: Worker;
  /** The thread answers in order. */
  private readonly waiting: ((result: Uint8Array | string) => void)[] = [];
  private userCount = 0;
  private failure: string | undefined;

  private constructor() {
    const resourceLimits = { maxYoungGenerationSizeMb: 2 };
    this.thread = new Worker(`(${serveJobs.toString()})()`, { eval: true, execArgv: [], resourceLimits });
    this.thread.on('message', (result: Uint8Array | string) => this.waiting.shift()?.(result));
    this.thread.on('error', (error: Error) => (this.failure = error.message));
    this.thread.once('exit', () => {
      this.failure ??= 'the thread that reads files has ended';
      for (const settle of this.waiting.splice(0)) settle(this.failure);
    });
  }

  /** Concurrent transfers share a thread, which ends when each has called `release`. */
  static acquire(): FileReader {
    const reader = (FileReader.shared ??= new FileReader());
    reader.userCount += 1;
    return reader;
  }

  release(): void {
    this.userCount -= 1;
    if (this.userCount > 0) return;
    FileReader.shared = undefined;
    void this.thread.terminate();
  }

  /** `piece` must have its own memory, which moves to the result. */
  async fill(root: string, piece: Buffer<ArrayBuffer>, gaps: readonly Gap[]): Promise<Buffer> {
    if (this.failure !== undefined) throw new Error(this.failure);
    this.thread.postMessage({ root, piece, gaps } satisfies Job, [piece.buffer]);
    const result = await new Promise<Uint8Array | string>((resolve) => this.waiting.push(resolve));
    if (typeof result === 'string') throw new Error(result);
    return Buffer.from(result.buffer, result.byteOffset, result.length);
  }
}

/**
 * A layer's files are untrusted, so it follows no link, and opens no device or pipe. It runs from its source text, so
 * it must refer to nothing outside itself.
 */
function serveJobs(): void {
  const fs = process.getBuiltinModule('node:fs');
  const { posix } = process.getBuiltinModule('node:path');
  const { parentPort } = process.getBuiltinModule('node:worker_threads');
  parentPort?.on('message', ({ root, piece, gaps }: Job) => {
    const directories = new Set<string>();
    try {
      for (const { name, position, offset, length } of gaps) {
        const missing = `the file "${Buffer.from(name, 'latin1').toString()}" is missing or incomplete`;
        const parts = posix.normalize(`/${name}`).split('/').slice(1);
        let path = Buffer.from(root).toString('latin1');
        for (const part of parts.slice(0, -1)) {
          path += `/${part}`;
          if (!directories.has(path) && !fs.lstatSync(Buffer.from(path, 'latin1')).isDirectory())
            throw new Error(missing);
          directories.add(path);
        }
        const bytes = Buffer.from(`${path}/${parts.at(-1)}`, 'latin1');
        if (!fs.lstatSync(bytes).isFile()) throw new Error(missing);
        const file = fs.openSync(bytes, 'r');
        try {
          if (fs.readSync(file, piece, offset, length, position) < length) throw new Error(missing);
        } finally {
          fs.closeSync(file);
        }
      }
      parentPort.postMessage(piece, [piece.buffer]);
    } catch (error) {
      parentPort.postMessage((error as Error).message);
    }
  });
}
