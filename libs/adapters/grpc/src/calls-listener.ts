import { once } from 'node:events';
import { createServer, type Server, type Socket } from 'node:net';
import { MessageSocket } from './message-socket.ts';
import type { SocketPlacement } from './unix-socket.ts';

/** The unix socket that LocalChannels connect to. */
export class CallsListener {
  private readonly placement: SocketPlacement;
  private readonly server: Server;
  private readonly sockets = new Set<Socket>();

  constructor(placement: SocketPlacement, serve: (stream: MessageSocket) => void) {
    this.placement = placement;
    this.server = createServer((socket) => {
      this.sockets.add(socket.once('close', () => this.sockets.delete(socket)));
      serve(new MessageSocket(socket));
    });
  }

  async listen(): Promise<void> {
    await once(this.server.listen(this.placement.bindPath), 'listening');
    await this.placement.publish();
  }

  /** Takes no more connections, and resolves when the last one has closed. */
  drain(): Promise<unknown> {
    return new Promise((resolve) => this.server.close(resolve));
  }

  async close(): Promise<void> {
    for (const socket of this.sockets) socket.destroy();
    await this.placement.remove();
  }
}
