import { Agent, type IncomingMessage, type OutgoingHttpHeaders, request as httpRequest } from 'node:http';
import type { Duplex, Readable } from 'node:stream';
import type { Node } from '@skep/contracts';
import { DockerError, findNewerFeature, parseApiVersion, parseExactJson } from '@skep/docker-api';
import { hostnameOf } from '@skep/objects';
import { RpcError } from '@skep/ports';

const DIAL_DEADLINE_MS = 10_000;
const IDLE_TUNNELS_MAX = 8;
/** For replies that are read whole. A list of 10,000 containers has about 20 MB. */
const REPLY_BYTES_MAX = 64 * 1024 * 1024;

/** A request to one node's Docker Engine. */
export interface EngineRequest {
  /** Default GET. */
  readonly method?: string;
  /** Without the version prefix and the query, with its parts already percent-encoded. */
  readonly path: string;
  readonly query?: URLSearchParams | Readonly<Record<string, string>>;
  /**
   * The client's API version. The nearest one that the engine serves is used, unless the engine would then ignore a
   * part of the request. Absent: the path gets no prefix.
   */
  readonly apiMinor?: number;
  readonly headers?: OutgoingHttpHeaders;
  /** Sent as JSON. */
  readonly json?: unknown;
  /** Sent as it is; a stream is sent with back-pressure. */
  readonly body?: Uint8Array | Readable;
  /** It goes on while its tunnel holds, even if the node is marked down. */
  readonly outlastsStall?: boolean;
  /** Ends the request and its response. */
  readonly signal: AbortSignal;
}

/** The engine's response. `upgraded` is the raw connection after a 101. */
export interface EngineResponse {
  readonly message: IncomingMessage;
  readonly upgraded?: Duplex;
}

/** The oldest and newest API versions that an engine serves. */
export interface ApiRange {
  readonly min: number;
  readonly max: number;
}

/** An HTTP client for one node's Docker Engine, over tunnels that it keeps alive. */
export class NodeEngine {
  /** The node as it was last read from the store. */
  node: Node;
  private readonly agent = new Agent({ keepAlive: true, maxFreeSockets: IDLE_TUNNELS_MAX });
  /** `close` leaves its requests alone, and it keeps no idle tunnel. */
  private readonly lastingAgent = new Agent();
  private range: { readonly engineVersion: string; readonly value: ApiRange } | undefined;

  constructor(node: Node, dial: (signal: AbortSignal) => Promise<Duplex>) {
    this.node = node;
    this.agent.createConnection = (_options, done) => {
      dial(AbortSignal.timeout(DIAL_DEADLINE_MS)).then(
        (socket) =>
          done?.(
            null,
            socket.once('end', () => this.dropIfIdle(socket)),
          ),
        (error: Error) => done?.(error, undefined as never),
      );
      return undefined;
    };
    this.lastingAgent.createConnection = this.agent.createConnection.bind(this.agent);
  }

  get nodeId(): string {
    return this.node.id;
  }

  get name(): string {
    return hostnameOf(this.node);
  }

  /** Resolves with the response's head, whatever its status. Rejects with DockerError when the node does not answer. */
  async send(request: EngineRequest): Promise<EngineResponse> {
    const { apiMinor, signal } = request;
    if (apiMinor === undefined) return this.exchange(request, '');
    const { min, max } = await this.apiRange(signal);
    if (apiMinor > max) await this.refuseNewerFeatures({ ...request, apiMinor });
    return this.exchange(request, `/v1.${Math.min(Math.max(apiMinor, min), max)}`);
  }

  /** Rejects with DockerError if the engine is too old for a part of the request. */
  async refuseNewerFeatures(request: EngineRequest & { readonly apiMinor: number }): Promise<void> {
    const { max } = await this.apiRange(request.signal);
    const feature = findNewerFeature(request, max);
    if (feature === undefined) return;
    const problem = `${feature.name} needs API version 1.${feature.apiMinor}, and node ${this.name} serves 1.${max}`;
    throw new DockerError(400, `${problem}. Upgrade its Docker Engine.`);
  }

  /** The parsed reply; undefined for an empty one. Rejects with the engine's own error for a status of 400 or more. */
  async json<T>(request: EngineRequest): Promise<T> {
    const message = await this.open(request);
    const text = await this.readText(message);
    return (text === '' ? undefined : parseExactJson(text)) as T;
  }

  /** As `json`, with undefined for a 404. */
  async find<T>(request: EngineRequest): Promise<T | undefined> {
    try {
      return await this.json<T>(request);
    } catch (error) {
      if (error instanceof DockerError && error.status === 404) return undefined;
      throw error;
    }
  }

