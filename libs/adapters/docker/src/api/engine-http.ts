import { Agent, type IncomingMessage } from 'node:http';
import type { Duplex, Readable } from 'node:stream';
import { messageOf } from '@skep/base';
import { EngineError } from '@skep/ports';
import { exchange, readReply, StaleConnectionError, upgrading } from './engine-client.ts';

/** Connections for quick calls. Docker serialises most of the work anyway; more would only queue inside it. */
const CALL_CONNECTIONS_MAX = 16;
/** Connections held while a container uses up its grace period. */
const STOP_CONNECTIONS_MAX = 128;
/** Connections that stay open: events, logs, pulls. */
const STREAM_CONNECTIONS_MAX = 512;

/** Which connections a request uses, so that long ones never block short ones. */
export type Lane = 'call' | 'stop' | 'stream';

/** A request that `EngineHttp` sends over one of its connection pools, with a deadline. */
export interface PooledRequest {
  readonly method: 'GET' | 'POST' | 'DELETE';
  /** With a leading slash; each variable part already percent-encoded. */
  readonly path: string;
  readonly query?: Readonly<Record<string, string | undefined>>;
  readonly body?: unknown;
  /** A tar archive instead of a body. It is sent only once, so use the lane `stream`. */
  readonly archive?: Readable;
  readonly headers?: Readonly<Record<string, string>>;
  readonly lane: Lane;
  /** From the call to the last byte of the reply; for a stream, to its head. Waiting for a connection counts. */
  readonly deadlineMs: number;
  readonly signal: AbortSignal;
}

export interface EngineReply {
  readonly status: number;
  readonly text: string;
  /** The request was a read. */
  readonly changesNothing?: boolean;
  /** The newest API of the engine that answered: "1.41". */
  readonly apiVersion?: string | undefined;
}

export interface EngineStream {
  readonly status: number;
  readonly contentType: string;
  /**
   * Ends when the engine closes it; throws EngineError `unavailable` when the connection breaks or the signal aborts.
   */
  readonly chunks: AsyncIterable<Uint8Array>;
}

/**
 * HTTP over the engine's unix socket: bounded connections, a deadline on every request, and one repetition when a kept
 * connection turns out to be dead. Knows nothing of what the requests mean.
 */
export class EngineHttp {
  private readonly socketPath: string;
  private readonly agents: Readonly<Record<Lane, Agent>>;

  constructor(socketPath: string) {
    this.socketPath = socketPath;
    this.agents = {
      call: new Agent({ keepAlive: true, maxSockets: CALL_CONNECTIONS_MAX, maxFreeSockets: 4 }),
      stop: new Agent({ keepAlive: false, maxSockets: STOP_CONNECTIONS_MAX }),
      stream: new Agent({ keepAlive: false, maxSockets: STREAM_CONNECTIONS_MAX }),
    };
  }

  close(): void {
    for (const agent of Object.values(this.agents)) agent.destroy();
  }

  /** Sends a request and reads the whole reply, whatever its status. */
  async call(request: PooledRequest): Promise<EngineReply> {
    const response = await this.send(request);
    try {
      const text = await readReply(response.message);
      const { statusCode: status = 0, headers } = response.message;
      return { status, text, changesNothing: request.method === 'GET', apiVersion: headers['api-version']?.toString() };
    } catch (error) {
      throw response.explain(error);
    } finally {
      response.release();
    }
  }

  /** Sends a request and hands over the reply's body piece by piece. The caller must read it or abort the signal. */
  async stream(request: PooledRequest): Promise<EngineStream> {
    const response = await this.send(request);
    response.clearDeadline();
    return {
      status: response.message.statusCode ?? 0,
      contentType: response.message.headers['content-type'] ?? '',
      chunks: readChunks(response),
    };
  }

  /** The raw connection after the engine has switched to the protocol. `signal` bounds the set-up only. */
  async upgrade(path: string, protocol: string, signal: AbortSignal): Promise<Duplex> {
    const request = upgrading({ method: 'POST', path, signal }, protocol);
    const { message, upgraded } = await exchange({ socketPath: this.socketPath, agent: false }, request).catch(
      (error: unknown) => Promise.reject(unreachable(this.socketPath, error)),
    );
    if (upgraded !== undefined) return upgraded.on('error', () => undefined);
    message.destroy();
    throw new EngineError('failed', `the engine answered ${path} with status ${message.statusCode}`, 'terminal');
  }

  private async send(request: PooledRequest): Promise<OpenResponse> {
    try {
      return await this.sendOnce(request);
    } catch (error) {
      // The engine may close an idle connection at the moment we use it. Every verb is idempotent, so one repetition is
      // safe.
      if (!(error instanceof StaleConnectionError)) throw error;
      return await this.sendOnce(request).catch((again: unknown) => {
        throw again instanceof StaleConnectionError ? unreachable(this.socketPath, again) : again;
      });
    }
  }

  private async sendOnce({ body: json, ...request }: PooledRequest): Promise<OpenResponse> {
    const { socketPath, agents } = this;
    if (request.signal.aborted) throw cancelled(request);
    const end = new AbortController();
    const { signal } = end;
    const timer = setTimeout(() => end.abort(deadlineExceeded(request)), request.deadlineMs);
    const onAbort = (): void => end.abort(cancelled(request));
    request.signal.addEventListener('abort', onAbort, { once: true });
    const release = (): void => {
      clearTimeout(timer);
      request.signal.removeEventListener('abort', onAbort);
    };
    const explain = (error: unknown): EngineError =>
      signal.aborted ? (signal.reason as EngineError) : unreachable(socketPath, error);
    try {
      const { message } = await exchange({ socketPath, agent: agents[request.lane] }, { ...request, json, signal });
      return { message, release, explain, clearDeadline: () => clearTimeout(timer) };
    } catch (error) {
      release();
      throw error instanceof StaleConnectionError ? error : explain(error);
    }
  }
}

interface OpenResponse {
  readonly message: IncomingMessage;
  readonly release: () => void;
  readonly clearDeadline: () => void;
  readonly explain: (error: unknown) => EngineError;
}

/** Percent-encodes one variable part of a path. */
export function pathSegment(text: string): string {
  return encodeURIComponent(text);
}

async function* readChunks(response: OpenResponse): AsyncGenerator<Uint8Array> {
  try {
    for await (const chunk of response.message as AsyncIterable<Buffer>) yield chunk;
  } catch (error) {
    throw response.explain(error);
  } finally {
    response.release();
    response.message.destroy();
  }
}

function cancelled(request: PooledRequest): EngineError {
  return new EngineError('unavailable', `${request.method} ${request.path} was cancelled`, 'temporary');
}

function deadlineExceeded(request: PooledRequest): EngineError {
  const message =
    `the container engine did not answer ${request.method} ${request.path} ` + `within ${request.deadlineMs} ms`;
  return new EngineError('unavailable', message, 'temporary');
}

function unreachable(socketPath: string, cause: unknown): EngineError {
  const reason = messageOf(cause);
  return new EngineError('unavailable', `cannot reach the container engine at ${socketPath}: ${reason}`, 'temporary', {
    cause,
  });
}
