import { addAbortListener, once } from 'node:events';
import { createServer, type Server } from 'node:http';
import { createServer as createTlsServer } from 'node:https';
import type { Socket } from 'node:net';
import { type Duplex, duplexPair } from 'node:stream';
import type { SecureContextOptions, TLSSocket } from 'node:tls';
import { prepareSocket, userOfCertificate } from '@skep/adapter-grpc';
import { mustExist } from '@skep/base';
import type { CallContext } from '@skep/ports';
import type { Backend } from './backend.ts';
import type { CallOrigin } from './docker-call.ts';
import { closerOf, type Edge, listenOn, remoteAddressOf, serveEdge, type TlsListener } from './listener.ts';

/** dockerode repeats the body of a create in the query string. The engine's own limit is the same. */
const HEADER_BYTES_MAX = 1024 * 1024;
const HEADER_DEADLINE_MS = 60_000;
const CONNECTIONS_MAX = 4_096;
/** Anyone on the network can open these connections. */
const TLS_HEADER_BYTES_MAX = 128 * 1024;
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

/** The listeners of this manager's Engine API. Each only establishes who is calling. */
export class DockerServer {
  private readonly backend: Backend;
  private readonly closers: (() => Promise<void>)[] = [];
  private readonly streamOrigins = new WeakMap<Duplex, CallOrigin>();
  private readonly streamServer: Server;
  private dispatch: Promise<Edge> | undefined;

  constructor(backend: Backend) {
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
    this.serve(server, (socket) => tlsOrigin(socket as TLSSocket, clusterId));
    return listenOn(server, address, (socket) => {
      const { caller } = tlsOrigin(socket, clusterId);
      return caller.kind === 'user' ? caller.userId : undefined;
    });
  }

  /** Serves a connection that arrived inside an RPC, for the caller of that RPC. */
  accept(stream: Duplex, { caller, remoteAddress }: CallContext): void {
    this.streamOrigins.set(stream, { caller, remoteAddress, scope: 'cluster' });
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

  private serve(server: Server, originOf: (socket: Socket) => CallOrigin): Server {
    const load = async (): Promise<Edge> => (await import('./dispatch.ts')).createDispatch(this.backend);
    return serveEdge(server, () => (this.dispatch ??= load()), originOf, this.backend.process.logger);
  }
}

function tlsOrigin(socket: TLSSocket, clusterId: string): CallOrigin {
  const remoteAddress = remoteAddressOf(socket);
  const certificate = socket.authorized ? socket.getPeerCertificate() : undefined;
  const user = certificate?.subject && userOfCertificate(certificate, clusterId, remoteAddress);
  return { caller: user ?? { kind: 'anonymous' }, remoteAddress, scope: 'cluster' };
}
