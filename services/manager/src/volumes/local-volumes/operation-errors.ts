import { DockerError } from '@skep/docker-api';
import { Interruption, OperationFailure } from '@skep/helper-containers';
import { ReplicationError } from '../../state/replicated-store.ts';

export { Interruption, OperationFailure };

/** A copy of a service could not be set up, which says nothing about its data. */
export class SetupFailure extends OperationFailure {}

/** An engine that is shutting down answers with status 500 before it stops answering. */
export function isInterruption(error: unknown): boolean {
  if (error instanceof DockerError) return error.status >= 500;
  return error instanceof Interruption || error instanceof ReplicationError;
}
