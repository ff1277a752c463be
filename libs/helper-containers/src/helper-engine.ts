import type { IncomingMessage } from 'node:http';
import type { Duplex } from 'node:stream';

interface HelperRequest {
  readonly method?: string;
  readonly path: string;
  readonly query?: Readonly<Record<string, string>>;
  readonly headers?: Readonly<Record<string, string>>;
  readonly json?: unknown;
  readonly body?: Uint8Array;
  readonly signal: AbortSignal;
  /** The request stays open while its node is marked down. */
  readonly outlastsStall?: boolean;
}

/** A node's engine, through a tunnel or its socket. Rejects with DockerError, with status 503 if it does not answer. */
export interface HelperEngine {
  /** The node's hostname. */
  readonly name: string;
  send(request: HelperRequest): Promise<{ readonly message: IncomingMessage; readonly upgraded?: Duplex }>;
  open(request: HelperRequest): Promise<IncomingMessage>;
  json<T>(request: HelperRequest): Promise<T>;
  /** As `json`, with undefined for a 404. */
  find<T>(request: HelperRequest): Promise<T | undefined>;
}
