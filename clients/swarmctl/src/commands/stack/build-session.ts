// The session through which BuildKit calls its client, for files and registry credentials.
import { createHash, randomUUID } from 'node:crypto';
import { once } from 'node:events';
import { type IncomingHttpHeaders, performServerHandshake, type ServerHttp2Stream } from 'node:http2';
import { hostname } from 'node:os';
import { framed, messagesOf } from '@skep/adapter-docker/grpc-frames';
import type { Environment } from '@skep/compose/values';
import type { RemoteEngine } from '../../client/node-engine.ts';
import { readRegistryLogin } from '../../registry/docker-config.ts';
import type { ContextListing } from './build-context.ts';
import { serveFiles, type SessionCall } from './build-files.ts';
import { decodeMessage, encodeMessage } from './buildkit-messages.ts';

const GRPC_STATUS = { ok: 0, unknown: 2, unimplemented: 12 };
const SERVING = 1;

type Method = (call: SessionCall) => Promise<void>;

export interface BuildSession {
  readonly id: string;
  close(): void;
}

/** Undefined if the engine has no BuildKit. `listing` is undefined for a remote context. */
export async function openBuildSession(
  api: RemoteEngine,
  listing: ContextListing | undefined,
  environment: Environment,
): Promise<BuildSession | undefined> {
  // Without the methods for tokens, BuildKit fetches those itself, with the credentials.
  const methods = new Map<string, Method>([
    ['/grpc.health.v1.Health/Check', ({ send }) => send(encodeMessage('Health', { status: SERVING }))],
    ['/moby.filesync.v1.Auth/Credentials', (call) => serveCredentials(call, environment)],
  ]);
  if (listing !== undefined) methods.set('/moby.filesync.v1.FileSync/DiffCopy', (call) => serveFiles(call, listing));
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
  const session = performServerHandshake(socket).on('error', () => undefined);
  session.on('stream', (stream: ServerHttp2Stream, head) => {
    serve(stream, head, methods.get(String(head[':path']))).catch(() => stream.destroy());
  });
  const close = (): void => {
    session.destroy();
    socket.destroy();
  };
  return { id, close };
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
    (error: Error) => end(GRPC_STATUS.unknown, error.message),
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
