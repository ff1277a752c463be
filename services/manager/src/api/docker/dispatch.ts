import 'reflect-metadata';
import { once } from 'node:events';
import type { IncomingMessage, ServerResponse } from 'node:http';
import type { Duplex } from 'node:stream';
import { Module } from '@nestjs/common';
import { NestFactory } from '@nestjs/core';
import { FastifyAdapter, type NestFastifyApplication } from '@nestjs/platform-fastify';
import { API_MINOR_MAX, DockerError } from '@skep/docker-api';
import { timeoutSignal } from '@skep/ports';
import { auditCall, recordResult } from './access/call-audit.ts';
import { AccessDenied } from './access/denial.ts';
import { OpenCalls } from './access/open-calls.ts';
import { RouteGuard } from './access/route-guard.ts';
import type { Backend } from './backend.ts';
import { bodyTooLarge, DockerCall, JSON_BODY_BYTES_MAX, type Upgrade } from './docker-call.ts';
import { ErrorFilter } from './error-filter.ts';
import { relayProgress } from './images/progress-relay.ts';
import type { Edge } from './listener.ts';
import { isForOwnEngine } from './node-scope.ts';
import { forward, relay } from './proxy.ts';
import { CONTROLLERS, PROVIDERS } from './routes.ts';

const UPGRADE_BODY_DEADLINE_MS = 60_000;

/** Image names contain slashes, which must not split the route's parameter. */
const IMAGE_PATH = /^\/(images|distribution)\/(.+?)(\/(?:json|history|attestations|push|tag|get))?$/;
const PROGRESS_PATH = /^\/(build|images\/(create|load|.+\/push))$/;
const INSPECTED_PATHS = [
  /^\/(containers|plugins)\/(.+)(\/json)$/,
  /^\/(services|tasks)\/(.+)(\/logs)$/,
  /^\/(networks|volumes|services|tasks|nodes|secrets|configs)\/(.*)$/,
];

@Module({})
class DockerApiModule {}

/** Authenticates each request, and hands it to its route. */
export async function createDispatch(backend: Backend): Promise<Edge> {
  const errors = new ErrorFilter(backend);
  const route = await createRouter(backend, errors);
  const openCalls = new OpenCalls();
  const dispatch = async (call: DockerCall, upgraded: Duplex | undefined): Promise<void> => {
    const { request, response } = call;
    response.setHeader('Api-Version', `1.${API_MINOR_MAX}`);
    response.setHeader('Docker-Experimental', 'false');
    response.setHeader('Ostype', 'linux');
    // The local sockets also answer outside a cluster.
    if (call.context.caller.kind === 'local') call.admit({ name: 'local', role: 'admin', stacks: [] });
    else {
      const { guard } = backend.cluster;
      call.admit(await guard.authenticate(call.context));
      const refusal = openCalls.add(guard, call);
      if (refusal !== undefined) {
        recordResult(backend, call, 'api.call', new AccessDenied(refusal));
        throw new DockerError(429, refusal);
      }
    }
    response.setHeader('Server', `Skep/${backend.process.productVersion} (linux)`);
    if (upgraded !== undefined) call.acceptUpgrade(await readUpgrade(request, upgraded));
    // Throws for a version that is not served.
    void call.apiMinor;
    if (isForOwnEngine(call)) return proxyToOwnEngine(backend, call);
    request.url = routedPath(call);
    route(request, response);
  };
  return (request, response, origin, upgraded) => {
    const call = new DockerCall(request, response, origin, backend);
    dispatch(call, upgraded).catch((error: unknown) => errors.answer(call, error));
  };
}

async function proxyToOwnEngine(backend: Backend, call: DockerCall): Promise<void> {
  call.objectName = `${call.method} ${call.path}`;
  if (call.method !== 'GET' && call.method !== 'HEAD')
    auditCall(backend, call, { action: 'engine.write', audit: 'all' });
  const engine = await call.cluster.pool.reach(call.cluster.nodeId, call.signal);
  const response = await forward(call, engine);
  return PROGRESS_PATH.test(call.path) ? relayProgress(call, engine, response, {}) : relay(call, response);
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
      providers: [...PROVIDERS],
    },
    adapter,
    { logger: false, bodyParser: false, abortOnError: false },
  );
  application.useGlobalFilters(errors);
  application.useGlobalGuards(new RouteGuard(backend));
  const fastify = adapter.getInstance();
  for (const method of ['POST', 'PUT', 'DELETE', 'PATCH', 'OPTIONS']) {
    fastify.addHttpMethod(method, { hasBody: false, overrideExisting: true });
  }
  await application.init();
  await fastify.ready();
  return (request, response) => fastify.routing(request, response);
}

function routedPath({ method, path }: DockerCall): string {
  // The router would ignore what follows, and an engine would not.
  if (path.includes('#')) throw new DockerError(400, 'The request path contains "#". Percent-encode it.');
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
async function readUpgrade(request: IncomingMessage, socket: Duplex): Promise<Upgrade> {
  if ('transfer-encoding' in request.headers) {
    throw new DockerError(400, 'The body of an upgrade request needs a Content-Length.');
  }
  const length = Number(request.headers['content-length'] ?? 0);
  if (length > JSON_BODY_BYTES_MAX) throw bodyTooLarge();
  const signal = timeoutSignal(UPGRADE_BODY_DEADLINE_MS);
  let body = length === 0 ? Buffer.alloc(0) : (socket.read(length) as Buffer | null);
  while (body === null) {
    await once(socket, 'readable', { signal }).catch(() => socket.destroy());
    if (socket.destroyed) throw new DockerError(400, 'The body of the upgrade request is incomplete.');
    body = socket.read(length) as Buffer | null;
  }
  return { socket, body };
}
