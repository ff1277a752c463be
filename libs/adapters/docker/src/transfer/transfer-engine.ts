import type { Duplex } from 'node:stream';
import { timeoutSignal } from '@skep/ports';
import { parseReply } from '../api/engine-api.ts';
import { toEngineError } from '../api/engine-failure.ts';
import { EngineHttp, type PooledRequest, pathSegment } from '../api/engine-http.ts';

const CALL_DEADLINE_MS = 120_000;
/** An engine is silent while it packs or unpacks an image. */
const ARCHIVE_DEADLINE_MS = 2 * 60 * 60_000;
const ERROR_BYTES_MAX = 64 * 1024;

type Request = Omit<PooledRequest, 'lane' | 'deadlineMs' | 'method'> & Partial<Pick<PooledRequest, 'method'>>;

export interface ImageLayersJson {
  readonly Id: string;
  readonly RepoTags?: readonly string[] | null;
  readonly RootFS?: { readonly Layers?: readonly string[] | null };
}

/** The requests of a transfer. They name no API version, so that they suit a laptop's engine of any age. */
export class TransferEngine {
  private readonly http: EngineHttp;

  constructor(socketPath: string) {
    this.http = new EngineHttp(socketPath);
  }

  close(): void {
    this.http.close();
  }

  /** `action` completes "cannot ...". Rejects with EngineError. */
  async json<T>(action: string, request: Request): Promise<T> {
    const reply = await this.http.call({ method: 'GET', ...request, lane: 'call', deadlineMs: CALL_DEADLINE_MS });
    if (reply.status >= 400) throw toEngineError(reply, action);
    return reply.text === '' ? (undefined as T) : parseReply(reply);
  }

  /** Undefined if the engine has no such image. */
  async inspect(reference: string, signal: AbortSignal): Promise<ImageLayersJson | undefined> {
    const path = `/images/${pathSegment(reference)}/json`;
    const reply = await this.http.call({ method: 'GET', path, lane: 'call', deadlineMs: CALL_DEADLINE_MS, signal });
    if (reply.status === 404) return undefined;
    if (reply.status !== 200) throw toEngineError(reply, `inspect image ${reference}`);
    return parseReply(reply);
  }

  async *stream(action: string, request: Request): AsyncGenerator<Uint8Array> {
    const deadlineMs = ARCHIVE_DEADLINE_MS;
    const signal = AbortSignal.any([request.signal, timeoutSignal(deadlineMs)]);
    const { status, chunks } = await this.http.stream({
      method: 'GET',
      ...request,
      lane: 'stream',
      deadlineMs,
      signal,
    });
    if (status < 400) return void (yield* chunks);
    let text = '';
    for await (const chunk of chunks) if ((text += Buffer.from(chunk).toString()).length > ERROR_BYTES_MAX) break;
    throw toEngineError({ status, text }, action);
  }

  /** A connection to the gRPC services of the engine's BuildKit. */
  dialGrpc(signal: AbortSignal): Promise<Duplex> {
    return this.http.upgrade('/grpc', 'h2c', AbortSignal.any([signal, timeoutSignal(CALL_DEADLINE_MS)]));
  }
}
