import 'reflect-metadata';
import { once } from 'node:events';
import { createServer, type IncomingMessage, type Server, ServerResponse } from 'node:http';
import type { Socket } from 'node:net';
import { Module } from '@nestjs/common';
import { NestFactory } from '@nestjs/core';
import { FastifyAdapter, type NestFastifyApplication } from '@nestjs/platform-fastify';
import { prepareSocket } from '@skep/adapter-grpc';
import { API_MINOR_MAX, DockerError } from '@skep/docker-api';
import { Backend } from './backend.ts';
import { bodyTooLarge, type CallOrigin, DockerCall, JSON_BODY_BYTES_MAX, type Upgrade } from './docker-call.ts';
import { ErrorFilter } from './error-filter.ts';
import { isForOwnEngine } from './node-scope.ts';
import { proxy } from './proxy.ts';
import { CONTROLLERS, PROVIDERS } from './routes.ts';

/** dockerode repeats the body of a create in the query string. The engine's own limit is the same. */
const HEADER_BYTES_MAX = 1024 * 1024;
const HEADER_DEADLINE_MS = 60_000;
const CONNECTIONS_MAX = 4_096;

/** Image names contain slashes, which must not split the route's parameter. */
const IMAGE_PATH = /^\/(images|distribution)\/(.+?)(\/(?:json|history|push|tag|get))?$/;
const INSPECTED_PATHS = [
  /^\/(containers|plugins)\/(.+)(\/json)$/,
  /^\/(services|tasks)\/(.+)(\/logs)$/,
  /^\/(networks|volumes|services|tasks|nodes|secrets|configs)\/(.*)$/,
];

export interface DockerServer {
  /** Serves on a unix socket of mode 0600. Rejects with RpcError when the path is taken. */
  listen(socketPath: string, scope: CallOrigin['scope']): Promise<void>;
  close(): Promise<void>;
}

type Serve = (request: IncomingMessage, response: ServerResponse, upgrade?: Upgrade | DockerError) => void;

@Module({})
class DockerApiModule {}

/** The Engine API of this manager. */
export async function createDockerServer(backend: Backend): Promise<DockerServer> {
  const errors = new ErrorFilter(backend.process.logger);
  const route = await createRouter(backend, errors);
  const dispatch = async (call: DockerCall, upgrade?: Upgrade | DockerError): Promise<void> => {
    const { request, response } = call;
    response.setHeader('Api-Version', `1.${API_MINOR_MAX}`);
    response.setHeader('Docker-Experimental', 'false');
    response.setHeader('Ostype', 'linux');
    response.setHeader('Server', `Skep/${backend.process.productVersion} (linux)`);
    if (upgrade instanceof Error) throw upgrade;
    // Throws for a version that is not served.
    void call.apiMinor;
    if (isForOwnEngine(call)) return proxy(call, backend.pool.engine(backend.cluster.nodeId));
    request.url = routedPath(call);
    route(request, response);
  };
  const closers: (() => Promise<void>)[] = [];
  return {
    listen: async (socketPath, scope) => {
      const origin = { caller: { kind: 'local' }, scope } as const;
      const serve: Serve = (request, response, upgrade) => {
        const call = new DockerCall(request, response, origin, upgrade instanceof Error ? undefined : upgrade);
        dispatch(call, upgrade).catch((error: unknown) => errors.answer(call, error));
      };
      closers.push(await listenUnix(socketPath, serve));
    },
    close: async () => void (await Promise.all(closers.map((close) => close()))),
  };
}

