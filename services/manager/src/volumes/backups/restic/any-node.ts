import { DockerError } from '@skep/docker-api';
import type { NodeEngine } from '../../../engines/pool/node-engine.ts';
import { isAway } from '../../local-volumes/moves/move-refusals.ts';
import { Interruption, OperationFailure } from '../../local-volumes/operation-errors.ts';
import { NODE_AWAY_MS_MAX } from '../../local-volumes/operations/phases.ts';
import type { VolumeDataContext } from '../../local-volumes/volume-data-context.ts';
import { RepositoryVanished } from './opening.ts';
import { ResticFailure } from './restic.ts';

/** Each of them is sent the repository's password. */
const NODES_TRIED_MAX = 8;
const RETRY_MS = 5_000;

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

/** As `onAnyNode`, for work that nobody waits for. If it fails while a node is away, it is repeated for a while. */
export async function onAnyNodePatiently<T>(
  { store, pool, clock }: VolumeDataContext,
  work: (engine: NodeEngine) => Promise<T>,
  signal: AbortSignal,
): Promise<T> {
  let endsAtMs: number | undefined;
  for (;;) {
    const startedAtMs = clock.wallTimeMs();
    try {
      return await onAnyNode(pool.engines(), work);
    } catch (error) {
      const wasAway = store.view.list('node').some((node) => isAway(node) || node.status.sinceAtMs > startedAtMs);
      endsAtMs ??= clock.monotonicMs() + NODE_AWAY_MS_MAX;
      if (!wasAway || clock.monotonicMs() >= endsAtMs) throw error;
      await clock.sleep(RETRY_MS, signal);
      if (signal.aborted) throw error;
    }
  }
}
