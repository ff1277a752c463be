import { Duplex } from 'node:stream';
import { type DuplexStream, RpcError } from '@skep/ports';
import { noteMoved } from './buffer-garbage.ts';

/** One message of a byte stream. `end` closes its direction only. */
export interface ByteChunk {
  readonly data: Uint8Array;
  readonly end: boolean;
}

/** The two directions of a call that carries bytes. */
export interface ChunkChannel {
  readonly input: AsyncIterator<ByteChunk>;
  write(chunk: ByteChunk): Promise<void>;
  /** Called once, when the stream is destroyed. `isComplete`: both directions had ended. */
  close?(isComplete: boolean): void;
}

export const NO_BYTES = new Uint8Array(0);
const CHUNK_BYTES_MAX = 256 * 1024;

/** A socket over a streaming call, with half-close and back-pressure in both directions. */
export class ByteStream extends Duplex {
  private readonly channel: ChunkChannel;

  constructor(channel: ChunkChannel) {
    super({ allowHalfOpen: true });
    this.channel = channel;
    // A reader or writer learns of a failure from its own operation; an idle stream must not crash the process.
    this.on('error', () => undefined);
  }

  /** Over the caller's side of a call, after the server's first, empty response. Rejects when the server refuses. */
  static async connect(call: DuplexStream<ByteChunk, ByteChunk>): Promise<ByteStream> {
    const stream = ByteStream.open(call);
    await stream.accepted;
    return stream;
  }

  /** As `connect`, but the caller can write at once, which saves a round trip. `accepted` rejects with a refusal. */
  static open(call: DuplexStream<ByteChunk, ByteChunk>): ByteStream & { readonly accepted: Promise<void> } {
    const input = call.responses[Symbol.asyncIterator]();
    const accepted = input.next().then(({ done }) => {
      if (done === true) throw interrupted();
    });
    const stream = new ByteStream({
      input: { next: () => accepted.then(() => input.next()) },
      write: (chunk) => call.write(chunk),
      // Cancelling a complete stream would drop what is still buffered.
      close: (isComplete) => (isComplete ? call.end() : call.cancel()),
    });
    // A reader gets the refusal too.
    accepted.catch(() => undefined);
    return Object.assign(stream, { accepted });
  }

  override _read(): void {
    this.channel.input.next().then(
      (next) => {
        if (next.done === true) return void this.destroy(interrupted());
        const { data, end } = next.value;
        noteMoved(data.length);
        if (data.length > 0) this.push(data);
        if (end) this.push(null);
        else if (data.length === 0) this._read();
      },
      (error: Error) => this.destroy(error),
    );
  }

  override _writev(chunks: { chunk: Buffer }[], done: (error?: Error) => void): void {
    const data = chunks.length === 1 ? chunks[0]?.chunk : Buffer.concat(chunks.map(({ chunk }) => chunk));
    this.send(data ?? NO_BYTES).then(() => done(), done);
  }

  override _final(done: (error?: Error) => void): void {
    this.channel.write({ data: NO_BYTES, end: true }).then(() => done(), done);
  }

  override _destroy(error: Error | null, done: (error: Error | null) => void): void {
    this.channel.close?.(this.readableEnded && this.writableFinished);
    done(error);
  }

  // Node's HTTP agent calls these on a connection that it keeps alive.
  setKeepAlive(): this {
    return this;
  }

  setTimeout(): this {
    return this;
  }

  ref(): this {
    return this;
  }

  unref(): this {
    return this;
  }

  private async send(data: Uint8Array): Promise<void> {
    noteMoved(data.length);
    for (let offset = 0; offset < data.length; offset += CHUNK_BYTES_MAX) {
      await this.channel.write({ data: data.subarray(offset, offset + CHUNK_BYTES_MAX), end: false });
    }
  }
}

/**
 * Copies bytes both ways and passes on a half-close. When one side breaks, the other is destroyed. Resolves when both
 * are closed, with whether both directions ended in order.
 */
export async function splice(a: Duplex, b: Duplex): Promise<boolean> {
  const follow = (from: Duplex, to: Duplex): Promise<boolean> =>
    new Promise((resolve) => {
      const onClose = (): void => {
        const isComplete = from.readableEnded && from.writableFinished;
        // What `from` had sent in full is still delivered.
        if (!from.readableEnded || to.writableFinished) {
          if (!isComplete) to.destroy();
        } else if (!isComplete) to.once('finish', () => to.destroy());
        resolve(isComplete);
      };
      from.on('error', () => undefined);
      if (from.closed) return onClose();
      from.once('close', onClose);
      from.pipe(to);
    });
  return (await Promise.all([follow(a, b), follow(b, a)])).every(Boolean);
}

function interrupted(): RpcError {
  return new RpcError('unavailable', 'The stream was closed by the other side.');
}
