import type { Socket } from 'node:net';
import { Duplex } from 'node:stream';
import { MESSAGE_SIZE_BYTES_MAX } from './limits.ts';

const PREFIX_BYTES = 4;

/**
 * Messages on a unix socket, each after its length in four big-endian bytes. It stands in for a stream of grpc-js, on
 * either side. The socket's end, a cut message and one over the limit all end the reading, and cancel the stream.
 */
export class MessageSocket extends Duplex {
  cancelled = false;
  private readonly socket: Socket;
  /** Of the message whose prefix has been read. */
  private length: number | undefined;
  private isWanted = false;

  constructor(socket: Socket) {
    super({ objectMode: true });
    this.socket = socket;
    socket.on('readable', () => this.readMessages()).on('error', () => undefined);
    socket.once('close', () => {
      this.cancelled = true;
      this.push(null);
      this.emit('cancelled');
    });
    this.on('error', () => this.cancel());
  }

  cancel(): void {
    this.socket.destroy();
  }

  override _read(): void {
    this.isWanted = true;
    this.readMessages();
  }

  override _write(message: Buffer, _encoding: string, done: () => void): void {
    const prefix = Buffer.alloc(PREFIX_BYTES);
    prefix.writeUInt32BE(message.length);
    this.socket.write(Buffer.concat([prefix, message]), () => done());
  }

  override _final(done: () => void): void {
    this.socket.destroySoon();
    done();
  }

  private readMessages(): void {
    while (this.isWanted && !this.cancelled) {
      this.length ??= this.readExactly(PREFIX_BYTES)?.readUInt32BE();
      if (this.length === undefined) return;
      if (this.length > MESSAGE_SIZE_BYTES_MAX) return this.cancel();
      const message = this.readExactly(this.length);
      if (message === undefined) return;
      this.length = undefined;
      this.isWanted = this.push(message);
    }
  }

  /** At its end, a socket returns fewer bytes than it was asked for. */
  private readExactly(count: number): Buffer | undefined {
    const bytes = count === 0 ? Buffer.alloc(0) : (this.socket.read(count) as Buffer | null);
    return bytes?.length === count ? bytes : undefined;
  }
}
