import { once } from 'node:events';
import { createServer, type Socket } from 'node:net';
import type { Duplex } from 'node:stream';

/** Connects to the remote socket. The connection has something to read when it is returned. */
export type Dial = () => Promise<Duplex>;

/** A local socket or named pipe, whose connections lead to another machine. */
export class Relay {
  readonly #dial: Dial;
  readonly #server = createServer((socket) => {
    this.#track(socket);
    this.#turn = this.#turn.then(() => this.#relay(socket));
  });
  readonly #open = new Set<Duplex>();
  /** One dial at a time: gRPC tries again every few seconds, and a firewall may count each login. */
  #turn = Promise.resolve();
  /** Has already reached the manager, and serves the next connection, so that no login is wasted. */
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
    if (this.#open.has(socket) && this.#spare?.destroyed !== false) {
      this.#spare = await this.#dial().then(this.#track.bind(this), () => undefined);
    }
    const remote = this.#spare;
    if (!this.#server.listening) remote?.destroy();
    if (remote === undefined || remote.destroyed || socket.destroyed) return void socket.destroy();
    this.#spare = undefined;
    socket.once('close', () => remote.destroy());
    remote.once('close', () => socket.destroy());
    remote.pipe(socket).pipe(remote);
  }
}

/** Whether the other end sends something before it closes. A manager does, as every HTTP/2 server speaks first. */
export function speaksFirst(stream: Duplex, timeoutMs: number): Promise<boolean> {
  return new Promise((resolve) => {
    if (stream.destroyed) return resolve(false);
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
