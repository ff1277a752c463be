// The session through which BuildKit calls its client, for files, secrets, SSH agents and registry credentials.
import { createHash, randomUUID } from 'node:crypto';
import { once } from 'node:events';
import { type IncomingHttpHeaders, performServerHandshake, type ServerHttp2Stream } from 'node:http2';
import { hostname } from 'node:os';
import { framed, messagesOf, withoutHalfClose } from '@skep/adapter-docker/grpc-frames';
import type { Environment } from '@skep/compose/values';
import type { RemoteEngine } from '../client/node-engine.ts';
import { readRegistryLogin } from '../registry/docker-config.ts';
import { type ServedFiles, serveFiles, type SessionCall } from './build-files.ts';
import { forwardAgent } from './build-ssh.ts';
import { decodeMessage, encodeMessage } from './buildkit-messages.ts';

const GRPC_STATUS = { ok: 0, unknown: 2, notFound: 5, unimplemented: 12 };
const SERVING = 1;

type Method = (call: SessionCall) => Promise<void>;

export interface BuildSession {
  readonly id: string;
  close(): void;
}

/** What BuildKit can ask for. */
export interface SessionOffer extends ServedFiles {
  readonly environment: Environment;
  readonly secrets: ReadonlyMap<string, Buffer>;
  /** The paths of SSH agents' sockets, by ID. */
  readonly agents: ReadonlyMap<string, string>;
}

/** Sent as the gRPC status NOT_FOUND, the only error after which BuildKit continues without an optional mount. */
class NotOffered extends Error {}

/** Undefined if the engine has no BuildKit. */
export async function openBuildSession(api: RemoteEngine, offer: SessionOffer): Promise<BuildSession | undefined> {
  const { listing } = offer;
  const methods = methodsOf(offer);
  const id = randomUUID();
  const headers = {
    'x-docker-expose-session-uuid': id,
    'x-docker-expose-session-name': 'swarmctl',
    // BuildKit keeps a context under this key, so the next build sends only what has changed.
    'x-docker-expose-session-sharedkey': createHash('sha256').update(`${hostname()} ${listing?.context}`).digest('hex'),
    'x-docker-expose-session-grpc-method': [...methods.keys()],
  };
  const socket = await api.tryUpgrade({ method: 'POST', path: '/session', headers }, 'h2c');
  if (socket === undefined) return undefined;
  // The build's own connection reports a broken session.
  socket.on('error', () => undefined);
  const session = performServerHandshake(withoutHalfClose(socket)).on('error', () => undefined);
  session.on('stream', (stream: ServerHttp2Stream, head) => {
    serve(stream, head, methods.get(String(head[':path']))).catch(() => stream.destroy());
  });
  const close = (): void => {
    session.destroy();
    socket.destroy();
  };
  return { id, close };
}

function methodsOf(offer: SessionOffer): ReadonlyMap<string, Method> {
  const missing = (id: string, key: string): never => {
    throw new NotOffered(`the build has no "${id}". List it under build.${key}.`);
  };
  const agentOf = (id: string): string => offer.agents.get(id || 'default') ?? missing(id || 'default', 'ssh');
  const getSecret = (id: string): Uint8Array =>
    encodeMessage('Bytes', { data: offer.secrets.get(id) ?? missing(id, 'secrets') });
  const checkAgent = (id: string): Uint8Array => {
    agentOf(id);
    return encodeMessage('Empty', {});
  };
  // Without the methods for tokens, BuildKit fetches those itself, with the credentials.
  return new Map<string, Method>([
    ['/grpc.health.v1.Health/Check', ({ send }) => send(encodeMessage('Health', { status: SERVING }))],
    ['/moby.filesync.v1.Auth/Credentials', (call) => serveCredentials(call, offer.environment)],
    ['/moby.filesync.v1.FileSync/DiffCopy', (call) => serveFiles(call, offer)],
    ['/moby.buildkit.secrets.v1.Secrets/GetSecret', (call) => serveById(call, getSecret)],
    ['/moby.sshforward.v1.SSH/CheckAgent', (call) => serveById(call, checkAgent)],
    [
      '/moby.sshforward.v1.SSH/ForwardAgent',
      async (call) => forwardAgent(call, agentOf(String(call.headers['buildkit.ssh.id'] ?? ''))),
    ],
  ]);
}

async function serveById({ messages, send }: SessionCall, answer: (id: string) => Uint8Array): Promise<void> {
  for await (const request of messages) await send(answer(decodeMessage<{ readonly id: string }>('Named', request).id));
}

async function serve(stream: ServerHttp2Stream, headers: IncomingHttpHeaders, method?: Method): Promise<void> {
  const closed = new AbortController();
  stream.on('error', () => undefined).once('close', () => closed.abort());
  stream.respond({ ':status': 200, 'content-type': 'application/grpc' }, { waitForTrailers: true });
  const end = (status: number, message: string): void => {
    const trailers = { 'grpc-status': status, 'grpc-message': encodeURIComponent(message) };
    stream.once('wantTrailers', () => stream.sendTrailers(trailers));
    stream.resume().end();
  };
  if (method === undefined) return end(GRPC_STATUS.unimplemented, `swarmctl does not offer ${headers[':path']}`);
  const send = async (message: Uint8Array): Promise<void> => {
    if (!stream.write(framed(message))) await once(stream, 'drain', { signal: closed.signal });
  };
  // The stream stays open for the answer.
  await method({ headers, messages: messagesOf(stream.iterator({ destroyOnReturn: false })), send }).then(
    () => end(GRPC_STATUS.ok, ''),
    (error: Error) => end(error instanceof NotOffered ? GRPC_STATUS.notFound : GRPC_STATUS.unknown, error.message),
  );
}

async function serveCredentials({ messages, send }: SessionCall, environment: Environment): Promise<void> {
  for await (const request of messages) {
    const { host } = decodeMessage<{ readonly host: string }>('CredentialsRequest', request);
    const login = await readRegistryLogin(host === 'registry-1.docker.io' ? 'docker.io' : host, environment);
    const secret = login?.identitytoken ?? login?.password;
    await send(encodeMessage('Credentials', { username: login?.username, secret }));
  }
}
