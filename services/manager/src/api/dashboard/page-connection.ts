import type { Duplex } from 'node:stream';
import type { DashboardSession } from '@skep/contracts';
import {
  type ClientFrame,
  HEARTBEAT_PERIOD_MS,
  LOGGED_OUT,
  type ServerFrame,
  type TerminalInput,
} from '@skep/dashboard-model';
import { checkJsonLimits } from '@skep/docker-api';
import { type CallContext, type Clock, type Logger, RpcError } from '@skep/ports';
import type { WebSocket } from 'ws';
import { toRpcError } from '../operator/base/errors.ts';
import type { ActiveCluster } from '../docker/backend.ts';
import { handlerOf } from './page-handlers.ts';
import type { Sessions } from './sessions.ts';

/** A stack file with its attachments. */
export const FRAME_BYTES_MAX = 4 * 1024 * 1024;
/** Enough for the largest spec. */
const FRAME_VALUES_MAX = 50_000;
const CALLS_MAX = 32;
/** A page that does not read its answers is disconnected. */
const BUFFERED_BYTES_MAX = 32 * 1024 * 1024;
const POLICY_VIOLATION = 1008;

export interface PageConnectionOptions {
  readonly webSocket: WebSocket;
  readonly cluster: ActiveCluster;
  readonly sessions: Sessions;
  readonly session: DashboardSession;
  readonly identity: Pick<CallContext, 'caller' | 'remoteAddress'>;
  readonly dialDockerApi: (context: CallContext) => Duplex;
  readonly clock: Clock;
  readonly logger: Logger;
}

interface OpenCall {
  readonly ended: AbortController;
  takeInput?: (input: TerminalInput) => void;
}

/** The calls of one page. The operator API authorises and audits each of them. */
export class PageConnection {
  private readonly options: PageConnectionOptions;
  private readonly closed = new AbortController();
  private readonly calls = new Map<number, OpenCall>();

  constructor(options: PageConnectionOptions) {
    this.options = options;
  }

  serve(): void {
    const { webSocket } = this.options;
    webSocket.once('close', () => this.endCalls());
    webSocket.on('message', (data: Buffer) => this.receive(data.toString()));
    void this.watchSession();
  }

  private async watchSession(): Promise<void> {
    const { signal } = this.closed;
    while (!signal.aborted && this.checkSession()) await this.options.clock.sleep(HEARTBEAT_PERIOD_MS, signal);
  }

  /** Closes the connection if the session, or its user, is no longer valid. */
  private checkSession(): boolean {
    const { sessions, session, cluster, identity } = this.options;
    try {
      cluster.guard.principalOf({ ...identity, signal: this.closed.signal });
      if (sessions.isValid(session)) return true;
    } catch (error) {
      if (!(error instanceof RpcError)) throw error;
    }
    this.close(LOGGED_OUT);
    return false;
  }

  private receive(text: string): void {
    if (this.closed.signal.aborted || !this.checkSession()) return;
    const frame = parseFrame(text);
    if (frame === undefined || this.options.webSocket.bufferedAmount > BUFFERED_BYTES_MAX) this.close(POLICY_VIOLATION);
    else if ('cancel' in frame) this.calls.get(frame.id)?.ended.abort();
    else if ('input' in frame) this.calls.get(frame.id)?.takeInput?.(frame.input);
    else if (this.calls.has(frame.id)) this.close(POLICY_VIOLATION);
    else void this.run(frame.id, frame.method, frame.request);
  }

  private async run(id: number, method: string, request: unknown): Promise<void> {
    const { cluster, identity, clock, sessions, session, logger } = this.options;
    const call: OpenCall = { ended: new AbortController() };
    const { signal } = call.ended;
    this.calls.set(id, call);
    let last: ServerFrame = { id, end: true };
    try {
      if (this.calls.size > CALLS_MAX)
        throw new RpcError('resource-exhausted', `A page may have ${CALLS_MAX} open calls.`);
      if (method === 'logOut') await sessions.logOut(session, signal);
      else {
        await handlerOf(method)(request, {
          api: cluster.api,
          context: { ...identity, signal },
          clock,
          dialDockerApi: () => this.options.dialDockerApi({ ...identity, signal }),
          send: async (response) => {
            signal.throwIfAborted();
            await this.send({ id, response });
          },
          onInput: (listener) => (call.takeInput = listener),
        });
      }
    } catch (error) {
      const known = toRpcError(error);
      if (known === undefined && !signal.aborted) logger.error('dashboard-call-failed', { method, error });
      last = { id, error: { code: known?.code ?? 'internal', message: known?.message ?? "See the manager's log." } };
    }
    call.ended.abort();
    this.calls.delete(id);
    await this.send(last);
  }

  /** A failed write closes the socket, which ends every call. */
  private send(frame: ServerFrame): Promise<void> {
    return new Promise((resolve) => this.options.webSocket.send(JSON.stringify(frame), () => resolve()));
  }

  private close(code: number): void {
    this.options.webSocket.close(code);
    this.endCalls();
  }

  private endCalls(): void {
    this.closed.abort();
    for (const { ended } of this.calls.values()) ended.abort();
  }
}

/** Undefined for anything but a frame of the protocol. Each method checks its own request. */
export function parseFrame(text: string): ClientFrame | undefined {
  try {
    checkJsonLimits(text, 'The frame', FRAME_VALUES_MAX);
    const { id, method, request, input, cancel } = JSON.parse(text) as Readonly<Record<string, unknown>>;
    if (typeof id !== 'number') return undefined;
    if (cancel === true) return { id, cancel };
    if (input !== undefined)
      return isTerminalInput(input as object) ? { id, input: input as TerminalInput } : undefined;
    const isCall = typeof method === 'string' && typeof request === 'object' && request !== null;
    return isCall ? ({ id, method, request } as ClientFrame) : undefined;
  } catch {
    return undefined;
  }
}

function isTerminalInput(input: object): boolean {
  if ('text' in input) return typeof input.text === 'string';
  return 'rows' in input && 'columns' in input && Number.isInteger(input.rows) && Number.isInteger(input.columns);
}
