import { containerListeners } from '@skep/adapter-iproute';
import type { Task, TaskObservations } from '@skep/contracts';
import { deepEqual, resolveRestartPolicy, unpinnedBindsOf } from '@skep/objects';
import type { Clock, Logger, Runnable } from '@skep/ports';
import { localPathsOf } from '../volumes/projects/host-data.ts';
import type { TaskExecutor } from './task-executor.ts';

const PERIOD_MS = 1_000;
/** Listing sockets costs the kernel milliseconds, so the pause grows to a tenth of the task's age, up to this. */
const LIST_MAX_MS = 30_000;
const LOOPBACK = /^(127\.|\[::1\]|\[::ffff:(127\.|7f))/;

export interface TaskObserverDependencies {
  readonly tasks: Pick<TaskExecutor, 'allTasks' | 'noteObservations'>;
  readonly clock: Clock;
  readonly logger: Logger;
}

/** Reports what the managers must know before they replace a task: whether it is a server, and where it has data. */
export class TaskObserver implements Runnable {
  readonly name = 'task-observer';
  private readonly parts: TaskObserverDependencies;
  /** Keyed by a task's status, so that an entry goes when the status is replaced. */
  private readonly listAtMs = new WeakMap<Task['status'], number>();

  constructor(parts: TaskObserverDependencies) {
    this.parts = parts;
  }

  async run(signal: AbortSignal): Promise<void> {
    const { tasks, clock, logger } = this.parts;
    const failureOf = (task: Task) => (error: unknown) => logger.debug('task-not-observed', { taskId: task.id, error });
    while (!signal.aborted) {
      // It fails for a container that has just ended.
      for (const task of tasks.allTasks()) await this.observe(task).catch(failureOf(task));
      await clock.sleep(PERIOD_MS, signal);
    }
  }

  private async observe(task: Task): Promise<void> {
    const { observations: before, container, state } = task.status;
    const mayComplete = task.jobIteration === undefined && resolveRestartPolicy(task.spec).condition !== 'any';
    if (container === undefined || container.pid === 0) return;
    // A server listens before its first health check passes, and must be known as one if its node fails by then.
    const isDue = state === 'running' || (state === 'starting' && mayComplete);
    if (!isDue || (unpinnedBindsOf(task.spec).length === 0 && !mayComplete)) return;
    const found: TaskObservations = {
      dataPaths: before?.dataPaths ?? (await localPathsOf(container.pid, unpinnedBindsOf(task.spec))),
      ...(mayComplete && { listens: await this.listens(task, container.pid) }),
    };
    if (!deepEqual(found, before)) this.parts.tasks.noteObservations(task.id, found);
  }

  private async listens({ status }: Task, pid: number): Promise<boolean> {
    const { clock } = this.parts;
    if (status.observations?.listens === true) return true;
    if (clock.monotonicMs() < (this.listAtMs.get(status) ?? 0)) return false;
    const pauseMs = Math.min(LIST_MAX_MS, (clock.wallTimeMs() - status.timestampMs) / 10);
    this.listAtMs.set(status, clock.monotonicMs() + pauseMs);
    return (await containerListeners(pid)).some((address) => !LOOPBACK.test(address));
  }
}
