import { messageOf } from '@skep/base';
import type { ContainerStatus, NodeDirectives, Task, TaskStatus } from '@skep/contracts';
import { resolveRestartPolicy, resolveStopGracePeriodMs } from '@skep/objects';
import { type Clock, EngineError, type Logger } from '@skep/ports';
import { judgeWithoutEngine, type TaskInProgress } from '@skep/task-machine';
import type { Outage } from './engine-outage.ts';

export interface EngineAbsenceDependencies {
  readonly clock: Clock;
  readonly logger: Logger;
  /** Whether a container's first process runs, without asking the engine. */
  readonly hasProcess: (container: ContainerStatus) => Promise<boolean>;
  /** Sends a signal to that process, likewise. */
  readonly signalProcess: (container: ContainerStatus, signal: string) => Promise<void>;
  /** Undefined unless the engine was away at that time. */
  readonly outageAt: (atMs: number) => Outage | undefined;
  /** Undefined until this process has heard from the managers. */
  readonly directives: () => Pick<NodeDirectives, 'endingServices'> | undefined;
}

/** Follows one task through its process, while the engine cannot report on its container. */
export class EngineAbsence {
  private readonly parts: EngineAbsenceDependencies;
  private sinceMs: number | undefined;
  /** The engine's error, if it is reachable but fails to inspect the container. */
  private problem: string | undefined;
  /** The outage began with `live-restore`, so the engine has not stopped the container. */
  private isKept = false;
  /** When the process was told to end. */
  private signalledAtMs: number | undefined;
  /** What became of the last signal. */
  private delivery: 'none' | 'delivered' | 'failed' = 'none';

  constructor(parts: EngineAbsenceDependencies) {
    this.parts = parts;
  }

  get isOn(): boolean {
    return this.sinceMs !== undefined;
  }

  /** The engine could not be asked, or could not answer. */
  begin(error: unknown): void {
    this.sinceMs ??= this.parts.clock.monotonicMs();
    const isAway = error instanceof EngineError && error.code === 'unavailable';
    this.problem = isAway ? undefined : messageOf(error);
  }

  end(): void {
    this.sinceMs = undefined;
    this.isKept = false;
  }

  /**
   * Derives the task's status from its process. A fenced task is also stopped here, because its replacement starts
   * whether or not this engine comes back. `isStopUnsent`: it is to be shut down, but has not been told yet.
   */
  async judge(task: Task, progress: TaskInProgress, isStopUnsent: boolean): Promise<TaskStatus> {
    const { clock, hasProcess } = this.parts;
    this.isKept ||= this.wasKeptAt(task, clock.wallTimeMs());
    const { container } = progress.status;
    const isKnown = container !== undefined && container.pid > 0;
    const process = !isKnown ? 'unknown' : (await hasProcess(container)) ? 'runs' : 'ended';
    if (isKnown && process === 'runs' && progress.stopReason !== undefined) await this.endProcess(task, container);
    const isKeptWork = this.isKept && this.mayComplete(task);
    const facts = {
      unavailableMs: clock.monotonicMs() - (this.sinceMs ?? clock.monotonicMs()),
      process,
      isSingle: task.spec.fenceAfterMs !== undefined,
      mayComplete: task.jobIteration !== undefined || isKeptWork,
      outlastsOrder: isKeptWork && isStopUnsent,
      problem: this.problem,
    } as const;
    return judgeWithoutEngine(progress, facts, clock.wallTimeMs());
  }

  /** Whether the engine was away at that time, and had left the task's container running. */
  wasKeptAt({ spec }: Task, atMs: number): boolean {
    const outage = this.parts.outageAt(atMs);
    // An earlier process may have fenced the task, which leaves no trace in the engine.
    return outage?.keepsContainers === true && !(outage.isInherited && spec.fenceAfterMs !== undefined);
  }

  /** Whether the task is work that ends, so that its exit code is worth a wait. */
  mayComplete(task: Task): boolean {
    if (task.jobIteration !== undefined) return true;
    if (resolveRestartPolicy(task.spec).condition === 'any') return false;
    const directives = this.parts.directives();
    // Without the managers, nothing would replace the task sooner.
    if (directives === undefined) return true;
    return directives.endingServices?.serviceIds.includes(task.serviceId) === true;
  }

  /** Stops the process as the engine would: with its stop signal, and with SIGKILL after its grace period. */
  private async endProcess({ id: taskId, spec }: Task, container: ContainerStatus): Promise<void> {
    const nowMs = this.parts.clock.monotonicMs();
    this.signalledAtMs ??= nowMs;
    const isOverdue = nowMs >= this.signalledAtMs + resolveStopGracePeriodMs(spec);
    if (this.delivery === 'delivered' && !isOverdue) return;
    try {
      await this.parts.signalProcess(container, isOverdue ? 'SIGKILL' : spec.container.stopSignal);
      this.delivery = 'delivered';
    } catch (error) {
      // The next call retries, so only the first failure is logged.
      if (this.delivery !== 'failed') this.parts.logger.error('task-not-fenced', { taskId, error: String(error) });
      this.delivery = 'failed';
    }
  }
}
