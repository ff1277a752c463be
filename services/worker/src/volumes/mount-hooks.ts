import type { Task } from '@skep/contracts';
import type { ContainerCreation, ContainerInspection } from '@skep/ports';

/** Prepares the mounts that an engine cannot provide by itself. */
export interface MountHooks {
  beforeCreate(task: Task, creation: ContainerCreation, signal: AbortSignal): Promise<ContainerCreation>;
  findWarnings(task: Task, signal: AbortSignal): Promise<readonly string[]>;
  /** `newVolumes` are those that no container has started with. */
  beforeStart(
    task: Task,
    container: ContainerInspection,
    newVolumes: ReadonlySet<string>,
    signal: AbortSignal,
  ): Promise<void>;
  /** A task has come or gone, or has a new order or status. */
  noteTaskChange(): void;
  afterRemove(container: ContainerInspection, signal: AbortSignal): Promise<void>;
}
