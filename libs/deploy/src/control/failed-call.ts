/** The shape of RpcError. Matching by shape spares a client from loading the class at startup. */
export interface FailedCall extends Error {
  readonly name: 'RpcError';
  readonly code: string;
  readonly isUnanswered: boolean;
  readonly isUsageError: boolean;
}

export function isFailedCall(error: unknown): error is FailedCall {
  return error instanceof Error && error.name === 'RpcError' && 'code' in error && typeof error.code === 'string';
}

/** True when a call failed with this code, such as "not-found". */
export function failedWith(error: unknown, code: string): boolean {
  return isFailedCall(error) && error.code === code;
}
