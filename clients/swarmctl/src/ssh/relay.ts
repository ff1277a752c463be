import { once } from 'node:events';
import { createServer, type Socket } from 'node:net';
import type { Duplex } from 'node:stream';

/** Connects to the remote socket. The connection has something to read when it is returned. */
export type Dial = () => Promise<Duplex>;

/** A local socket or named pipe, each of whose connections goes through an `ssh` of its own. */
export class Relay {
  readonly #dial: Dial;
  readonly #server = createServer((socket) => void this.#relay(socket));
  readonly #open = new Set<Duplex>();
  /** Has already reached the manager, and serves the first connection, so that ssh asks for a password only once. */
  #spare: Duplex | undefined;

  private constructor(dial: Dial, spare: Duplex) {
    this.#dial = dial;
    this.#spare = this.#track(spare);
  }

  /** Rejects as the first `dial` does. */
  static async open(localPath: string, dial: Dial): Promise<Relay> {
    const relay = new Relay(dial, await dial());
    try {
      await once(relay.#server.listen(localPath), 'listening');
      return relay;
    } catch (error) {
      relay.close();
      throw error;
    }
  }

  close(): void {
    this.#server.close();
    for (const stream of this.#open) stream.destroy();
  }

  #track<T extends Duplex>(stream: T): T {
    this.#open.add(stream);
    return stream.on('error', () => undefined).once('close', () => this.#open.delete(stream));
  }

  async #relay(socket: Socket): Promise<void> {
    this.#track(socket);
    const spare = this.#spare;
    this.#spare = undefined;
    const remote = spare ?? (await this.#dial().then(this.#track.bind(this), () => undefined));
    if (remote === undefined || remote.destroyed || socket.destroyed) {
      remote?.destroy();
      socket.destroy();
      return;
    }
    socket.once('close', () => remote.destroy());
    remote.once('close', () => socket.destroy());
    remote.pipe(socket).pipe(remote);
  }
}

/** Whether the other end sends something before it closes. A manager does, as every HTTP/2 server speaks first. */
export function speaksFirst(stream: Duplex, timeoutMs: number): Promise<boolean> {
  return new Promise((resolve) => {
    const finish = (): void => {
      clearTimeout(timer);
      stream.off('readable', finish).off('close', finish);
      const hasSpoken = stream.readableLength > 0;
      if (!hasSpoken) stream.destroy();
      resolve(hasSpoken);
    };
    const timer = setTimeout(finish, timeoutMs);
    stream
      .on('error', () => undefined)
      .on('readable', finish)
      .on('close', finish);
  });
}
