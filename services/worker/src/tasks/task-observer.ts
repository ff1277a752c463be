import type { Task } from '@skep/contracts';
import { unpinnedBindsOf } from '@skep/objects';
import type { Clock, Logger, Runnable } from '@skep/ports';
import { WakeSignal } from '../base/wake-signal.ts';
import { localPathsOf } from '../volumes/projects/host-data.ts';
import type { TaskExecutor } from './task-executor.ts';

/** The least time between two passes. */
const PERIOD_MS = 1_000;

export interface TaskObserverDependencies {
  readonly tasks: Pick<TaskExecutor, 'allTasks' | 'noteObservations'>;
  readonly clock: Clock;
  readonly logger: Logger;
}

/** Reports what the managers must know before they replace a task: where it has data. */
export class TaskObserver implements Runnable {
  readonly name = 'task-observer';
  private readonly parts: TaskObserverDependencies;
  private readonly changed: WakeSignal;

  constructor(parts: TaskObserverDependencies) {
    this.parts = parts;
    this.changed = new WakeSignal(parts.clock);
  }

  /** To be called when a task has a new status. */
  wake(): void {
    this.changed.raise();
  }

  async run(signal: AbortSignal): Promise<void> {
    const { tasks, clock, logger } = this.parts;
    const failureOf = (task: Task) => (error: unknown) => {
      logger.debug('task-not-observed', { taskId: task.id, error });
      this.wake();
    };
    while (!signal.aborted) {
      // It fails for a container that has just ended.
      for (const task of tasks.allTasks()) await this.observe(task).catch(failureOf(task));
      await clock.sleep(PERIOD_MS, signal);
      await this.changed.wait(Number.POSITIVE_INFINITY, signal);
    }
  }

  private async observe({ id, spec, status }: Task): Promise<void> {
    const { observations, container, state } = status;
    if (observations !== undefined || state !== 'running' || !container?.pid) return;
    const binds = unpinnedBindsOf(spec);
    if (binds.length > 0)
      this.parts.tasks.noteObservations(id, { dataPaths: await localPathsOf(container.pid, binds) });
  }
}
