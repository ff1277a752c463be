/** A failed request of the Engine API. Clients see the status and `{"message": …}`. */
export class DockerError extends Error {
  override readonly name = 'DockerError';
  readonly status: number;

  constructor(status: number, message: string, options?: ErrorOptions) {
    super(message, options);
    this.status = status;
  }
}

/** As the Docker Engine maps the gRPC codes of its cluster store. Other codes give 500. */
const STATUS_BY_CODE: Readonly<Record<string, number>> = {
  'invalid-argument': 400,
  'failed-precondition': 400,
  'out-of-range': 400,
  unauthenticated: 401,
  'permission-denied': 403,
  'not-found': 404,
  'already-exists': 409,
  unimplemented: 501,
  unavailable: 503,
};

/** The HTTP status for the code of an RpcError. */
export function statusOfCode(code: string): number {
  return STATUS_BY_CODE[code] ?? 500;
}
