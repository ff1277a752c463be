import type { Rpc, RpcShape } from '@skep/contracts';

/**
 * The identity of a caller.
 * - certificate: a node of this cluster; its certificate was checked against the cluster's root.
 * - user: a user's certificate under the cluster's root. The store has yet to confirm its fingerprint.
 * - task: a task on its read-only API socket.
 * - internal: a manager that acts for itself.
 * - local: someone on this machine who may open the unix socket, which is root alone. With an address, a browser that
 *   logged in with a link from that socket.
 * - anonymous: anyone else, also with an expired or foreign certificate.
 */
export type Caller =
  | {
      readonly kind: 'certificate';
      readonly nodeId: string;
      readonly role: 'worker' | 'manager';
      readonly clusterId: string;
    }
  | {
      readonly kind: 'user';
      readonly userId: string;
      /** SHA-256 of the certificate, in lower-case hexadecimal. */
      readonly fingerprint: string;
      /** address:port of the user's end of the connection, which a forwarded call would otherwise lose. */
      readonly address: string;
    }
  | { readonly kind: 'task'; readonly taskId: string }
  | { readonly kind: 'internal' }
  | { readonly kind: 'local'; readonly address?: string }
  | { readonly kind: 'anonymous' };

/** The context of a call, passed to its handler. */
export interface CallContext {
  /** For a forwarded call, the original caller. */
  readonly caller: Caller;
  /** Aborts when the caller gives up, its deadline passes, its connection is lost, or the server stops. */
  readonly signal: AbortSignal;
  /** Wall time, ms since the epoch; absent when the caller set no deadline. */
  readonly deadlineAtMs?: number;
  /** The manager that forwarded the call; absent for a direct call. */
  readonly forwardedBy?: string;
  /** address:port of the other end; `local` for the unix socket. */
  readonly remoteAddress: string;
}

/**
 * Throws, or rejects, with RpcError when the caller may not use the method. Called before the request is decoded, and
 * again for an open stream when rights change. Returns a promise only when it cannot decide at once.
 */
export type Authorise = (caller: Caller, method: string, context: CallContext) => Promise<void> | void;

/** The sending half of a stream. */
export interface StreamOutput<T> {
  /**
   * Resolves when there is room for the next message, so awaiting each call bounds what is in memory. Rejects with
   * RpcError once the stream is over; or `resource-exhausted` when the message is too large, and the stream goes on.
   */
  write(message: T): Promise<void>;
}

/** The server's side of one method. Throws RpcError to answer with that status. */
type RpcHandler<Shape extends RpcShape, Request, Response> = {
  'one-one': (request: Request, context: CallContext) => Promise<Response>;
  'one-stream': (request: Request, context: CallContext, out: StreamOutput<Response>) => Promise<void>;
  'stream-one': (requests: AsyncIterable<Request>, context: CallContext) => Promise<Response>;
  'stream-stream': (
    requests: AsyncIterable<Request>,
    context: CallContext,
    out: StreamOutput<Response>,
  ) => Promise<void>;
}[Shape];

/** The handlers of a service: `RpcHandlers<CaMethods>`. */
export type RpcHandlers<Methods> = {
  readonly [K in keyof Methods]: Methods[K] extends Rpc<infer Shape, infer Request, infer Response>
    ? RpcHandler<Shape, Request, Response>
    : never;
};

/** Options of each call. */
export interface StreamCallOptions {
  /** Aborting it cancels the call, here and there. */
  readonly signal?: AbortSignal;
  /** The call being forwarded, whose caller's identity is sent. Only a manager may forward, and only once. */
  readonly forward?: CallContext;
}

/** A call with one answer always has a deadline. */
export interface UnaryCallOptions extends StreamCallOptions {
  /** Duration, in ms from now. */
  readonly deadlineMs: number;
}

/** A stream of requests with one answer. */
export interface RequestStream<Request, Response> extends StreamOutput<Request> {
  /** Says that no more requests come, and resolves with the answer. */
  end(): Promise<Response>;
  cancel(): void;
}

/** A stream each way. */
export interface DuplexStream<Request, Response> extends StreamOutput<Request> {
  /** Says that no more requests come; responses may go on. */
  end(): void;
  /** To be iterated once; unread messages apply back-pressure. Rejects with RpcError when the call fails. */
  readonly responses: AsyncIterable<Response>;
  cancel(): void;
}

/** The caller's side of one method. Every failure is an RpcError. */
type RpcCall<Shape extends RpcShape, Request, Response> = {
  'one-one': (request: Request, options: UnaryCallOptions) => Promise<Response>;
  'one-stream': (request: Request, options: StreamCallOptions) => AsyncIterable<Response>;
  'stream-one': (options: StreamCallOptions) => RequestStream<Request, Response>;
  'stream-stream': (options: StreamCallOptions) => DuplexStream<Request, Response>;
}[Shape];

/** The methods of a service as its callers see them: `RpcClient<CaMethods>`. */
export type RpcClient<Methods> = {
  readonly [K in keyof Methods]: Methods[K] extends Rpc<infer Shape, infer Request, infer Response>
    ? RpcCall<Shape, Request, Response>
    : never;
};

/** The context of a call that a manager makes for itself. */
export function ownCall(signal: AbortSignal): CallContext {
  return { caller: { kind: 'internal' }, signal, remoteAddress: 'local' };
}
