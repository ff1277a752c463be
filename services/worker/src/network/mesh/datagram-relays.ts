import { createSocket, type Socket } from 'node:dgram';
import { once } from 'node:events';
import type { Logger } from '@skep/ports';

/** Clients of one port at a time; the one that was silent for the longest makes room for another. */
const CLIENTS_MAX = 256;

/** For as long the kernel remembers who sent datagrams to whom, by default (nf_conntrack_udp_timeout_stream). */
const IDLE_MS = 120_000;

interface Client {
  /** Sends as the client, and hears what it is answered. */
  readonly socket: Socket;
  readonly timer: NodeJS.Timeout;
}

interface Listening {
  readonly socket: Socket;
  /** By their ports: all are on this node's loopback address. The one heard last is the last. */
  readonly clients: Map<number, Client>;
}

/** Passes datagrams that come to sockets on `[::1]` on to ports of 127.0.0.1, and their answers back. */
export class DatagramRelays {
  private readonly logger: Logger;
  private readonly listening = new Map<number, Listening>();

  constructor(logger: Logger) {
    this.logger = logger;
  }

  /** Port of 127.0.0.1 -> that of the socket which relays to it. */
  get sockets(): ReadonlyMap<number, number> {
    return new Map([...this.listening].map(([to, { socket }]) => [to, socket.address().port]));
  }

  /** Relays to exactly these ports. A socket that cannot be had is reported, and tried again the next time. */
  async reconcile(ports: ReadonlySet<number>): Promise<void> {
    for (const [to, one] of this.listening) if (!ports.has(to)) this.end(to, one);
    for (const to of ports) {
      if (this.listening.has(to)) continue;
      try {
        this.listening.set(to, await this.listen(to));
      } catch (error) {
        this.logger.warn('network.relay-failed', { publishedPort: to, error: String(error) });
      }
    }
  }

  close(): void {
    for (const [to, one] of this.listening) this.end(to, one);
  }

  private end(to: number, { socket, clients }: Listening): void {
    this.listening.delete(to);
    for (const port of clients.keys()) forget(clients, port);
    socket.close();
  }

  private async listen(to: number): Promise<Listening> {
    const socket = createSocket({ type: 'udp6', ipv6Only: true });
    const clients: Listening['clients'] = new Map();
    socket.bind(0, '::1');
    try {
      await once(socket, 'listening');
    } catch (error) {
      socket.close();
      throw error;
    }
    socket.on('error', (error) => this.logger.warn('network.relay-failed', { error: String(error) }));
    socket.on('message', (datagram, { port }) => {
      // Sending to port 0 throws, so such a client could not be answered.
      if (port === 0) return;
      const client = clients.get(port) ?? openClient(socket, to, port, () => forget(clients, port));
      clients.delete(port);
      const [longestSilent] = clients.keys();
      if (clients.size >= CLIENTS_MAX && longestSilent !== undefined) forget(clients, longestSilent);
      clients.set(port, client);
      client.timer.refresh();
      client.socket.send(datagram, to, '127.0.0.1');
    });
    return { socket, clients };
  }
}

function openClient(server: Socket, to: number, port: number, onIdle: () => void): Client {
  const socket = createSocket('udp4');
  const timer = setTimeout(onIdle, IDLE_MS).unref();
  // What cannot be sent is lost, as datagrams may be.
  socket.on('error', () => undefined);
  socket.on('message', (datagram, from) => {
    if (from.port !== to) return;
    timer.refresh();
    server.send(datagram, port, '::1');
  });
  return { socket, timer };
}

function forget(clients: Listening['clients'], port: number): void {
  const client = clients.get(port);
  if (client === undefined) return;
  clearTimeout(client.timer);
  client.socket.close();
  clients.delete(port);
}
