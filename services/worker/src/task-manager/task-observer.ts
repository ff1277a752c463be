import { containerListeners } from '@skep/adapter-iproute';
import type { Task, TaskObservations } from '@skep/contracts';
import { deepEqual, isTerminal, resolveRestartPolicy, unpinnedBindsOf } from '@skep/objects';
import type { Clock, Logger, Runnable } from '@skep/ports';
import type { HelperEngine } from '@skep/helper-containers';
import { digestOf, inspectCopy, scanMount } from '../projects/host-data.ts';
import type { TaskExecutor } from './task-executor.ts';

const PERIOD_MS = 1_000;
/** Listing sockets costs the kernel milliseconds, so the pause grows to a tenth of the task's age, up to this. */
const LIST_MAX_MS = 30_000;
/** How long files have no digest after a change. Each new digest is a write to the managers' store. */
const QUIET_MS = 60_000;
const LOOPBACK = /^(127\.|\[::1\]|\[::ffff:(127\.|7f))/;

export interface TaskObserverDependencies {
  readonly tasks: Pick<TaskExecutor, 'allTasks' | 'runningTasks' | 'noteObservations'>;
  readonly local: HelperEngine;
  readonly clock: Clock;
  readonly logger: Logger;
}

/** Reports what the managers must know before they replace a task: whether it is a server, and where it has data. */
export class TaskObserver implements Runnable {
  readonly name = 'task-observer';
  private readonly parts: TaskObserverDependencies;
  /** Keyed by a task's status, so that an entry goes when the status is replaced. */
  private readonly listAtMs = new WeakMap<Task['status'], number>();
  private readonly scannedAtMs = new WeakMap<Task['status'], number>();

  constructor(parts: TaskObserverDependencies) {
    this.parts = parts;
  }

  async run(signal: AbortSignal): Promise<void> {
    const { tasks, clock, logger } = this.parts;
    const failureOf = (task: Task) => (error: unknown) => logger.debug('task-not-observed', { taskId: task.id, error });
    let endedIds = new Set<string>();
    while (!signal.aborted) {
      // It fails for a container that has just ended.
      for (const { task } of tasks.runningTasks()) await this.observe(task).catch(failureOf(task));
      const ended = tasks.allTasks().filter(({ status }) => isTerminal(status.state));
      for (const task of ended) if (!endedIds.has(task.id)) await this.observeEnd(task, signal).catch(failureOf(task));
      endedIds = new Set(ended.map(({ id }) => id));
      await clock.sleep(PERIOD_MS, signal);
    }
  }

  private async observe(task: Task): Promise<void> {
    const { observations: before, container } = task.status;
    const mayComplete = task.jobIteration === undefined && resolveRestartPolicy(task.spec).condition !== 'any';
    if (container === undefined || (unpinnedBindsOf(task.spec).length === 0 && !mayComplete)) return;
    const found: TaskObservations = {
      ...(await this.observePaths(task, container.pid)),
      ...(mayComplete && { listens: await this.listens(task, container.pid) }),
    };
    if (!deepEqual(found, before)) this.parts.tasks.noteObservations(task.id, found);
  }

  /** A program may write as it stops, or end before the first look. */
  private async observeEnd({ id, spec, status, hostData }: Task, signal: AbortSignal): Promise<void> {
    const { tasks, local, clock } = this.parts;
    if (status.container === undefined || status.timestampMs < clock.wallTimeMs() - QUIET_MS) return;
    const before = (status.observations ?? hostData)?.digests ?? {};
    const digests: Record<string, string> = {};
    for (const [source, digest] of Object.entries(before)) {
      if ((await inspectCopy(local, source, digest, signal)).isIdentical) digests[source] = digest;
    }
    if (deepEqual(digests, before)) return;
    const dataPaths = unpinnedBindsOf(spec).map(({ source }) => source);
    tasks.noteObservations(id, { dataPaths, ...status.observations, digests });
  }

  private async observePaths({ spec, status }: Task, pid: number): Promise<TaskObservations> {
    const nowMs = this.parts.clock.wallTimeMs();
    const dataPaths: string[] = [];
    const digests: Record<string, string> = {};
    for (const { source, target } of unpinnedBindsOf(spec)) {
      const tree = await scanMount(pid, target);
      if (tree === undefined) continue;
      dataPaths.push(source);
      const isBeingWritten = tree.changedAtMs > Math.max(status.timestampMs, nowMs - QUIET_MS);
      if (tree.files.size === 0 || isBeingWritten) continue;
      const isUnchanged = tree.changedAtMs < (this.scannedAtMs.get(status) ?? 0);
      digests[source] = (isUnchanged && status.observations?.digests[source]) || (await digestOf(tree));
    }
    this.scannedAtMs.set(status, nowMs);
    return { dataPaths, digests };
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
