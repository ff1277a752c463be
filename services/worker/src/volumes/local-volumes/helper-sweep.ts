import { OPERATION_LABEL } from '@skep/objects';
import type { Clock, ContainerEngine, Logger } from '@skep/ports';

/** Longer than the minute after which the leader gives up on a helper that has not started. */
const UNSTARTED_MS_MAX = 90_000;

export interface HelperSweepDependencies {
  readonly engine: ContainerEngine;
  readonly clock: Clock;
  readonly logger: Logger;
}

/**
 * Removes the helper containers that nobody will start. An engine that hangs can create one after its operation has
 * cleaned up, and it keeps its volumes in use. A helper that has started removes itself.
 */
export class HelperSweep {
  private readonly parts: HelperSweepDependencies;
  /** By container ID, when it was first seen unstarted. */
  private seenAtMs = new Map<string, number>();

  constructor(parts: HelperSweepDependencies) {
    this.parts = parts;
  }

  async sweep(signal: AbortSignal): Promise<void> {
    const { engine, clock, logger } = this.parts;
    const helpers = await engine.listContainers({ name: OPERATION_LABEL }, signal);
    const nowMs = clock.monotonicMs();
    const unstarted = helpers.filter(({ status }) => status === 'created');
    this.seenAtMs = new Map(unstarted.map(({ id }) => [id, this.seenAtMs.get(id) ?? nowMs]));
    for (const { id, name } of unstarted) {
      if (nowMs - (this.seenAtMs.get(id) ?? nowMs) < UNSTARTED_MS_MAX) continue;
      logger.info('unstarted-helper-removed', { containerId: id, name });
      await engine.removeContainer(id, signal);
    }
  }
}
