/** Why a call failed. The names and meanings are those of the gRPC status codes. */
export type RpcErrorCode =
  | 'invalid-argument'
  | 'not-found'
  | 'already-exists'
  | 'aborted'
  | 'out-of-range'
  | 'failed-precondition'
  | 'unavailable'
  | 'permission-denied'
  | 'unauthenticated'
  | 'deadline-exceeded'
  | 'cancelled'
  | 'resource-exhausted'
  | 'unimplemented'
  | 'internal'
  | 'unknown';

export interface RpcErrorOptions extends ErrorOptions {
  readonly notLeader?: boolean;
  readonly isUnanswered?: boolean;
  readonly isInterrupted?: boolean;
  readonly isNodeRemoved?: boolean;
  readonly isUsageError?: boolean;
}

/**
 * The error of a call, on both sides: what a handler throws reaches the caller with the same code and message. The
 * message is for people and must contain no secret. Programs branch on the code and the flags, never on the message.
 */
export class RpcError extends Error {
  override readonly name = 'RpcError';
  readonly code: RpcErrorCode;
  /** Nothing was done because the server is not the leader. The call may be repeated on the leader. */
  readonly notLeader: boolean;
  /** The server, or the leader it forwarded to, was unreachable, lost its connection or missed the deadline. */
  readonly isUnanswered: boolean;
  /** The connection was lost after the request was sent, so it may still take effect. Never sent to a caller. */
  readonly isInterrupted: boolean;
  /** The cluster has a record of the calling node's removal. Not set for a node that it merely does not know. */
  readonly isNodeRemoved: boolean;
  /** A client reports it like input that its own validation has refused, with the same exit code. */
  readonly isUsageError: boolean;

  constructor(code: RpcErrorCode, message: string, options?: RpcErrorOptions) {
    super(message, options);
    this.code = code;
    this.notLeader = options?.notLeader ?? false;
    this.isUnanswered = options?.isUnanswered ?? false;
    this.isInterrupted = options?.isInterrupted ?? false;
    this.isNodeRemoved = options?.isNodeRemoved ?? false;
    this.isUsageError = options?.isUsageError ?? false;
  }
}

const TRANSIENT_CODES: readonly unknown[] = ['unavailable', 'deadline-exceeded', 'cancelled', 'resource-exhausted'];

/** Whether a call failed for a reason that passes by itself, such as an election, a restart or an overload. */
export function isTransient(error: unknown): boolean {
  return error instanceof Error && 'code' in error && TRANSIENT_CODES.includes(error.code);
}
