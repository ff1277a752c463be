import { createSocket, type Socket } from 'node:dgram';
import { once } from 'node:events';
import type { Logger } from '@skep/ports';

/** The most clients per port. The least recently active one is evicted for a new one. */
const CLIENTS_MAX = 256;

/** The kernel's default timeout for UDP flows (nf_conntrack_udp_timeout_stream). */
const IDLE_MS = 120_000;

interface Client {
  /** Sends on behalf of the client, and receives its replies. */
  readonly socket: Socket;
  readonly timer: NodeJS.Timeout;
}

interface Listening {
  readonly socket: Socket;
  /** By source port, since all clients are on the loopback address. Least recently active first. */
  readonly clients: Map<number, Client>;
}

/** Relays datagrams from sockets on `[::1]` to ports on 127.0.0.1, and the replies back. */
export class DatagramRelays {
  private readonly logger: Logger;
  private readonly listening = new Map<number, Listening>();

  constructor(logger: Logger) {
    this.logger = logger;
  }

  /** Port on 127.0.0.1 -> the port of the socket that relays to it. */
  get sockets(): ReadonlyMap<number, number> {
    return new Map([...this.listening].map(([to, { socket }]) => [to, socket.address().port]));
  }

  /** Relays to exactly these ports. A socket that cannot be opened is logged, and retried on the next call. */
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
  // Ignore send errors, since UDP may lose datagrams anyway.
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
