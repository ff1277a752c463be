// The session through which BuildKit calls its client. It serves only registry credentials: the context is uploaded.
import { randomUUID } from 'node:crypto';
import { performServerHandshake, type ServerHttp2Stream } from 'node:http2';
import { buffer } from 'node:stream/consumers';
import type { Environment } from '@skep/compose/values';
import type { EngineClient } from '../../client/node-engine.ts';
import { readRegistryLogin } from '../../registry/docker-config.ts';
import { decodeMessage, encodeMessage } from './buildkit-messages.ts';

const HEALTH_CHECK = '/grpc.health.v1.Health/Check';
const CREDENTIALS = '/moby.filesync.v1.Auth/Credentials';
const GRPC_STATUS = { ok: 0, unknown: 2, unimplemented: 12 };
const SERVING = 1;
/** A flag for compression, and the message's length. */
const FRAME_HEADER_BYTES = 5;

export interface BuildSession {
  readonly id: string;
  close(): void;
}

/** Undefined if the engine has no BuildKit. */
export async function openBuildSession(api: EngineClient, environment: Environment): Promise<BuildSession | undefined> {
  const id = randomUUID();
  const socket = await api.tryUpgrade(
    {
      method: 'POST',
      path: '/session',
      headers: {
        'x-docker-expose-session-uuid': id,
        'x-docker-expose-session-name': 'swarmctl',
        'x-docker-expose-session-grpc-method': [HEALTH_CHECK, CREDENTIALS],
      },
    },
    'h2c',
  );
  if (socket === undefined) return undefined;
  // The build's own connection reports a broken session.
  socket.on('error', () => undefined);
  const session = performServerHandshake(socket).on('error', () => undefined);
  session.on('stream', (stream: ServerHttp2Stream, headers) => {
    stream.on('error', () => undefined);
    serve(stream, String(headers[':path']), environment).catch((error: Error) => {
      refuse(stream, GRPC_STATUS.unknown, error.message);
    });
  });
  const close = (): void => {
    session.destroy();
    socket.destroy();
  };
  return { id, close };
}

async function serve(stream: ServerHttp2Stream, method: string, environment: Environment): Promise<void> {
  // BuildKit then fetches a registry's tokens itself, with the credentials.
  if (method !== HEALTH_CHECK && method !== CREDENTIALS) {
    return refuse(stream, GRPC_STATUS.unimplemented, `swarmctl does not offer ${method} to builds`);
  }
  const request = (await buffer(stream.iterator({ destroyOnReturn: false }))).subarray(FRAME_HEADER_BYTES);
  const message =
    method === HEALTH_CHECK ? encodeMessage('Health', { status: SERVING }) : await credentialsFor(request, environment);
  const header = Buffer.alloc(FRAME_HEADER_BYTES);
  header.writeUInt32BE(message.length, 1);
  stream.respond({ ':status': 200, 'content-type': 'application/grpc' }, { waitForTrailers: true });
  stream.once('wantTrailers', () => stream.sendTrailers({ 'grpc-status': GRPC_STATUS.ok }));
  stream.end(Buffer.concat([header, message]));
}

async function credentialsFor(request: Buffer, environment: Environment): Promise<Uint8Array> {
  const { host } = decodeMessage<{ readonly host: string }>('CredentialsRequest', request);
  const login = await readRegistryLogin(host === 'registry-1.docker.io' ? 'docker.io' : host, environment);
  return encodeMessage('Credentials', { username: login?.username, secret: login?.identitytoken ?? login?.password });
}

function refuse(stream: ServerHttp2Stream, status: number, message: string): void {
  if (stream.destroyed || stream.headersSent) return;
  const outcome = { 'grpc-status': status, 'grpc-message': encodeURIComponent(message) };
  stream.resume().respond({ ':status': 200, 'content-type': 'application/grpc', ...outcome }, { endStream: true });
}