  /** The reply as a stream. Rejects with the engine's own error for a status of 400 or more. */
  async open(request: EngineRequest): Promise<IncomingMessage> {
    const { message } = await this.send(request);
    const { statusCode = 500 } = message;
    if (statusCode < 400) return message;
    throw new DockerError(statusCode, errorMessageOf(await this.readText(message)));
  }

  /** The raw connection of an exec or an attach. Rejects with the engine's own error if it is refused. */
  async upgrade(request: EngineRequest): Promise<Duplex> {
    const headers = { ...request.headers, connection: 'Upgrade', upgrade: 'tcp' };
    const { message, upgraded } = await this.send({ ...request, headers });
    if (upgraded !== undefined) return upgraded;
    throw new DockerError(message.statusCode ?? 500, errorMessageOf(await this.readText(message)));
  }

  async apiRange(signal: AbortSignal): Promise<ApiRange> {
    const engineVersion = this.node.description?.engine.version ?? '';
    if (this.range?.engineVersion !== engineVersion) {
      const version = await this.json<{ ApiVersion: string; MinAPIVersion?: string }>({ path: '/version', signal });
      const max = parseApiVersion(version.ApiVersion) ?? 0;
      this.range = { engineVersion, value: { min: parseApiVersion(version.MinAPIVersion ?? '') ?? max, max } };
    }
    return this.range.value;
  }

  close(): void {
    this.agent.destroy();
  }

  /** An engine closes a connection after five idle minutes, which a tunnel passes on as a half-close only. */
  private dropIfIdle(socket: Duplex): void {
    const isIdle = Object.values(this.agent.freeSockets).some((idle) => idle?.some((one) => one === socket));
    if (isIdle) socket.destroy();
  }

  private exchange(request: EngineRequest, prefix: string): Promise<EngineResponse> {
    const { method = 'GET', json, signal } = request;
    const query = new URLSearchParams(request.query).toString();
    const path = `${prefix}${request.path}${query === '' ? '' : `?${query}`}`;
    const body = json === undefined ? request.body : Buffer.from(JSON.stringify(json));
    const headers = {
      ...request.headers,
      host: 'docker',
      ...(json === undefined ? {} : { 'content-type': 'application/json' }),
      ...(body instanceof Uint8Array ? { 'content-length': body.length } : {}),
    };
    return new Promise((resolve, reject) => {
      if (signal.aborted) return reject(this.unanswered(signal.reason));
      const agent = request.outlastsStall === true ? this.lastingAgent : this.agent;
      const outgoing = httpRequest({ agent, method, path, headers });
      // A request that still waits for its tunnel emits no error when it is destroyed.
      const abort = (): void => {
        reject(this.unanswered(signal.reason));
        outgoing.destroy();
      };
      signal.addEventListener('abort', abort, { once: true });
      outgoing.once('close', () => signal.removeEventListener('abort', abort));
      outgoing.on('error', (error) => reject(this.unanswered(error)));
      outgoing.once('response', (message) => resolve({ message }));
      outgoing.once('upgrade', (message, upgraded: Duplex, head) => {
        if (head.length > 0) upgraded.unshift(head);
        resolve({ message, upgraded });
      });
      if (body === undefined || body instanceof Uint8Array) return void outgoing.end(body);
      outgoing.flushHeaders();
      body.once('error', (error) => outgoing.destroy(error)).pipe(outgoing);
    });
  }

  private async readText(message: IncomingMessage): Promise<string> {
    const chunks: Buffer[] = [];
    let sizeBytes = 0;
    try {
      for await (const chunk of message as AsyncIterable<Buffer>) {
        sizeBytes += chunk.length;
        if (sizeBytes > REPLY_BYTES_MAX) throw new Error(`its reply exceeds ${REPLY_BYTES_MAX} bytes`);
        chunks.push(chunk);
      }
    } catch (error) {
      throw this.unanswered(error);
    }
    return Buffer.concat(chunks).toString();
  }

  private unanswered(cause: unknown): DockerError {
    const isTimeout = cause instanceof Error && cause.name === 'TimeoutError';
    const detail = cause instanceof RpcError || (cause instanceof Error && !isTimeout) ? ` (${cause.message})` : '';
    return new DockerError(503, `node ${this.name} did not answer${detail}`, { cause });
  }
}

function errorMessageOf(text: string): string {
  try {
    const { message } = JSON.parse(text) as { message?: unknown };
    return typeof message === 'string' ? message : text.trim();
  } catch {
    return text.trim();
  }
}
