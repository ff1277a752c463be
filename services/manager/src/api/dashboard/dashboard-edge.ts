import type { IncomingMessage, ServerResponse } from 'node:http';
import { isIPv4, type Socket } from 'node:net';
import { json } from 'node:stream/consumers';
import { BASE_PATH, LOGGED_OUT, LOGIN_PATH, SOCKET_PATH, SUBPROTOCOL } from '@skep/dashboard-model';
import { RpcError, timeoutSignal } from '@skep/ports';
import { WebSocketServer } from 'ws';
import { toRpcError } from '../operator/base/errors.ts';
import type { Backend } from '../docker/backend.ts';
import type { Edge } from '../docker/listener.ts';
import { Assets } from './assets.ts';
import { FRAME_BYTES_MAX, PageConnection, type PageConnectionOptions } from './page-connection.ts';
import { callerOf, Sessions, type Visitor } from './sessions.ts';

const LOGIN_BODY_BYTES_MAX = 1_024;
const LOGIN_DEADLINE_MS = 30_000;

const HEADERS = {
  'cache-control': 'no-store',
  'cross-origin-opener-policy': 'same-origin',
  'cross-origin-resource-policy': 'same-origin',
  'referrer-policy': 'same-origin',
  'x-content-type-options': 'nosniff',
  'x-frame-options': 'DENY',
};

const STATUSES: Readonly<Record<string, number>> = {
  'invalid-argument': 400,
  unauthenticated: 401,
  'permission-denied': 403,
  'not-found': 404,
  'resource-exhausted': 429,
};

/**
 * Serves the page, its login and its WebSocket. There is no cookie, so another site cannot make
 * a browser act with a user's rights.
 */
export async function createDashboardEdge(
  backend: Backend,
  dialDockerApi: PageConnectionOptions['dialDockerApi'],
): Promise<Edge<string>> {
  const assets = await Assets.load();
  const sockets = new WebSocketServer({
    noServer: true,
    clientTracking: false,
    maxPayload: FRAME_BYTES_MAX,
    handleProtocols: () => SUBPROTOCOL,
  });

  const connect = async (request: IncomingMessage, socket: Socket, visitor: Visitor): Promise<void> => {
    const { cluster, process } = backend;
    const sessions = new Sessions(cluster, process.clock);
    const [, token = ''] = (request.headers['sec-websocket-protocol'] ?? '').split(/\s*,\s*/);
    const session = await sessions.resume(token, visitor).catch((error: unknown) => {
      if (!(error instanceof RpcError) || error.code !== 'unauthenticated') throw error;
      refuseOtherOrigins(request);
    });
    sockets.handleUpgrade(request, socket, Buffer.alloc(0), (webSocket) => {
      webSocket.on('error', () => webSocket.terminate());
      // A page cannot read the status of a refused handshake.
      if (session === undefined) return webSocket.close(LOGGED_OUT);
      const identity = { caller: callerOf(session, visitor), remoteAddress: visitor.remoteAddress };
      new PageConnection({ webSocket, cluster, sessions, session, identity, dialDockerApi, ...process }).serve();
    });
  };

  const answer = async (...[request, response, remoteAddress, upgraded]: Parameters<Edge<string>>): Promise<void> => {
    const [path = ''] = (request.url ?? '').split('?');
    const visitor = {
      origin: request.headers.origin ?? 'none',
      remoteAddress,
      signal: timeoutSignal(LOGIN_DEADLINE_MS),
    };
    if (path === SOCKET_PATH && upgraded !== undefined) return connect(request, upgraded as Socket, visitor);
    if (path === LOGIN_PATH && request.method === 'POST') {
      refuseOtherOrigins(request);
      const token = await new Sessions(backend.cluster, backend.process.clock).logIn(await readToken(request), visitor);
      return reply(response, 200, { token });
    }
    if (request.method !== 'GET' && request.method !== 'HEAD')
      throw new RpcError('not-found', 'There is no such route.');
    if (!path.startsWith(`${BASE_PATH}/`)) return void response.writeHead(302, { location: `${BASE_PATH}/` }).end();
    assets.serve(request, response, path, socketOriginsOf(backend, request));
  };

  return (request, response, ...rest) => {
    response.setHeaders(new Map(Object.entries(HEADERS)));
    answer(request, response, ...rest).catch((error: unknown) => {
      const known = toRpcError(error);
      if (known === undefined) backend.process.logger.error('dashboard-request-failed', { error });
      const message = known?.message ?? "The request failed. See the manager's log.";
      reply(response, STATUSES[known?.code ?? ''] ?? 503, { message });
    });
  };
}

function refuseOtherOrigins({ headers: { origin, host = '' } }: IncomingMessage): void {
  if (origin === `https://${host}`) return;
  throw new RpcError('permission-denied', 'The request comes from another site. A proxy must keep the Host header.');
}

async function readToken(request: IncomingMessage): Promise<string> {
  const isSmall = Number(request.headers['content-length']) <= LOGIN_BODY_BYTES_MAX;
  const body = isSmall
    ? ((await json(request).catch(() => undefined)) as { readonly token?: unknown } | undefined)
    : undefined;
  if (typeof body?.token === 'string') return body.token;
  throw new RpcError('invalid-argument', 'The body must be {"token": "…"}, with the token of a login link.');
}

/** Where the page goes when this manager fails. A content security policy cannot name an IPv6 address. */
function socketOriginsOf({ view }: Backend, { socket }: IncomingMessage): readonly string[] {
  const hosts = view.list('node').flatMap(({ manager }) => manager?.address.replace(/:\d+$/, '') ?? []);
  return hosts.filter((host) => isIPv4(host)).map((host) => `wss://${host}:${socket.localPort}`);
}

function reply(response: ServerResponse, status: number, body: object): void {
  response.writeHead(status, { 'content-type': 'application/json' }).end(JSON.stringify(body));
}
