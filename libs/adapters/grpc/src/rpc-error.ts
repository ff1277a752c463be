import type { Metadata } from '@grpc/grpc-js';
import { RpcError, type RpcErrorCode } from '@skep/ports';

/** gRPC's status codes. They are not taken from grpc-js, which a LocalChannel does not load. */
const STATUS_BY_CODE = {
  'invalid-argument': 3,
  'not-found': 5,
  'already-exists': 6,
  aborted: 10,
  'out-of-range': 11,
  'failed-precondition': 9,
  unavailable: 14,
  'permission-denied': 7,
  unauthenticated: 16,
  'deadline-exceeded': 4,
  cancelled: 1,
  'resource-exhausted': 8,
  unimplemented: 12,
  internal: 13,
  unknown: 2,
} as const satisfies Record<RpcErrorCode, number>;

const CODE_BY_STATUS: ReadonlyMap<number, RpcErrorCode> = new Map(
  Object.entries(STATUS_BY_CODE).map(([code, status]) => [status, code as RpcErrorCode]),
);

/** The trailers that carry the flags of an RpcError. */
export const FLAG_TRAILERS = [
  ['notLeader', 'skep-not-leader'],
  ['isUnanswered', 'skep-unanswered'],
  ['isNodeRemoved', 'skep-node-removed'],
  ['isUsageError', 'skep-usage-error'],
] as const;

/** The number that stands for the code on the wire. */
export function statusNumber(code: RpcErrorCode): number {
  return STATUS_BY_CODE[code];
}

/** The code of a status number; one that has no word here (data loss) is `unknown`. */
export function codeOfStatus(status: number): RpcErrorCode {
  return CODE_BY_STATUS.get(status) ?? 'unknown';
}

/** What grpc-js reports when a call fails. */
interface ReportedFailure {
  readonly code?: unknown;
  readonly details?: unknown;
  readonly message?: unknown;
  readonly metadata?: Metadata;
}

/** Turns a failure reported by grpc-js into an RpcError. `where` (an address) is named when nobody there answered. */
export function fromReportedFailure(failure: unknown, where: string): RpcError {
  if (failure instanceof RpcError) return failure;
  const reported = failure as ReportedFailure;
  const code = typeof reported.code === 'number' ? codeOfStatus(reported.code) : 'unknown';
  const details = typeof reported.details === 'string' ? reported.details : String(reported.message ?? failure);
  const flags = FLAG_TRAILERS.map(([flag, name]) => [flag, reported.metadata?.get(name)[0] !== undefined] as const);
  const isInterrupted = code === 'unavailable' && INTERRUPTION.test(details);
  const unanswered = connectionMessage(code, details, where);
  return new RpcError(code, unanswered ?? details, {
    cause: failure,
    ...Object.fromEntries(flags),
    ...(unanswered !== undefined && { isUnanswered: true }),
    isInterrupted,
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

export function refuseAborted(signal: AbortSignal | undefined): void {
  if (signal?.aborted) throw new RpcError('cancelled', 'The call was cancelled before it began.');
}
