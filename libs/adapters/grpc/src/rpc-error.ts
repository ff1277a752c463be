import { Metadata, status as GrpcStatus } from '@grpc/grpc-js';
import { RpcError, type RpcErrorCode } from '@skep/ports';

const STATUS_BY_CODE = {
  'invalid-argument': GrpcStatus.INVALID_ARGUMENT,
  'not-found': GrpcStatus.NOT_FOUND,
  'already-exists': GrpcStatus.ALREADY_EXISTS,
  aborted: GrpcStatus.ABORTED,
  'out-of-range': GrpcStatus.OUT_OF_RANGE,
  'failed-precondition': GrpcStatus.FAILED_PRECONDITION,
  unavailable: GrpcStatus.UNAVAILABLE,
  'permission-denied': GrpcStatus.PERMISSION_DENIED,
  unauthenticated: GrpcStatus.UNAUTHENTICATED,
  'deadline-exceeded': GrpcStatus.DEADLINE_EXCEEDED,
  cancelled: GrpcStatus.CANCELLED,
  'resource-exhausted': GrpcStatus.RESOURCE_EXHAUSTED,
  unimplemented: GrpcStatus.UNIMPLEMENTED,
  internal: GrpcStatus.INTERNAL,
  unknown: GrpcStatus.UNKNOWN,
} as const satisfies Record<RpcErrorCode, GrpcStatus>;

const CODE_BY_STATUS: ReadonlyMap<number, RpcErrorCode> = new Map(
  Object.entries(STATUS_BY_CODE).map(([code, status]) => [status, code as RpcErrorCode]),
);

/** Trailers that carry the flags of an RpcError. */
const NOT_LEADER = 'skep-not-leader';
const UNANSWERED = 'skep-unanswered';
const NODE_REMOVED = 'skep-node-removed';
const USAGE_ERROR = 'skep-usage-error';

/** The trailers of a failed call. */
export function trailersOf({ notLeader, isUnanswered, isNodeRemoved, isUsageError }: Partial<RpcError>): Metadata {
  const trailers = new Metadata();
  if (notLeader) trailers.set(NOT_LEADER, '1');
  if (isUnanswered) trailers.set(UNANSWERED, '1');
  if (isNodeRemoved) trailers.set(NODE_REMOVED, '1');
  if (isUsageError) trailers.set(USAGE_ERROR, '1');
  return trailers;
}

/** The number that stands for the code on the wire. */
export function statusNumber(code: RpcErrorCode): number {
  return STATUS_BY_CODE[code];
}

/** The code of a status number; one that has no word here (data loss) is `unknown`. */
function codeOfStatus(status: number): RpcErrorCode {
  return CODE_BY_STATUS.get(status) ?? 'unknown';
}

/** What grpc-js reports when a call fails. */
interface ReportedFailure {
  readonly code?: unknown;
  readonly details?: unknown;
  readonly message?: unknown;
  readonly metadata?: unknown;
}

/** Turns a failure reported by grpc-js into an RpcError. `where` (an address) is named when nobody there answered. */
export function fromReportedFailure(failure: unknown, where: string): RpcError {
  if (failure instanceof RpcError) return failure;
  const reported = failure as ReportedFailure;
  const code = typeof reported.code === 'number' ? codeOfStatus(reported.code) : 'unknown';
  const details = typeof reported.details === 'string' ? reported.details : String(reported.message ?? failure);
  const { metadata } = reported;
  const hasTrailer = (name: string): boolean => metadata instanceof Metadata && metadata.get(name).length > 0;
  const isInterrupted = code === 'unavailable' && INTERRUPTION.test(details);
  const unanswered = connectionMessage(code, details, where);
  return new RpcError(code, unanswered ?? details, {
    cause: failure,
    notLeader: hasTrailer(NOT_LEADER),
    isUnanswered: unanswered !== undefined || hasTrailer(UNANSWERED),
    isInterrupted,
    isNodeRemoved: hasTrailer(NODE_REMOVED),
    isUsageError: hasTrailer(USAGE_ERROR),
  });
}

/** How grpc-js says that a connection was lost which a call had been sent on. */
const INTERRUPTION = /^(Connection dropped|read (ECONNRESET|ETIMEDOUT))/;

/** Rewords grpc-js' connection errors to name the peer; grpc-js reports them only as text. */
function connectionMessage(code: RpcErrorCode, details: string, where: string): string | undefined {
  if (code === 'deadline-exceeded' && details.startsWith('Deadline exceeded')) {
    return `${where} did not answer before the deadline.`;
  }
  if (code !== 'unavailable') return undefined;
  const lastError =
    /^No connection established\. Last error: (?:Error: )?(.*?)(?: \([^()]*\))?\.?( Resolution note:.*)?$/s.exec(
      details,
    );
  if (lastError?.[1] !== undefined) return `Cannot reach ${where}: ${lastError[1]}.`;
  if (/^(No connection established|Name resolution failed)/.test(details)) return `Cannot reach ${where}: ${details}`;
  if (INTERRUPTION.test(details) || /^(Stream refused|Channel closed)/i.test(details)) {
    return `The connection to ${where} was lost: ${details}.`;
  }
  return undefined;
}
