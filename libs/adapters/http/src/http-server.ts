import { lookup } from 'node:dns/promises';
import { once } from 'node:events';
import { createServer, type RequestListener, type Server } from 'node:http';
import type { HealthReport, MetricsSource } from './tokens.ts';

/** Longer than the usual scrape intervals, so that a scraper keeps its connection. */
const KEEP_ALIVE_TIMEOUT_MS = 72_000;

export interface HttpServerDependencies {
  readonly metrics: MetricsSource;
  readonly health: HealthReport;
}

export interface HttpServer {
  close(): Promise<void>;
}

/**
 * Serves `/metrics` and `/healthz` of a process on host:port. Rejects when the address is taken. Nest is loaded by the
 * first request, so a process that nobody monitors does not spend the memory.
 */
export async function startHttpServer(address: string, parts: HttpServerDependencies): Promise<HttpServer> {
  let routes: Promise<RequestListener> | undefined;
  const answer: RequestListener = (request, response) => {
    routes ??= import('./routes.ts').then(({ createRoutes }) => createRoutes(parts.metrics, parts.health));
    routes.then(
      (route) => route(request, response),
      (error: unknown) => response.writeHead(500).end(`Cannot load the HTTP routes: ${String(error)}\n`),
    );
  };
  const colon = address.lastIndexOf(':');
  const [host, port] = [address.slice(0, colon), Number(address.slice(colon + 1))];
  const servers = [await listen(host, port, answer)];
  // A client may resolve localhost to either IP version. The machine need not support both.
  for (const { address: other } of host === 'localhost' ? await lookup(host, { all: true }) : []) {
    const server = await listen(other, port, answer).catch(() => undefined);
    if (server !== undefined) servers.push(server);
  }
  return { close: async () => void (await Promise.all(servers.map(close))) };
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
