import { DockerError } from '@skep/docker-api';
import { ReplicationError } from '../../state/replicated-store.ts';

/** Ends an operation. The message is for its user: the problem, the place and the remedy. */
export class OperationFailure extends Error {
  override readonly name = 'OperationFailure';
}

/** A copy of a service could not be set up, which says nothing about its data. */
export class SetupFailure extends OperationFailure {}

/** A step was cut off, and may succeed when it is repeated. */
export class Interruption extends Error {
  override readonly name = 'Interruption';
}

/** An engine that is shutting down answers with status 500 before it stops answering. */
export function isInterruption(error: unknown): boolean {
  if (error instanceof DockerError) return error.status >= 500;
  return error instanceof Interruption || error instanceof ReplicationError;
}
