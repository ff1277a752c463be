import { lookup } from 'node:dns/promises';
import { once } from 'node:events';
import { createServer, type IncomingMessage, type RequestListener, type Server } from 'node:http';
import { isPrivateAddress } from './choose-proxy.ts';

/** Longer than the usual scrape intervals, so that a scraper keeps its connection. */
const KEEP_ALIVE_TIMEOUT_MS = 72_000;

const FORBIDDEN =
  "Only private addresses are answered. To answer all, set SKEP_METRICS_ADDRESS to this node's address.";

export interface HttpServerDependencies {
  /** Gives all series in Prometheus' text format. */
  readonly metrics: { metrics(): Promise<string> };
  /** Empty when the process can do its work, and otherwise the reason in one sentence. */
  readonly health: () => string | Promise<string>;
}

export interface HttpServer {
  close(): Promise<void>;
}

interface Reply {
  readonly status: number;
  readonly type: string;
  readonly body: string;
}

/** The answers name services, nodes and routes, so the default host, which is every interface, keeps them private. */
export function admits(host: string, client: string): boolean {
  return host !== '0.0.0.0' || isPrivateAddress(client);
}

/** Serves `/metrics` and `/healthz` of a process on host:port. Rejects when the address is taken. */
export async function startHttpServer(address: string, parts: HttpServerDependencies): Promise<HttpServer> {
  const colon = address.lastIndexOf(':');
  const [host, port] = [address.slice(0, colon), Number(address.slice(colon + 1))];
  const answer: RequestListener = (request, response) => {
    void route(request, host, parts)
      .catch(() => json(500, { statusCode: 500, message: 'Internal server error' }))
      .then(({ status, type, body }) => {
        response.writeHead(status, { 'content-type': type, 'content-length': Buffer.byteLength(body) }).end(body);
      });
  };
  const servers = [await listen(host, port, answer)];
  // A client may resolve localhost to either IP version. The machine need not support both.
  for (const { address: other } of host === 'localhost' ? await lookup(host, { all: true }) : []) {
    const server = await listen(other, port, answer).catch(() => undefined);
    if (server !== undefined) servers.push(server);
  }
  return { close: async () => void (await Promise.all(servers.map(close))) };
}

async function route(
  { method, url = '', socket }: IncomingMessage,
  host: string,
  { metrics, health }: HttpServerDependencies,
): Promise<Reply> {
  if (!admits(host, socket.remoteAddress ?? '')) return json(403, { message: FORBIDDEN, statusCode: 403 });
  const path = method === 'GET' || method === 'HEAD' ? URL.parse(url, 'http://localhost')?.pathname : undefined;
  if (path === '/metrics')
    return { status: 200, type: 'text/plain; version=0.0.4; charset=utf-8', body: await metrics.metrics() };
  if (path !== '/healthz')
    return json(404, { message: `Cannot ${method} ${url}`, error: 'Not Found', statusCode: 404 });
  const message = await health();
  return message === ''
    ? json(200, { status: 'ok' })
    : json(503, { message, error: 'Service Unavailable', statusCode: 503 });
}

function json(status: number, body: object): Reply {
  return { status, type: 'application/json; charset=utf-8', body: JSON.stringify(body) };
}

async function listen(host: string, port: number, answer: RequestListener): Promise<Server> {
  const server = createServer({ keepAliveTimeout: KEEP_ALIVE_TIMEOUT_MS }, answer);
  await once(server.listen({ host, port }), 'listening');
  return server;
}

async function close(server: Server): Promise<void> {
  const closed = once(server.close(), 'close');
  server.closeAllConnections();
  await closed;
}
