import { type IncomingMessage, type OutgoingHttpHeaders, request as httpRequest } from 'node:http';
import type { Duplex, Readable } from 'node:stream';
import { text } from 'node:stream/consumers';
import type { TunnelTarget } from '@skep/contracts';
import { CliError } from '../cli/cli-error.ts';
import type { Connection } from './connection.ts';

/** A request to a Docker Engine, at the engine's newest API version. */
export interface EngineRequest {
  readonly method: string;
  /** With its query. */
  readonly path: string;
  readonly headers?: OutgoingHttpHeaders;
  readonly json?: unknown;
  /** A tar archive. */
  readonly archive?: Readable;
}

/** Opens a byte stream to a container's standard streams or port, through the manager. */
export async function dialNode(connection: Connection, target: TunnelTarget): Promise<Duplex> {
  const { ByteStream, NO_BYTES } = await import('@skep/adapter-grpc');
  const call = connection.engines.dialNode({});
  await call.write({ target, data: NO_BYTES, end: false });
  return ByteStream.connect(call);
}

/** An HTTP client for one Docker Engine, with a connection for each request. */
export class EngineClient {
  private readonly connect: () => Promise<Duplex>;
  private readonly headers: Readonly<Record<string, string>>;

  constructor(connect: () => Promise<Duplex>, headers: Readonly<Record<string, string>> = {}) {
    this.connect = connect;
    this.headers = headers;
  }

  /** The cluster's Docker API, with the caller's rights. `nodeId` spares the manager a search of all nodes. */
  static ofCluster(connection: Connection, nodeId?: string): EngineClient {
    const dial = async (): Promise<Duplex> => {
      const { ByteStream } = await import('@skep/adapter-grpc');
      return ByteStream.connect(connection.dockerApi.dialDockerApi({}));
    };
    return new EngineClient(dial, nodeId === undefined ? {} : { 'x-skep-node': nodeId });
  }

  /** The response, whatever its status. */
  async send(request: EngineRequest): Promise<IncomingMessage> {
    return (await this.exchange(request, {})).response;
  }

  /** Throws CliError with the engine's message for a status of 400 or more. */
  async open(request: EngineRequest): Promise<IncomingMessage> {
    const response = await this.send(request);
    if ((response.statusCode ?? 500) >= 400) throw await refusalOf(response);
    return response;
  }

  async json<T>(request: EngineRequest): Promise<T> {
    const body = await text(await this.open(request)).catch(rethrowAsLost);
    return (body === '' ? undefined : JSON.parse(body)) as T;
  }

  /** The raw connection of an exec or an attach. */
  async upgrade(request: EngineRequest): Promise<Duplex> {
    const { response, socket } = await this.exchange(request, { connection: 'Upgrade', upgrade: 'tcp' });
    if (response.statusCode !== 101) throw await refusalOf(response);
    return socket;
  }

  /** The raw connection, or undefined if the engine lacks the protocol. Throws CliError if access is denied. */
  async tryUpgrade(request: EngineRequest, protocol: string): Promise<Duplex | undefined> {
    const { response, socket } = await this.exchange(request, { connection: 'Upgrade', upgrade: protocol });
    if (response.statusCode === 101) return socket;
    if (response.statusCode === 403) throw await refusalOf(response);
    response.resume();
    return undefined;
  }

  private async exchange(
    { method, path, json, archive, headers: own }: EngineRequest,
    headers: Readonly<Record<string, string>>,
  ): Promise<{ readonly response: IncomingMessage; readonly socket: Duplex }> {
    const socket = await this.connect();
    const type = archive === undefined ? 'application/json' : 'application/x-tar';
    const options = {
      method,
      path,
      headers: { host: 'docker', 'content-type': type, ...this.headers, ...own, ...headers },
    };
    return new Promise((resolve, reject) => {
      const outgoing = httpRequest({ ...options, createConnection: () => socket });
      outgoing.on('error', (error) => reject(lost(error)));
      outgoing.once('response', (response) => resolve({ response, socket }));
      outgoing.once('upgrade', (response, _socket, head) => {
        if (head.length > 0) socket.unshift(head);
        resolve({ response, socket });
      });
      if (archive === undefined) return void outgoing.end(json === undefined ? undefined : JSON.stringify(json));
      archive.once('error', (cause) => {
        reject(new CliError('failed', `Cannot read the source: ${cause.message}`, { cause }));
        outgoing.destroy();
      });
      archive.pipe(outgoing);
    });
  }
}

/** For a stream that broke. */
export function rethrowAsLost(cause: unknown): never {
  throw cause instanceof CliError ? cause : lost(cause as Error);
}

function lost(cause: Error): CliError {
  return new CliError('failed', `The connection to the Docker Engine was lost: ${cause.message}`, { cause });
}

export async function refusalOf(response: IncomingMessage): Promise<CliError> {
  const body = await text(response).catch(() => '');
  let message = body.trim() || `status ${response.statusCode}`;
  try {
    message = (JSON.parse(body) as { readonly message?: string }).message ?? message;
  } catch {
    // Some errors are plain text.
  }
  if (response.statusCode === 403) return new CliError('failed', message);
  return new CliError('failed', `The Docker Engine refused the request: ${message}`);
}
