import { addAbortListener, once } from 'node:events';
import { createServer, type IncomingMessage, type Server, ServerResponse } from 'node:http';
import { createServer as createTlsServer } from 'node:https';
import type { Socket } from 'node:net';
import { type Duplex, duplexPair } from 'node:stream';
import type { SecureContextOptions, TLSSocket } from 'node:tls';
import { prepareSocket, userOfCertificate } from '@skep/adapter-grpc';
import { mustExist } from '@skep/base';
import type { CallContext } from '@skep/ports';
import type { Backend } from './backend.ts';
import type { CallOrigin } from './docker-call.ts';

/** dockerode repeats the body of a create in the query string. The engine's own limit is the same. */
const HEADER_BYTES_MAX = 1024 * 1024;
const HEADER_DEADLINE_MS = 60_000;
const CONNECTIONS_MAX = 4_096;
/** Anyone on the network can open these connections. */
const TLS_HEADER_BYTES_MAX = 128 * 1024;
const TLS_CONNECTIONS_MAX = 1_024;
const TLS_HANDSHAKE_DEADLINE_MS = 10_000;
const TLS_IDLE_MS = 120_000;

/** Uploads and streams take as long as they take, and clients keep idle connections for later requests. */
const HTTP_OPTIONS = {
  maxHeaderSize: HEADER_BYTES_MAX,
  headersTimeout: HEADER_DEADLINE_MS,
  requestTimeout: 0,
  keepAliveTimeout: 0,
  requireHostHeader: false,
};

/** On the TLS port. Browsers ask for the icon by themselves. */
const DASHBOARD_URL = /^\/(dashboard(\/.*)?|favicon\.ico)?$/;

/** Answers one request. `upgraded` is the connection of a request with an Upgrade header. */
export type Edge = (request: IncomingMessage, response: ServerResponse, origin: CallOrigin, upgraded?: Duplex) => void;

export interface TlsListener {
  /** For the connections that follow. */
  readonly setSecureContext: (context: SecureContextOptions) => void;
  readonly close: () => Promise<void>;
}

/** The listeners of this manager's Engine API and dashboard. Each only establishes who is calling. */
export class DockerServer {
  private readonly backend: Backend;
  private readonly closers: (() => Promise<void>)[] = [];
  private readonly streamOrigins = new WeakMap<Duplex, CallOrigin>();
  private readonly streamServer: Server;
  private dispatch: Promise<Edge> | undefined;
  private dashboard: Promise<Edge> | undefined;
  private readonly loadDashboard: () => Promise<Edge>;

  constructor(backend: Backend, loadDashboard: () => Promise<Edge>) {
    this.loadDashboard = loadDashboard;
    this.backend = backend;
    this.streamServer = this.serve(createServer(HTTP_OPTIONS), (stream) =>
      mustExist(this.streamOrigins.get(stream), 'the caller of a stream'),
    );
  }

  /** Serves admins on a unix socket of mode 0600. Rejects with RpcError when the path is taken. */
  async listenUnix(socketPath: string, scope: CallOrigin['scope']): Promise<void> {
    const placement = await prepareSocket(socketPath);
    const origin = { caller: { kind: 'local' }, remoteAddress: 'local', scope } as const;
    const server = this.serve(createServer(HTTP_OPTIONS), () => origin);
    server.maxConnections = CONNECTIONS_MAX;
    const close = closerOf(server);
    await once(server.listen(placement.bindPath), 'listening');
    await placement.publish();
    this.closers.push(async () => {
      await close();
      await placement.remove();
    });
  }

