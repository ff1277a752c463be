import { Agent } from 'node:http';
import type { Duplex } from 'node:stream';
import {
  EngineClient,
  type EngineRequest as PlainRequest,
  type EngineResponse,
  exchange,
} from '@skep/adapter-docker/client';
import type { Node } from '@skep/contracts';
import { DockerError, findNewerFeature, parseApiVersion, parseExactJson } from '@skep/docker-api';
import { hostnameOf } from '@skep/objects';
import { RpcError, timeoutSignal } from '@skep/ports';

const DIAL_DEADLINE_MS = 10_000;
const IDLE_TUNNELS_MAX = 8;

/** A request to one node's Docker Engine. Its path has no version prefix and no query. */
export interface EngineRequest extends PlainRequest {
  readonly query?: URLSearchParams | Readonly<Record<string, string>>;
  /**
   * The client's API version. The nearest one that the engine serves is used, unless the engine would then ignore a
   * part of the request. Absent: the path gets no prefix.
   */
  readonly apiMinor?: number;
  /** It goes on while its tunnel holds, even if the node is marked down. */
  readonly outlastsStall?: boolean;
  readonly signal: AbortSignal;
}

/** The oldest and newest API versions that an engine serves. */
export interface ApiRange {
  readonly min: number;
  readonly max: number;
}

/** An HTTP client for one node's Docker Engine, over tunnels that it keeps alive. */
export class NodeEngine extends EngineClient<EngineRequest> {
  /** The node as it was last read from the store. */
  node: Node;
  private readonly agent = new Agent({ keepAlive: true, maxFreeSockets: IDLE_TUNNELS_MAX });
  /** `close` leaves its requests alone, and it keeps no idle tunnel. */
  private readonly lastingAgent = new Agent();
  private range: { readonly engineVersion: string; readonly value: ApiRange } | undefined;

  constructor(node: Node, dial: (signal: AbortSignal) => Promise<Duplex>) {
    super();
    this.node = node;
    this.agent.createConnection = (_options, done) => {
      dial(timeoutSignal(DIAL_DEADLINE_MS)).then(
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
    const agent = request.outlastsStall === true ? this.lastingAgent : this.agent;
    return exchange({ agent }, { ...request, path: `${prefix}${request.path}` }).catch((error: unknown) =>
      Promise.reject(this.unanswered(error)),
    );
  }

  protected override parse(text: string): unknown {
    return parseExactJson(text);
  }

  protected refused(status: number, reason: string): DockerError {
    return new DockerError(status, reason);
  }

  protected unanswered(cause: unknown): DockerError {
    const isTimeout = cause instanceof Error && cause.name === 'TimeoutError';
    const detail = cause instanceof RpcError || (cause instanceof Error && !isTimeout) ? ` (${cause.message})` : '';
    return new DockerError(503, `node ${this.name} did not answer${detail}`, { cause });
  }
}
