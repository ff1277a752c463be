import type { Task } from '@skep/contracts';
import { slotKey } from '../output/convergence.ts';

/** A task that ends sooner than this never came up. It is retried until --timeout, as its peers may be starting. */
const CAME_UP_MS = 1_000;
/** Tasks of one slot that come up and then end before the wait gives up. One or two may be a slow dependency. */
export const EARLY_EXITS_MAX = 3;

/** Tracks how long each task of a service has been running, and which tasks ended by themselves. */
export class TaskMonitor {
  /** By task id, on the clock of `observe`. */
  private readonly runningSinceMs = new Map<string, number>();
  /** Likewise, from the container's start: a task is reported as running only once it is healthy and reachable. */
  private readonly startedAtMs = new Map<string, number>();
  private readonly exitCounts = new Map<string, number>();
  private readonly wallTimeMs: () => number;
  private hasObserved = false;

  constructor(wallTimeMs: () => number) {
    this.wallTimeMs = wallTimeMs;
  }

  /** Takes the current tasks, and returns those that were running and have now ended by themselves. */
  observe(tasks: readonly Task[], nowMs: number): readonly Task[] {
    const before = new Map(this.runningSinceMs);
    const exited: Task[] = [];
    this.runningSinceMs.clear();
    for (const task of tasks) {
      const sinceMs = before.get(task.id);
      const { state } = task.status;
      if (state === 'starting' && !this.startedAtMs.has(task.id)) this.startedAtMs.set(task.id, nowMs);
      if (state === 'running' && task.desiredState === 'running') {
        this.runningSinceMs.set(task.id, sinceMs ?? nowMs - this.initialAgeMs(task));
      } else if (sinceMs !== undefined && (state === 'failed' || state === 'complete')) {
        exited.push(task);
        const ranMs = nowMs - (this.startedAtMs.get(task.id) ?? sinceMs);
        if (ranMs >= CAME_UP_MS) this.exitCounts.set(slotKey(task), this.exitCountOf(task) + 1);
      }
    }
    this.hasObserved = true;
    return exited;
  }

  /** When the youngest running task started. */
  get lastStartMs(): number {
    let lastMs = Number.NEGATIVE_INFINITY;
    for (const sinceMs of this.runningSinceMs.values()) lastMs = Math.max(lastMs, sinceMs);
    return lastMs;
  }

  /** How many tasks in this task's slot came up and then ended. */
  exitCountOf(task: Task): number {
    return this.exitCounts.get(slotKey(task)) ?? 0;
  }

  /** Only tasks that ran before the wait began are dated by the manager's clock, which may differ from ours. */
  private initialAgeMs({ status }: Task): number {
    return this.hasObserved ? 0 : Math.max(0, this.wallTimeMs() - (status.appliedAtMs ?? status.timestampMs));
  }
}
