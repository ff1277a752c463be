// Generated from proto/ by `npm run contracts`. Do not edit.

import type { Rpc } from '../rpc.ts';

/** Carries unary calls of other services over one stream. */
export interface CallsMethods {
  /**
   * Starts calls as they arrive, and responds in the order in which they finish. Closing the sending side lets active
   * calls finish. A broken stream cancels them.
   */
  readonly exchange: Rpc<'stream-stream', ExchangeRequest, ExchangeResponse>;
}

export interface ExchangeRequest {
  readonly calls: readonly Call[];
  /** IDs of calls to cancel. */
  readonly cancelled: readonly number[];
}

export interface Call {
  /** Chosen by the caller, unique among its calls on this stream. */
  readonly id: number;
  /** The gRPC method path: "/skep.v1.Control/GetService". */
  readonly path: string;
  /** The encoded request message. */
  readonly request: Uint8Array;
  /** The timeout, counted from when the call was sent. */
  readonly deadlineMs: number;
  /** The original caller's identity. Set when a manager forwards a call. */
  readonly forwardedCaller?: string;
}

export interface ExchangeResponse {
  readonly answers: readonly Answer[];
}

export interface Answer {
  /** The call's ID. */
  readonly id: number;
  /** The encoded response message. Empty when the call failed. */
  readonly response: Uint8Array;
  readonly failure?: CallFailure;
}

export interface CallFailure {
  /** A gRPC status code. */
  readonly code: number;
  readonly message: string;
  /** Set if nothing was done because this manager is not the leader. The call can be retried on the leader. */
  readonly notLeader?: boolean;
  /** Set if the call was forwarded and the leader did not respond. */
  readonly unanswered?: boolean;
  /** Set if a client reports it like input that its own validation has refused. */
  readonly usageError?: boolean;
}
