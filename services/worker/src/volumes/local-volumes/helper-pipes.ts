import { closeSync, constants, fstatSync, openSync } from 'node:fs';
import { Socket } from 'node:net';
import type { Duplex } from 'node:stream';
import { noteMoved } from '@skep/adapter-grpc';
import { LINK_PIPES } from '@skep/helper-containers';

const { O_NOFOLLOW, O_NONBLOCK, O_RDONLY, O_WRONLY } = constants;

/** The worker's ends of the named pipes in a helper container. */
export class HelperPipes {
  private readonly input: Socket;
  private readonly output: Socket;

  /** `root` is the container's root directory. Throws unless the helper has both pipes open. */
  constructor(root: string) {
    this.input = openPipe(root + LINK_PIPES.input, O_WRONLY);
    try {
      this.output = openPipe(root + LINK_PIPES.output, O_RDONLY);
    } catch (error) {
      this.input.destroy();
      throw error;
    }
  }

  /** Passes bytes both ways with back-pressure. The end of the peer is the end of the helper's input. */
  join(peer: Duplex): void {
    const { input, output } = this;
    output.pipe(peer);
    peer.pipe(input);
    for (const from of [output, peer]) from.on('data', (data: Buffer) => noteMoved(data.length));
    // What a helper no longer reads is dropped, so that its last output still reaches the peer.
    input.once('close', () => peer.unpipe(input).resume());
    peer.once('close', () => {
      output.destroy();
      input.end();
    });
  }

  close(): void {
    this.input.destroy();
    this.output.destroy();
  }
}

function openPipe(path: string, access: number): Socket {
  const fd = openSync(path, access | O_NONBLOCK | O_NOFOLLOW);
  if (!fstatSync(fd).isFIFO()) {
    closeSync(fd);
    throw new Error(`${path} is not a pipe`);
  }
  return new Socket({ fd, readable: access === O_RDONLY, writable: access === O_WRONLY }).on('error', () => undefined);
}
