import { messageOf } from '@skep/base';
import type { Clock, ContainerEngine, Logger, Runnable } from '@skep/ports';

const LOOK_PERIOD_MS = 10_000;
/** Longer than an election or a manager's restart, after which the leader resumes the tasks itself. */
const CUT_OFF_MS_MAX = 20_000;

export interface PauseGuardDependencies {
  readonly engine: Pick<ContainerEngine, 'inspectContainer' | 'unpauseContainer'>;
  /** How long the node has been without a leader. 0 while it has a session. */
  readonly cutOffMs: () => number;
  readonly runningTasks: () => readonly { readonly containerId: string }[];
  readonly clock: Clock;
  readonly logger: Logger;
}

/**
 * Resumes paused tasks when the node has lost the leader, which pauses them for a backup and may never return. The
 * leader discards a backup whose containers it does not find paused at the end.
 */
export class PauseGuard implements Runnable {
  readonly name = 'pause-guard';
  private readonly parts: PauseGuardDependencies;

  constructor(parts: PauseGuardDependencies) {
    this.parts = parts;
  }

  async run(signal: AbortSignal): Promise<void> {
    const { engine, cutOffMs, runningTasks, clock, logger } = this.parts;
    while (!signal.aborted) {
      await clock.sleep(LOOK_PERIOD_MS, signal);
      for (const { containerId } of cutOffMs() < CUT_OFF_MS_MAX ? [] : runningTasks()) {
        try {
          if ((await engine.inspectContainer(containerId, signal))?.status !== 'paused') continue;
          await engine.unpauseContainer(containerId, signal);
          logger.warn('task-unpaused-without-leader', { containerId });
        } catch (error) {
          logger.debug('pause-check-failed', { containerId, error: messageOf(error) });
        }
      }
    }
  }
}
