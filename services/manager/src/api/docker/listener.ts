import { once } from 'node:events';
import { type IncomingMessage, type Server, ServerResponse } from 'node:http';
import type { Server as TlsServer } from 'node:https';
import type { Socket } from 'node:net';
import type { Duplex } from 'node:stream';
import type { SecureContextOptions, TLSSocket } from 'node:tls';
import type { Logger } from '@skep/ports';
import { ConnectionShares } from './connection-shares.ts';
import type { CallOrigin } from './docker-call.ts';

/** Of one TLS port. Anyone on the network can open them. */
const TLS_CONNECTIONS_MAX = 1_024;

/** Answers one request. `upgraded` is the connection of a request with an Upgrade header. */
export type Edge<Origin = CallOrigin> = (
  request: IncomingMessage,
  response: ServerResponse,
  origin: Origin,
  upgraded?: Duplex,
) => void;

export interface TlsListener {
  /** For the connections that follow. */
  readonly setSecureContext: (context: SecureContextOptions) => void;
  readonly close: () => Promise<void>;
}

/** An edge costs time and memory, and many managers never get a request, so `edge` may load it at the first. */
export function serveEdge<Origin>(
  server: Server,
  edge: () => Promise<Edge<Origin>>,
  originOf: (socket: Socket) => Origin,
  logger: Logger,
): Server {
  const answer = (request: IncomingMessage, response: ServerResponse, upgraded?: Socket): void => {
    const origin = originOf(request.socket);
    edge().then(
      (serve) => request.socket.destroyed || serve(request, response, origin, upgraded),
      (error: unknown) => {
        logger.error('http-edge-not-loaded', { error });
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

/** A connection counts towards its address, until `userOf` names its user. Rejects if the port is taken. */
export async function listenOn(
  server: TlsServer,
  address: string,
  userOf?: (socket: TLSSocket) => string | undefined,
): Promise<TlsListener> {
  const shares = new ConnectionShares(TLS_CONNECTIONS_MAX);
  server.on('connection', (socket: Socket) => shares.add(remoteAddressOf(socket), socket, socket.remoteAddress ?? ''));
  server.on('secureConnection', (socket) => shares.assign(remoteAddressOf(socket), userOf?.(socket)));
  const close = closerOf(server);
  const [, host, port] = /^\[?(.*?)\]?:(\d+)$/.exec(address) ?? [];
  await once(server.listen({ host, port: Number(port) }), 'listening');
  return { setSecureContext: (next) => server.setSecureContext(next), close };
}

export function remoteAddressOf({ remoteFamily, remoteAddress, remotePort }: Socket): string {
  return `${remoteFamily === 'IPv6' ? `[${remoteAddress}]` : remoteAddress}:${remotePort}`;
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
export function closerOf(server: Server): () => Promise<void> {
  const sockets = new Set<Socket>();
  server.on('connection', (socket) => sockets.add(socket.once('close', () => sockets.delete(socket))));
  return async () => {
    const closed = once(server.close(), 'close');
    for (const socket of sockets) socket.destroy();
    await closed;
  };
}
