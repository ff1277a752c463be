import { closeSync, constants, fstatSync, openSync } from 'node:fs';
import { type OnReadOpts, Socket } from 'node:net';
import { finished } from 'node:stream';
import { LINK_PIPES } from '@skep/helper-containers';

const { O_NOFOLLOW, O_NONBLOCK, O_RDONLY, O_WRONLY } = constants;
/** What a pipe holds. */
const BUFFER_BYTES = 64 * 1024;
const PENDING_BYTES_MAX = 4 * BUFFER_BYTES;

/** Takes bytes, and calls `done` when it no longer needs them. False asks for a pause until the next `drain`. */
export type Sink = (data: Uint8Array, done?: () => void) => boolean;

/** The worker's ends of the named pipes in a helper container. */
export class HelperPipes {
  private readonly input: Socket;
  private readonly outputFd: number;
  private isOutputTaken = false;

  /** `root` is the container's root directory. Throws unless the helper has both pipes open. */
  constructor(root: string) {
    const fd = openPipe(root + LINK_PIPES.input, O_WRONLY);
    this.input = new Socket({ fd, readable: false }).on('error', () => undefined);
    try {
      this.outputFd = openPipe(root + LINK_PIPES.output, O_RDONLY);
    } catch (error) {
      this.input.destroy();
      throw error;
    }
  }

  /** For what the peer sends. */
  readonly write: Sink = (data, done) => writeTo(this.input, data, done);

  /** Sends the helper's output to the peer. The end of the peer is the end of the helper's input. */
  join(peer: Socket): void {
    this.isOutputTaken = true;
    const onread = readingInto((data, done) => writeTo(peer, data, done));
    const output = new Socket({ fd: this.outputFd, writable: false, onread });
    follow(
      output.on('error', () => undefined),
      peer,
    );
    follow(peer, this.input);
    finished(peer, () => output.destroy());
  }

  close(): void {
    this.input.destroy();
    if (!this.isOutputTaken) closeSync(this.outputFd);
    this.isOutputTaken = true;
  }
}

/** A socket's option that reuses its buffers. A new one for each read costs more CPU time than the encryption. */
export function readingInto(sink: Sink): OnReadOpts {
  const free: Uint8Array[] = [];
  return {
    buffer: () => free.pop() ?? Buffer.allocUnsafeSlow(BUFFER_BYTES),
    callback: (sizeBytes, buffer) => sink(buffer.subarray(0, sizeBytes), () => free.push(buffer)),
  };
}

/** What `to` no longer takes is dropped, so that the last bytes in the other direction still arrive. */
function writeTo(to: Socket, data: Uint8Array, done?: () => void): boolean {
  if (to.writable) return to.write(data, done) || to.writableLength < PENDING_BYTES_MAX;
  done?.();
  return true;
}

function follow(from: Socket, to: Socket): void {
  for (const event of ['drain', 'close']) to.on(event, () => from.resume());
  finished(from, { writable: false }, () => to.end());
  from.resume();
}

function openPipe(path: string, access: number): number {
  const fd = openSync(path, access | O_NONBLOCK | O_NOFOLLOW);
  if (fstatSync(fd).isFIFO()) return fd;
  closeSync(fd);
  throw new Error(`${path} is not a pipe`);
}
