// HTTP to a Docker Engine, for the worker (a Unix socket), the manager (tunnels) and swarmctl (gRPC streams).
import { type IncomingMessage, type OutgoingHttpHeaders, request as httpRequest, type RequestOptions } from 'node:http';
import type { Duplex, Readable } from 'node:stream';

/** For replies that are read whole. A list of 10,000 containers has about 20 MB. */
const REPLY_BYTES_MAX = 64 * 1024 * 1024;

export interface EngineRequest {
  /** Default GET. */
  readonly method?: string;
  /** With a leading slash, and its variable parts percent-encoded. */
  readonly path: string;
  readonly query?: URLSearchParams | Readonly<Record<string, string | undefined>>;
  readonly headers?: OutgoingHttpHeaders;
  /** Sent as JSON. */
  readonly json?: unknown;
  /** Sent as a tar archive. */
  readonly archive?: Uint8Array | Readable;
  /** Sent as it is. */
  readonly body?: Uint8Array | Readable;
  /** Ends the request and its response, but not an upgraded connection. */
  readonly signal?: AbortSignal;
}

export interface EngineResponse {
  readonly message: IncomingMessage;
  /** The raw connection after a 101. */
  readonly upgraded?: Duplex;
}

/** How a request gets its connection: from an agent, a socket's path or a dial function. */
export type Dial = Pick<RequestOptions, 'agent' | 'socketPath' | 'createConnection'>;

/** The engine had closed a kept connection before it took the request. */
export class StaleConnectionError extends Error {
  override readonly name = 'StaleConnectionError';
}

/** Resolves with the response's head, whatever its status. Rejects with the signal's reason or the stream's error. */
export function exchange(dial: Dial, request: EngineRequest): Promise<EngineResponse> {
  const { method = 'GET', json, archive, signal } = request;
  const body = json === undefined ? (archive ?? request.body) : Buffer.from(JSON.stringify(json));
  const headers = {
    ...request.headers,
    host: 'docker',
    ...(archive !== undefined && { 'content-type': 'application/x-tar' }),
    ...(json !== undefined && { 'content-type': 'application/json' }),
    ...(body instanceof Uint8Array && { 'content-length': body.length }),
  };
  return new Promise((resolve, reject) => {
    signal?.throwIfAborted();
    const outgoing = httpRequest({ ...dial, method, path: pathWithQuery(request), headers });
    // A request that still waits for its connection emits no error when it is destroyed.
    const fail = (error: Error): void => {
      reject(error);
      outgoing.destroy();
    };
    const abort = (): void => fail(signal?.reason as Error);
    signal?.addEventListener('abort', abort, { once: true });
    outgoing.once('close', () => signal?.removeEventListener('abort', abort));
    outgoing.on('error', (error: NodeJS.ErrnoException) => {
      const isStale = outgoing.reusedSocket && (error.code === 'ECONNRESET' || error.code === 'EPIPE');
      reject(isStale ? new StaleConnectionError(error.message, { cause: error }) : error);
    });
    outgoing.once('response', (message) => resolve({ message }));
    outgoing.once('upgrade', (message, upgraded: Duplex, head) => {
      if (head.length > 0) upgraded.unshift(head);
      resolve({ message, upgraded });
    });
    if (body === undefined || body instanceof Uint8Array) return void outgoing.end(body);
    outgoing.flushHeaders();
    body.once('error', fail).pipe(outgoing);
  });
}

/** Asks for the raw connection, as an exec or an attach does. */
export function upgrading<Request extends EngineRequest>(request: Request, protocol = 'tcp'): Request {
  return { ...request, headers: { ...request.headers, connection: 'Upgrade', upgrade: protocol } };
}

export async function readReply(message: IncomingMessage): Promise<string> {
  const chunks: Buffer[] = [];
  let sizeBytes = 0;
  for await (const chunk of message as AsyncIterable<Buffer>) {
    sizeBytes += chunk.length;
    if (sizeBytes > REPLY_BYTES_MAX) throw new Error(`its reply exceeds ${REPLY_BYTES_MAX} bytes`);
    chunks.push(chunk);
  }
  return Buffer.concat(chunks).toString();
}

/** The calls of a client that turns every refusal into an error. A subclass connects, and words the errors. */
export abstract class EngineClient<Request extends EngineRequest = EngineRequest> {
  /** Resolves with the response's head, whatever its status. */
  abstract send(request: Request): Promise<EngineResponse>;
  protected abstract unanswered(cause: unknown): Error;
  protected abstract refused(status: number, reason: string): Error;

  /** The reply as a stream. Rejects with the engine's own reason for a status of 400 or more. */
  async open(request: Request): Promise<IncomingMessage> {
    const { message } = await this.send(request);
    if ((message.statusCode ?? 500) >= 400) throw await this.refusalOf(message);
    return message;
  }

  /** The parsed reply; undefined for an empty one. */
  async json<T>(request: Request): Promise<T> {
    const text = await this.read(await this.open(request));
    return (text === '' ? undefined : this.parse(text)) as T;
  }

  /** As `json`, with undefined for a 404. The error of `refused` must have the `status`, as DockerError does. */
  find<T>(request: Request): Promise<T | undefined> {
    return this.json<T>(request).catch((error: Error & { readonly status?: number }) =>
      error.status === 404 ? undefined : Promise.reject(error),
    );
  }

  /** The raw connection of an exec or an attach. */
  async upgrade(request: Request): Promise<Duplex> {
    const { message, upgraded } = await this.send(upgrading(request));
    if (upgraded === undefined) throw await this.refusalOf(message);
    return upgraded;
  }

  async refusalOf(message: IncomingMessage): Promise<Error> {
    const text = await this.read(message);
    return this.refused(message.statusCode ?? 500, reasonIn(text) ?? text.trim());
  }

  protected parse(text: string): unknown {
    return JSON.parse(text);
  }

  private read(message: IncomingMessage): Promise<string> {
    return readReply(message).catch((error: unknown) => Promise.reject(this.unanswered(error)));
  }
}

/** Some errors are plain text. */
function reasonIn(text: string): string | undefined {
  try {
    const { message } = JSON.parse(text) as { message?: unknown };
    return typeof message === 'string' ? message : undefined;
  } catch {
    return undefined;
  }
}

function pathWithQuery({ path, query = {} }: EngineRequest): string {
  const given = query instanceof URLSearchParams ? [...query] : Object.entries(query);
  const pairs = given.filter((pair): pair is [string, string] => pair[1] !== undefined);
  return pairs.length === 0 ? path : `${path}?${new URLSearchParams(pairs).toString()}`;
}