  /** A client without a user's certificate completes the handshake, and is anonymous. Rejects if the port is taken. */
  async listenTls(address: string, clusterId: string, context: SecureContextOptions): Promise<TlsListener> {
    const server = createTlsServer({
      ...HTTP_OPTIONS,
      ...context,
      maxHeaderSize: TLS_HEADER_BYTES_MAX,
      keepAliveTimeout: TLS_IDLE_MS,
      handshakeTimeout: TLS_HANDSHAKE_DEADLINE_MS,
      requestCert: true,
      rejectUnauthorized: false,
      // The end of an exec's input is a half-close.
      allowHalfOpen: true,
      keepAlive: true,
      keepAliveInitialDelay: TLS_IDLE_MS,
    });
    server.maxConnections = TLS_CONNECTIONS_MAX;
    this.serve(server, (socket) => tlsOrigin(socket as TLSSocket, clusterId));
    const close = closerOf(server);
    const [, host, port] = /^\[?(.*?)\]?:(\d+)$/.exec(address) ?? [];
    await once(server.listen({ host, port: Number(port) }), 'listening');
    return { setSecureContext: (next) => server.setSecureContext(next), close };
  }

  /** Serves a connection that arrived inside an RPC, for the caller of that RPC. */
  accept(stream: Duplex, { caller, remoteAddress }: CallContext): void {
    this.streamOrigins.set(stream, { caller, remoteAddress, scope: 'pool' });
    this.streamServer.emit('connection', stream);
  }

  /** A connection from within this process, for the caller of `context`. It ends when that call does. */
  dial(context: CallContext): Duplex {
    const [near, far] = duplexPair();
    this.accept(far, context);
    near.once('close', () => far.destroy());
    // What the server has finished writing can still be read.
    far.once('close', () => far.writableFinished || near.destroy());
    const listening = addAbortListener(context.signal, () => near.destroy());
    return near.once('close', () => listening[Symbol.dispose]());
  }

  /** Closes the unix sockets. */
  async close(): Promise<void> {
    await Promise.all(this.closers.map((close) => close()));
  }

  /** Each edge costs time and memory, and many managers never get a request. */
  private edgeOf({ url = '', socket }: IncomingMessage): Promise<Edge> {
    if ('encrypted' in socket && DASHBOARD_URL.test(url)) return (this.dashboard ??= this.loadDashboard());
    return (this.dispatch ??= import('./dispatch.ts').then(({ createDispatch }) => createDispatch(this.backend)));
  }

  private serve(server: Server, originOf: (socket: Socket) => CallOrigin): Server {
    const answer = (request: IncomingMessage, response: ServerResponse, upgraded?: Socket): void => {
      const origin = originOf(request.socket);
      this.edgeOf(request).then(
        (edge) => request.socket.destroyed || edge(request, response, origin, upgraded),
        (error: unknown) => {
          this.backend.process.logger.error('docker-api-failed', { error });
          response.destroy();
        },
      );
    };
    return server.on('request', answer).on('upgrade', (request: IncomingMessage, socket: Socket, head: Buffer) => {
      socket.on('error', () => undefined);
      if (head.length > 0) socket.unshift(head);
      answer(request, responseOn(request, socket), socket);
    });
  }
}

function tlsOrigin(socket: TLSSocket, clusterId: string): CallOrigin {
  const host = socket.remoteFamily === 'IPv6' ? `[${socket.remoteAddress}]` : socket.remoteAddress;
  const remoteAddress = `${host}:${socket.remotePort}`;
  const certificate = socket.authorized ? socket.getPeerCertificate() : undefined;
  const user = certificate?.subject && userOfCertificate(certificate, clusterId, remoteAddress);
  return { caller: user ?? { kind: 'anonymous' }, remoteAddress, scope: 'pool' };
}

/** For the answers to an upgrade request other than 101. The connection ends with them. */
function responseOn(request: IncomingMessage, socket: Socket): ServerResponse {
  const response = new ServerResponse(request);
  response.shouldKeepAlive = false;
  response.assignSocket(socket);
  response.once('finish', () => socket.end(() => socket.destroy()));
  return response;
}

/** Closing ends open streams too, which would otherwise keep the process alive. */
function closerOf(server: Server): () => Promise<void> {
  const sockets = new Set<Socket>();
  server.on('connection', (socket) => sockets.add(socket.once('close', () => sockets.delete(socket))));
  return async () => {
    const closed = once(server.close(), 'close');
    for (const socket of sockets) socket.destroy();
    await closed;
  };
}
