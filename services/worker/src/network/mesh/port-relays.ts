import { randomInt } from 'node:crypto';
import { createConnection, createServer, type Server, type Socket } from 'node:net';
import type { Logger } from '@skep/ports';
import type { HostListener, RelayedPort } from './mesh-port.ts';
import { renderProxyHeader, type SocketEnd } from './proxy-header.ts';
import { chooseTarget } from '../model/spread.ts';

/** The most connections relayed at once. Further ones are reset. Each has two sockets and buffers up to 128 KiB. */
const CONNECTIONS_MAX = 4_096;

/** A local replica answers at once, or if its queue is full, after one retransmission (RFC 6298: 1 s). */
const CONNECT_TIMEOUT_MS = 3_000;

/** How many replicas are tried in turn for one connection. */
const ATTEMPTS_MAX = 3;

/** The idle time after which TCP keepalive probes start, to detect clients that have disappeared. */
const KEEP_ALIVE_MS = 60_000;

interface Listening {
  readonly server: Server;
  readonly port: number;
  plan: RelayedPort;
}

/**
 * Proxies connections on published ports that use the PROXY protocol to this node's replicas, prepending a header with
 * the client's real address. The mesh redirects them to a socket here, with the source address preserved.
 *
 * An unpublished port accepts no new connections, while open ones run to their end. Unlike the rest of the data plane,
 * these connections pass through the worker process and end with it.
 */
export class PortRelays {
  private readonly logger: Logger;
  /** The address to listen on. */
  private readonly address: string;
  /** The destination address that the PROXY header reports. */
  private readonly nodeAddress: string;
  private readonly listening = new Map<number, Listening>();
  private readonly connections = new Set<Socket>();

  constructor(options: { readonly logger: Logger; readonly address: string; readonly nodeAddress: string }) {
    this.logger = options.logger;
    this.address = options.address;
    this.nodeAddress = options.nodeAddress;
  }

  /** Published port -> the socket that relays it. */
  get sockets(): ReadonlyMap<number, { readonly address: string; readonly port: number }> {
    return new Map([...this.listening].map(([published, { port }]) => [published, { address: this.address, port }]));
  }

  get listeners(): HostListener[] {
    return [...this.listening.values()].map(({ port }) => ({ protocol: 'tcp', address: this.address, port }));
  }

  /** Relays exactly these ports. A socket that cannot be opened is logged, and retried on the next call. */
  async reconcile(ports: readonly RelayedPort[]): Promise<void> {
    const wanted = new Map(ports.map((port) => [port.publishedPort, port]));
    for (const [published, { server }] of this.listening) {
      if (wanted.has(published)) continue;
      this.listening.delete(published);
      server.close();
    }
    for (const [published, plan] of wanted) {
      const present = this.listening.get(published);
      if (present !== undefined) {
        present.plan = plan;
        continue;
      }
      try {
        this.listening.set(published, await this.listen(plan));
      } catch (error) {
        this.logger.warn('network.relay-failed', { publishedPort: published, error: String(error) });
      }
    }
  }

  /** Closes all listeners and connections. */
  close(): void {
    for (const { server } of this.listening.values()) server.close();
    this.listening.clear();
    for (const connection of this.connections) connection.destroy();
  }

  private listen(plan: RelayedPort): Promise<Listening> {
    return new Promise((resolve, reject) => {
      // Do not read from the client until a replica is connected.
      const server = createServer({ allowHalfOpen: true, pauseOnConnect: true, noDelay: true }, (client) => {
        this.relay(client, this.listening.get(plan.publishedPort)?.plan ?? plan).catch((error: unknown) => {
          this.logger.warn('network.relay-failed', { publishedPort: plan.publishedPort, error: String(error) });
          client.destroy();
        });
      });
      server.once('error', reject);
      server.listen({ host: this.address, port: 0, backlog: 511 }, () => {
        server.on('error', (error) => this.logger.warn('network.relay-failed', { error: String(error) }));
        const bound = server.address();
        resolve({ server, port: typeof bound === 'object' && bound !== null ? bound.port : 0, plan });
      });
    });
  }

  private async relay(client: Socket, plan: RelayedPort): Promise<void> {
    client.on('error', () => client.destroy());
    const { remoteAddress, remotePort } = client;
    // A connection that was reset before it was accepted has no peer address.
    if (remoteAddress === undefined || remotePort === undefined || this.connections.size >= CONNECTIONS_MAX) {
      client.resetAndDestroy();
      return;
    }
    this.connections.add(client);
    client.once('close', () => this.connections.delete(client));
    client.setKeepAlive(true, KEEP_ALIVE_MS);
    const from: SocketEnd = { address: remoteAddress, port: remotePort };
    const replica = await this.connect(plan, from.address);
    if (replica === undefined || client.destroyed) {
      replica?.destroy();
      // Reset, as the mesh does for a port without a replica.
      client.resetAndDestroy();
      return;
    }
    const { version, publishedPort: port } = plan;
    if (version !== undefined) replica.write(renderProxyHeader(version, from, { address: this.nodeAddress, port }));
    join(client, replica);
  }

  private async connect(plan: RelayedPort, clientAddress: string): Promise<Socket | undefined> {
    let candidates = plan.backends;
    for (let attempt = 0; attempt < ATTEMPTS_MAX; attempt += 1) {
      const targets = candidates.map(({ taskId, weight, address }) => ({ key: taskId, weight, to: address }));
      const chosen = chooseTarget(targets, plan.staysWithClient ? clientAddress : randomInt(2 ** 32));
      if (chosen === undefined) return undefined;
      const socket = await connectTo(chosen.to, plan.targetPort);
      if (socket !== undefined) return socket;
      candidates = candidates.filter(({ address }) => address !== chosen.to);
    }
    return undefined;
  }
}

function connectTo(host: string, port: number): Promise<Socket | undefined> {
  return new Promise((resolve) => {
    const socket = createConnection({ host, port, allowHalfOpen: true, noDelay: true });
    const timer = setTimeout(() => give(undefined), CONNECT_TIMEOUT_MS);
    const give = (connected: Socket | undefined): void => {
      clearTimeout(timer);
      socket.removeAllListeners();
      socket.on('error', () => socket.destroy());
      if (connected === undefined) socket.destroy();
      resolve(connected);
    };
    socket.once('connect', () => give(socket));
    socket.once('error', () => give(undefined));
  });
}

/** Pipes both directions. A half-close is passed on to the other socket, and an error resets it. */
function join(client: Socket, replica: Socket): void {
  client.pipe(replica);
  replica.pipe(client);
  const follow = (one: Socket, other: Socket): void => {
    one.on('error', () => other.resetAndDestroy());
    one.once('close', () => {
      // When one side closes, end the other after flushing what was already read.
      if (!other.destroyed && !other.writableEnded) other.end();
      if (one.errored !== null && !other.destroyed) other.resetAndDestroy();
    });
  };
  follow(client, replica);
  follow(replica, client);
}
