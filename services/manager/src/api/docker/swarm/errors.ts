import { DockerError, outOfSequence } from '@skep/docker-api';
import { RpcError, type RpcErrorCode } from '@skep/ports';

export function hasCode(error: unknown, code: RpcErrorCode): error is RpcError {
  return error instanceof RpcError && error.code === code;
}

/** Awaits a call about one object, and gives its errors the texts that Docker's clients match on. */
export async function about<T>(kind: string, reference: string, work: Promise<T>): Promise<T> {
  try {
    return await work;
  } catch (error) {
    if (hasCode(error, 'not-found')) throw new DockerError(404, `${kind} ${reference} not found`);
    if (hasCode(error, 'aborted')) throw outOfSequence();
    if (!hasCode(error, 'already-exists')) throw error;
    const subject = kind === 'network' ? 'network with name' : kind;
    const lead = kind === 'service' ? 'name conflicts with an existing object: ' : '';
    throw new DockerError(409, `${lead}${subject} ${reference} already exists`);
  }
}

/** For a failed update of a secret or a config. */
export function explainImmutable(error: unknown): never {
  if (!hasCode(error, 'failed-precondition')) throw error;
  throw new DockerError(400, `only updates to Labels are allowed: ${error.message}`);
}

export function refuseInUse(kind: 'secret' | 'config', name: string, services: readonly string[]): void {
  if (services.length === 0) return;
  const users = `service${services.length === 1 ? '' : 's'}: ${services.join(', ')}`;
  throw new DockerError(400, `${kind} '${name}' is in use by the following ${users}`);
}
