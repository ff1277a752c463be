import { DockerError } from '@skep/docker-api';
import type { NodeEngine } from '../../pool/node-engine.ts';
import { Interruption, OperationFailure } from '../../volume-data/operation-errors.ts';
import { RepositoryVanished } from './opening.ts';
import { ResticFailure } from './restic.ts';

/** Each of them is sent the repository's password. */
const NODES_TRIED_MAX = 8;

/** No node could run restic, so nothing is known about the repository. */
export class ResticUnavailable extends OperationFailure {}

/** Does the work on the first node that answers and has restic. */
export async function onAnyNode<T>(
  engines: readonly NodeEngine[],
  work: (engine: NodeEngine) => Promise<T>,
): Promise<T> {
  let problem = 'No node is ready to run restic. Run "swarmctl node ls" to see why.';
  for (const engine of engines.slice(0, NODES_TRIED_MAX)) {
    try {
      return await work(engine);
    } catch (error) {
      if (error instanceof ResticFailure || error instanceof RepositoryVanished) throw error;
      if (error instanceof OperationFailure) problem = error.message;
      else if (error instanceof DockerError || error instanceof Interruption) {
        problem = `Cannot run restic: ${error.message}. Try again.`;
      } else throw error;
    }
  }
  throw new ResticUnavailable(problem);
}
