// Generated from proto/ by `npm run contracts`. Do not edit.

import type { Rpc } from '../rpc.ts';

export interface CallsMethods {
  /**
   * Starts calls as they arrive and answers them in the order in which they end. Closing the sending side lets the
   * calls that run come to an end; a stream that breaks cancels them.
   */
  readonly exchange: Rpc<'stream-stream', ExchangeRequest, ExchangeResponse>;
}

export interface ExchangeRequest {
  readonly calls: readonly Call[];
  /** Calls, by id, whose answers nobody waits for any more. */
  readonly cancelled: readonly number[];
}

export interface Call {
  /** Chosen by the caller, unique among its calls on this stream. */
  readonly id: number;
  /** Of the method, as gRPC has it: "/skep.v1.Control/GetService". */
  readonly path: string;
  /** The encoded request message. */
  readonly request: Uint8Array;
  /** How long the caller waits, from the sending on. */
  readonly deadlineMs: number;
  /** Present when a manager passes a call on: the identity of the one who made it. */
  readonly forwardedCaller?: string;
}

export interface ExchangeResponse {
  readonly answers: readonly Answer[];
}

export interface Answer {
  /** Of the call. */
  readonly id: number;
  /** The encoded response message. Empty when the call failed. */
  readonly response: Uint8Array;
  readonly failure?: CallFailure;
}

export interface CallFailure {
  /** A gRPC status code. */
  readonly code: number;
  readonly message: string;
  /** Present when nothing was done because whoever was asked does not lead: the leader may be asked the same. */
  readonly notLeader?: boolean;
  /** Present when the call was forwarded and the leader did not answer. */
  readonly unanswered?: boolean;
}
