import { once } from 'node:events';
import type { Socket } from 'node:net';
import { connect, createServer, type PSKCallbackNegotation, type Server, type TLSSocket } from 'node:tls';
import type { LinkHelper } from '@skep/contracts';
import { OPERATION_LABEL } from '@skep/objects';
import { type ContainerEngine, type Runnable, timeoutSignal } from '@skep/ports';
import { HelperPipes, readingInto, type Sink } from './helper-pipes.ts';

/** Shorter than the leader's wait for the answer, so that it learns the reason. */
const CONNECT_DEADLINE_MS = 4_000;
const OFFER_MS = 15_000;
/** Of idle time, after which TCP asks whether the other node is still there. */
const KEEP_ALIVE_MS = 10_000;
const CONNECTIONS_MAX = 256;
const KEY_BYTES_MIN = 32;
/** Each side sends this first. It fills a packet, so a path that loses large ones fails now and not during the copy. */
const GREETING = Buffer.alloc(10_000);
/** OpenSSL ties a given key to SHA-256, which these two suites use. */
const TLS_OPTIONS = { minVersion: 'TLSv1.3', ciphers: 'TLS_AES_128_GCM_SHA256:TLS_CHACHA20_POLY1305_SHA256' } as const;

export interface LinkAddress {
  readonly host: string;
  readonly port: number;
}

export interface HelperLinksDependencies {
  readonly engine: Pick<ContainerEngine, 'inspectContainer'>;
  /** Where another node listens for links, or this one. Undefined if it is not in the mesh. */
  readonly addressOf: (nodeId?: string) => LinkAddress | undefined;
  /** The root directory of a process. */
  readonly rootOf: (pid: number) => string;
}

interface Offer {
  readonly key: Buffer;
  readonly pipes: HelperPipes;
  readonly timer: NodeJS.Timeout;
}

/**
 * Connects a helper container to one on another node, over TLS with a key that the leader gives to these two nodes for
 * one connection. The node listens only while it expects one. A link ends with either helper.
 */
export class HelperLinks implements Runnable {
  readonly name = 'helper-links';
  private readonly dependencies: HelperLinksDependencies;
  /** By link ID. */
  private readonly offers = new Map<string, Offer>();
  private readonly sockets = new Set<Socket>();
  private listener: { readonly server: Server; readonly listening: Promise<unknown> } | undefined;

  constructor(dependencies: HelperLinksDependencies) {
    this.dependencies = dependencies;
  }

  async run(signal: AbortSignal): Promise<void> {
    if (!signal.aborted) await once(signal, 'abort');
    for (const linkId of this.offers.keys()) this.withdraw(linkId)?.pipes.close();
    for (const socket of this.sockets) socket.destroy();
  }

  /** Resolves once this node listens, or is connected to the one that does. `signal` bounds that only. */
  async open({ containerId, linkId, key: text, listenerNodeId }: LinkHelper, signal: AbortSignal): Promise<void> {
    const { engine, addressOf, rootOf } = this.dependencies;
    const key = Buffer.from(text, 'base64');
    if (key.length < KEY_BYTES_MIN) throw new Error('the key is too short');
    const address = addressOf(listenerNodeId);
    if (address === undefined) throw new Error('the routing mesh does not have both nodes');
    const container = await engine.inspectContainer(containerId, signal);
    if (container?.status !== 'running' || container.labels[OPERATION_LABEL] === undefined) {
      throw new Error(`no helper container "${containerId}" is running`);
    }
    const pipes = new HelperPipes(rootOf(container.pid));
    try {
      if (listenerNodeId === undefined) await this.offer(address, linkId, key, pipes);
      else this.join(await dial(address, { identity: linkId, psk: key }, pipes, signal), pipes);
    } catch (error) {
      this.withdraw(linkId);
      pipes.close();
      throw error;
    }
  }

  private async offer(address: LinkAddress, linkId: string, key: Buffer, pipes: HelperPipes): Promise<void> {
    const timer = setTimeout(() => this.withdraw(linkId)?.pipes.close(), OFFER_MS);
    this.offers.set(linkId, { key, pipes, timer });
    if (this.listener === undefined) {
      const server = this.createServer();
      this.listener = { server, listening: once(server.listen(address), 'listening') };
    }
    await this.listener.listening;
  }