/** Returns the function that closes the listener. */
async function listenUnix(socketPath: string, serve: Serve): Promise<() => Promise<void>> {
  const placement = await prepareSocket(socketPath);
  // Uploads and streams take as long as they take, and clients keep idle connections for later requests.
  const limits = { maxHeaderSize: HEADER_BYTES_MAX, headersTimeout: HEADER_DEADLINE_MS, requestTimeout: 0 };
  const server = createServer({ ...limits, keepAliveTimeout: 0, requireHostHeader: false }, serve);
  server.maxConnections = CONNECTIONS_MAX;
  server.on('upgrade', (request: IncomingMessage, socket: Socket, head: Buffer) => {
    socket.on('error', () => undefined);
    readUpgrade(request, socket, head).then(
      (upgrade) => serve(request, responseOn(request, socket), upgrade),
      () => socket.destroy(),
    );
  });
  const close = closerOf(server);
  await once(server.listen(placement.bindPath), 'listening');
  await placement.publish();
  return async () => {
    await close();
    await placement.remove();
  };
}

/** Nest and Fastify only route. Bodies and responses are the DockerCall's, because many of them are streams. */
async function createRouter(
  backend: Backend,
  errors: ErrorFilter,
): Promise<(request: IncomingMessage, response: ServerResponse) => void> {
  const adapter = new FastifyAdapter({ exposeHeadRoutes: false, routerOptions: { maxParamLength: 4_096 } });
  const application = await NestFactory.create<NestFastifyApplication>(
    {
      module: DockerApiModule,
      controllers: [...CONTROLLERS],
      providers: [{ provide: Backend, useValue: backend }, ...PROVIDERS],
    },
    adapter,
    { logger: false, bodyParser: false, abortOnError: false },
  );
  application.useGlobalFilters(errors);
  const fastify = adapter.getInstance();
  for (const method of ['POST', 'PUT', 'DELETE', 'PATCH', 'OPTIONS']) {
    fastify.addHttpMethod(method, { hasBody: false, overrideExisting: true });
  }
  await application.init();
  await fastify.ready();
  return (request, response) => fastify.routing(request, response);
}

function routedPath({ method, path }: DockerCall): string {
  try {
    decodeURIComponent(path);
  } catch (cause) {
    throw new DockerError(400, 'The request path has an invalid percent-encoding.', { cause });
  }
  const [, kind, name = '', action = ''] = IMAGE_PATH.exec(path) ?? [];
  if (kind === undefined) return method === 'GET' ? inspectedPath(path) : path;
  // A DELETE has no action, and its image may be called "acme/json".
  const [image, rest] = method === 'DELETE' ? [name + action, ''] : [name, action];
  return `/${kind}/${image.replaceAll('/', '%2F')}${rest}`;
}

/** "docker inspect" tries an image's name as every kind of object, and goes on only after a 404. */
function inspectedPath(path: string): string {
  const [, kind, name = '', action = ''] = INSPECTED_PATHS.map((pattern) => pattern.exec(path)).find(Boolean) ?? [];
  if (kind === undefined) return path;
  return name === '' ? `/${kind}` : `/${kind}/${name.replaceAll('/', '%2F')}${action}`;
}

/** Node does not parse the body of an upgrade request, and exec sends one before its stream. */
async function readUpgrade(request: IncomingMessage, socket: Socket, head: Buffer): Promise<Upgrade | DockerError> {
  if (head.length > 0) socket.unshift(head);
  if ('transfer-encoding' in request.headers) {
    return new DockerError(400, 'The body of an upgrade request needs a Content-Length.');
  }
  const length = Number(request.headers['content-length'] ?? 0);
  if (length > JSON_BODY_BYTES_MAX) return bodyTooLarge();
  const signal = AbortSignal.timeout(HEADER_DEADLINE_MS);
  let body = length === 0 ? Buffer.alloc(0) : (socket.read(length) as Buffer | null);
  while (body === null) {
    await once(socket, 'readable', { signal });
    body = socket.read(length) as Buffer | null;
  }
  return { socket, body };
}

/** For the answers to an upgrade request other than 101. The connection ends with them. */
function responseOn(request: IncomingMessage, socket: Socket): ServerResponse {
  const response = new ServerResponse(request);
  response.shouldKeepAlive = false;
  response.assignSocket(socket);
  response.once('finish', () => socket.destroySoon());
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
