import { monitorEventLoopDelay } from 'node:perf_hooks';
import type { Task } from '@skep/contracts';
import type { CommitEvent } from '@skep/store';
import type { LoopDelay } from './scale-scenario.ts';

const NS_PER_MS = 1e6;

/** Follows the commits: when tasks came to be, when they got a node, how many run where they can. */
export class ScaleObserver {
  /** From creation to a node, of each task that has one. */
  assignedAfterMs: number[] = [];
  runningCount = 0;
  readyNodes = 0;
  private readonly createdAtMs = new Map<string, number>();
  private readonly lostNodes = new Set<string>();
  private readonly histogram = monitorEventLoopDelay({ resolution: 5 });
  downNodes = 0;
  /** How often a node was taken for down, rightly or not. */
  timesDown = 0;

  constructor() {
    this.histogram.enable();
  }

  note(commit: CommitEvent): void {
    const nowMs = performance.now();
    for (const event of commit.events) {
      if (event.kind === 'node' && event.action === 'updated') {
        const [before, after] = [event.previous.status.state, event.object.status.state];
        this.readyNodes += Number(after === 'ready') - Number(before === 'ready');
        this.downNodes += Number(after === 'down') - Number(before === 'down');
        if (after === 'down' && before !== 'down') this.timesDown += 1;
      }
      if (event.kind !== 'task') continue;
      const before = event.action === 'updated' ? event.previous : undefined;
      const after = event.action === 'removed' ? undefined : event.object;
      if (event.action === 'created') this.createdAtMs.set(event.object.id, nowMs);
      if (after?.status.state === 'assigned') this.noteAssigned(after.id, nowMs);
      const previous = event.action === 'removed' ? event.object : before;
      this.runningCount += Number(this.isServing(after)) - Number(this.isServing(previous));
    }
  }

  /** The tasks on these nodes do not count as running from here on. */
  lose(nodeIds: readonly string[], tasks: readonly Task[]): void {
    const servingBefore = tasks.filter((task) => this.isServing(task)).length;
    for (const nodeId of nodeIds) this.lostNodes.add(nodeId);
    this.runningCount -= servingBefore - tasks.filter((task) => this.isServing(task)).length;
  }

  /** The delays of the event loop since the last call. */
  takeDelay(): LoopDelay {
    const delay = { p99Ms: this.histogram.percentile(99) / NS_PER_MS, maxMs: this.histogram.max / NS_PER_MS };
    this.histogram.reset();
    return delay;
  }

  private noteAssigned(taskId: string, nowMs: number): void {
    const createdAtMs = this.createdAtMs.get(taskId);
    if (createdAtMs === undefined) return;
    this.createdAtMs.delete(taskId);
    this.assignedAfterMs.push(nowMs - createdAtMs);
  }

  private isServing(task: Task | undefined): boolean {
    return task?.status.state === 'running' && task.desiredState === 'running' && !this.lostNodes.has(task.nodeId);
  }
}
