import { messageOf } from '@skep/base';
import type { LogTask, PublishedLine } from '@skep/contracts';
import { isOneOffContainer, TASK_ID_LABEL } from '@skep/objects';
import { type Clock, type ContainerEngine, type ContainerInspection, EngineError } from '@skep/ports';
import { ResumePoint } from './resume-point.ts';

/** The retry interval while the engine is unavailable. It takes seconds to restart. */
const RETRY_MS = 1_000;

/** Why lines of a task's log are missing. */
export interface LogGap {
  readonly warning: string;
  readonly isContainerMissing?: boolean;
}

export interface LogReaderDependencies {
  readonly engine: Pick<ContainerEngine, 'listContainers' | 'logs'>;
  readonly clock: Clock;
}

/**
 * Reads the log of a task's container and passes each line to `put`. With `follow`, it continues until the container
 * ends, even across an engine restart. Returns why lines are missing, if any are.
 *
 * The container is found by its task label, so a manager cannot read containers that are not the cluster's.
 */
export async function readTaskLog(
  dependencies: LogReaderDependencies,
  options: {
    readonly task: LogTask;
    readonly follow: boolean;
    readonly put: (line: PublishedLine) => Promise<void>;
    readonly signal: AbortSignal;
  },
): Promise<LogGap | undefined> {
  const { task, follow, put, signal } = options;
  const point = new ResumePoint(task);
  const wanted = { follow, ...(task.details === true ? { details: true } : {}) };
  const missing = { warning: `the container of task ${task.taskId} no longer exists`, isContainerMissing: true };
  for (;;) {
    try {
      const container = await findContainer(dependencies, task.taskId, signal);
      if (container === undefined) return missing;
      // A one-off command's output is only for the client that is attached to it.
      if (isOneOffContainer(container)) return undefined;
      for await (const piece of dependencies.engine.logs(container.id, { ...wanted, ...point.begin() }, signal)) {
        if (!point.take(piece.timestampMs)) continue;
        await put({ taskId: task.taskId, ...piece });
        if (signal.aborted) return undefined;
      }
      if (!follow) return undefined;
      // A graceful engine shutdown ends the stream just as a container's exit does, so check which it was.
      if ((await findContainer(dependencies, task.taskId, signal))?.status !== 'running') return undefined;
    } catch (error) {
      if (signal.aborted) return undefined;
      // The engine answers with a conflict while it removes the container.
      if (error instanceof EngineError && (error.code === 'not-found' || error.code === 'conflict')) return missing;
      if (!follow || !isTemporary(error)) {
        return { warning: `cannot read the log of task ${task.taskId}: ${messageOf(error)}` };
      }
    }
    await dependencies.clock.sleep(RETRY_MS, signal);
    if (signal.aborted) return undefined;
  }
}

async function findContainer(
  { engine }: LogReaderDependencies,
  taskId: string,
  signal: AbortSignal,
): Promise<ContainerInspection | undefined> {
  const [container] = await engine.listContainers({ name: TASK_ID_LABEL, value: taskId }, signal);
  return container;
}

function isTemporary(error: unknown): boolean {
  return error instanceof EngineError && error.retry === 'temporary';
}
