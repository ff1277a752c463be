import type { LogTask, PublishedLine } from '@skep/contracts';
import { TASK_ID_LABEL } from '@skep/objects';
import { type Clock, type ContainerEngine, type ContainerInspection, EngineError } from '@skep/ports';
import { ResumePoint } from './resume-point.ts';

/** Between attempts while the engine is away: it takes seconds to restart. */
const RETRY_MS = 1_000;

export interface LogReaderDependencies {
  readonly engine: Pick<ContainerEngine, 'listContainers' | 'logs'>;
  readonly clock: Clock;
}

/**
 * Reads the log of one task's container and puts it line by line; while following, to the container's end, also over a
 * restart of the engine. Returns why lines are missing, or an empty text. The container is found by the task's label,
 * so a manager can have nothing read that is not the cluster's.
 */
export async function readTaskLog(
  parts: LogReaderDependencies,
  options: {
    readonly task: LogTask;
    readonly follow: boolean;
    readonly put: (line: PublishedLine) => Promise<void>;
    readonly signal: AbortSignal;
  },
): Promise<string> {
  const { task, follow, put, signal } = options;
  const point = new ResumePoint(task);
  const wanted = { follow, ...(task.details === true ? { details: true } : {}) };
  for (;;) {
    try {
      const container = await findContainer(parts, task.taskId, signal);
      if (container === undefined) return `the container of task ${task.taskId} no longer exists`;
      for await (const piece of parts.engine.logs(container.id, { ...wanted, ...point.begin() }, signal)) {
        if (!point.take(piece.timestampMs)) continue;
        await put({ taskId: task.taskId, ...piece });
        if (signal.aborted) return '';
      }
      if (!follow) return '';
      // An engine that stops in order ends the stream as a container does that has ended.
      if ((await findContainer(parts, task.taskId, signal))?.status !== 'running') return '';
    } catch (error) {
      if (signal.aborted) return '';
      if (!follow || !isTemporary(error)) return `cannot read the log of task ${task.taskId}: ${reasonOf(error)}`;
    }
    await parts.clock.sleep(RETRY_MS, signal);
    if (signal.aborted) return '';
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

function reasonOf(error: unknown): string {
  return error instanceof Error ? error.message : String(error);
}
