// A build through BuildKit's own API. The engine's /build has no parameter for additional contexts.
import { randomUUID } from 'node:crypto';
import { type ClientHttp2Session, connect, type IncomingHttpHeaders } from 'node:http2';
import path from 'node:path';
import { asPlainStream, framed, messagesOf } from '@skep/adapter-docker/grpc-frames';
import type { StackBuild } from '@skep/compose';
import { present } from '@skep/compose/values';
import type { RemoteEngine } from '../client/node-engine.ts';
import { SERVED_DOCKERFILE } from './build-files.ts';
import { toContextOptions } from './build-named-contexts.ts';
import { TracePrinter } from './build-output.ts';
import { decodeMessage, encodeMessage } from './buildkit-messages.ts';

/** A frontend that lacks this refuses the build, instead of pulling images of the contexts' names. */
const CONTEXTS_CAPABILITY = 'moby.buildkit.frontend.contexts';
const HOST_GATEWAY_LABEL = 'org.mobyproject.buildkit.worker.moby.host-gateway-ip';
/** How long to wait for the last progress messages after the build's result has arrived. */
const PROGRESS_DEADLINE_MS = 5_000;

type Texts = Readonly<Record<string, string>>;

interface SolveOptions {
  readonly session: string;
  readonly names: readonly string[];
  readonly print: (line: string) => void;
}

/** Returns the image's ID, or undefined if the engine has no additional contexts. Throws the build's error. */
export async function solveBuild(
  api: RemoteEngine,
  build: StackBuild,
  options: SolveOptions,
): Promise<string | undefined> {
  const socket = await api.tryUpgrade({ method: 'POST', path: '/grpc' }, 'h2c');
  if (socket === undefined) return undefined;
  // Each call reports a broken connection.
  const client = connect('http://buildkit', { createConnection: () => asPlainStream(socket) }).on(
    'error',
    () => undefined,
  );
  socket.on('error', (error) => client.destroy(error));
  try {
    return await solve(client, build, options);
  } catch (error) {
    if ((error as Error).message.includes(CONTEXTS_CAPABILITY)) return undefined;
    throw error;
  } finally {
    client.destroy();
    socket.destroy();
  }
}

async function solve(
  client: ClientHttp2Session,
  build: StackBuild,
  { session, names, print }: SolveOptions,
): Promise<string> {
  const listed = await call(client, 'ListWorkers', {});
  const [worker] = decodeMessage<{ workers: readonly { labels: Texts }[] }>('Workers', listed).workers;
  const ref = randomUUID();
  const exporter = { type: 'moby', attrs: names.length === 0 ? {} : { name: names.join(',') } };
  const solved = call(client, 'Solve', {
    ref,
    session,
    // Older engines read a single exporter, and newer ones a list.
    ...exporter,
    exporters: [exporter],
    frontend: 'dockerfile.v0',
    options: toFrontendOptions(build, worker?.labels[HOST_GATEWAY_LABEL]),
    cache: {},
    entitlements: build.network === 'host' ? ['network.host'] : [],
  });
  const printer = new TracePrinter(print);
  const progress = call(client, 'Status', { ref }, (trace) => printer.add(trace)).catch(() => undefined);
  const answer = await solved.finally(async () => {
    setTimeout(() => client.destroy(), PROGRESS_DEADLINE_MS).unref();
    await progress;
    printer.flush();
  });
  const imageId = decodeMessage<{ result: Texts }>('Solved', answer).result['containerimage.digest'];
  if (imageId === undefined) throw new Error('the engine reported no image.');
  return imageId;
}

function toFrontendOptions(build: StackBuild, hostGateway = 'host-gateway'): Texts {
  const prefixed = (prefix: string, texts: Texts): Texts =>
    Object.fromEntries(Object.entries(texts).map(([name, text]) => [prefix + name, text]));
  const hosts = build.extraHosts.map((line) => line.replace(':', '=').replace(/=host-gateway$/, `=${hostGateway}`));
  return {
    'frontend.caps': `${CONTEXTS_CAPABILITY}+forward`,
    ...(path.isAbsolute(build.context)
      ? { filename: SERVED_DOCKERFILE }
      : { context: build.context, ...present('filename', build.dockerfile) }),
    ...toContextOptions(build),
    ...prefixed('build-arg:', build.args),
    ...prefixed('label:', build.labels),
    'image-resolve-mode': build.pull ? 'pull' : 'local',
    'add-hosts': hosts.join(','),
    'cache-from': build.cacheFrom.join(','),
    ...(build.noCache && { 'no-cache': '' }),
    ...present('target', build.target),
    ...present('force-network-mode', build.network === 'default' ? undefined : build.network),
    ...present('shm-size', build.shmSizeBytes?.toString()),
    ...present('platform', build.platforms[0]),
  };
}

/** Returns the last message of the answer. */
async function call(
  client: ClientHttp2Session,
  method: 'ListWorkers' | 'Solve' | 'Status',
  request: object,
  onMessage?: (message: Buffer) => void,
): Promise<Buffer> {
  const stream = client.request({
    ':method': 'POST',
    ':path': `/moby.buildkit.v1.Control/${method}`,
    'content-type': 'application/grpc',
    te: 'trailers',
  });
  const headers: IncomingHttpHeaders = {};
  for (const event of ['response', 'trailers']) stream.on(event, (more: object) => Object.assign(headers, more));
  stream.end(framed(encodeMessage(method, request)));
  let last: Buffer = Buffer.alloc(0);
  for await (last of messagesOf(stream)) onMessage?.(last);
  if (headers['grpc-status'] === '0') return last;
  throw new Error(decodeURIComponent(String(headers['grpc-message'] ?? 'the connection to BuildKit was lost.')));
}