  /** It has no certificate, so a handshake succeeds only with the key of an offer. */
  private createServer(): Server {
    const claims = new WeakMap<TLSSocket, string>();
    const pskCallback = (socket: TLSSocket, linkId: string): Buffer | null => {
      claims.set(socket, linkId);
      return this.offers.get(linkId)?.key ?? null;
    };
    const options = { ...TLS_OPTIONS, pskCallback, allowHalfOpen: true, handshakeTimeout: CONNECT_DEADLINE_MS };
    const server = createServer(options, (socket) => {
      const offer = this.withdraw(claims.get(socket) ?? '');
      if (offer === undefined) socket.destroy();
      else void this.accept(socket, offer.pipes);
    });
    server.maxConnections = CONNECTIONS_MAX;
    return server.on('tlsClientError', (_error, socket) => socket.destroy()).on('error', () => undefined);
  }

  private async accept(socket: TLSSocket, pipes: HelperPipes): Promise<void> {
    const { sink, greeted } = afterGreeting(pipes.write);
    socket.on('data', (data: Buffer) => sink(data) || socket.pause()).on('error', () => undefined);
    try {
      await greeted(socket, timeoutSignal(CONNECT_DEADLINE_MS));
      socket.write(GREETING);
      this.join(socket, pipes);
    } catch {
      // The other node tells the leader.
      socket.destroy();
      pipes.close();
    }
  }

  private withdraw(linkId: string): Offer | undefined {
    const offer = this.offers.get(linkId);
    clearTimeout(offer?.timer);
    this.offers.delete(linkId);
    if (this.offers.size === 0) {
      this.listener?.server.close();
      this.listener = undefined;
    }
    return offer;
  }

  private join(socket: TLSSocket, pipes: HelperPipes): void {
    this.sockets.add(socket);
    socket.setNoDelay(true).setKeepAlive(true, KEEP_ALIVE_MS);
    socket.once('close', () => this.sockets.delete(socket));
    pipes.join(socket);
  }
}

/** The node that connects is the one that receives the data, as only a client's socket can reuse its buffers. */
async function dial(
  address: LinkAddress,
  proof: PSKCallbackNegotation,
  pipes: HelperPipes,
  signal: AbortSignal,
): Promise<TLSSocket> {
  const { sink, greeted } = afterGreeting(pipes.write);
  const options = {
    ...address,
    ...TLS_OPTIONS,
    pskCallback: () => proof,
    // Called only for a server that shows a certificate instead of proving that it has the key.
    checkServerIdentity: () => new Error('the other side does not have the key'),
    rejectUnauthorized: true,
    allowHalfOpen: true,
    onread: readingInto(sink),
  };
  const socket = connect(options, () => socket.write(GREETING)).on('error', () => undefined);
  const deadline = timeoutSignal(CONNECT_DEADLINE_MS);
  try {
    await greeted(socket, AbortSignal.any([signal, deadline]));
    return socket;
  } catch (cause) {
    socket.destroy();
    throw deadline.aborted ? new Error(`${address.host} did not answer`, { cause }) : cause;
  }
}

/** A sink that passes on what follows the greeting, and a wait for that greeting, which a socket's error ends. */
function afterGreeting(next: Sink): {
  readonly sink: Sink;
  readonly greeted: (socket: Socket, signal: AbortSignal) => Promise<unknown>;
} {
  let dueBytes = GREETING.length;
  const { promise, resolve } = Promise.withResolvers<void>();
  const sink: Sink = (data, done) => {
    if (dueBytes === 0) return next(data, done);
    const rest = data.subarray(dueBytes);
    dueBytes -= data.length - rest.length;
    if (dueBytes === 0) resolve();
    return next(rest, done);
  };
  const greeted = async (socket: Socket, signal: AbortSignal): Promise<void> => {
    const settled = new AbortController();
    const ended = once(socket, 'end', { signal: AbortSignal.any([signal, settled.signal]) }).then(() => {
      throw new Error('the connection was closed');
    });
    await Promise.race([promise, ended]).finally(() => settled.abort());
  };
  return { sink, greeted };
}
