import { DockerError } from '@skep/docker-api';
import type { NodeEngine } from '../../engines/pool/node-engine.ts';

/** Deletes a container or volume for a prune. False when it has come into use, or is gone already. */
export async function removeIfUnused(engine: NodeEngine, path: string, signal: AbortSignal): Promise<boolean> {
  try {
    await engine.json({ method: 'DELETE', path, signal });
    return true;
  } catch (error) {
    if (error instanceof DockerError && (error.status === 404 || error.status === 409)) return false;
    throw error;
  }
}
