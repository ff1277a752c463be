import type { Task, TaskStatus } from '@skep/contracts';
import { agentMayWrite, canAdvance, deepEqual, isTerminal, withKillTimes } from '@skep/objects';
import { servedUntilOf, withLateCompletion, withoutDoubtfulCompletion } from '@skep/orchestration';
import type { Runnable } from '@skep/ports';
import { type Change, type StoreView, updateOf } from '@skep/store';
import { ALL_KEYS, DirtyKeys } from '../../state/reconcile/dirty-keys.ts';
import { proposeOrReport } from '../../state/reconcile/propose-changes.ts';
import type { LoopDependencies } from '../../state/reconcile/keyed-jobs.ts';
import { computeRoutePorts } from './route-ports.ts';

/** Statuses that arrive within this time share a transaction. It is short, as it delays a replica joining its VIP. */
const COLLECT_MS = 10;
/** The most statuses written per batch, oldest first. That blocks the event loop for tens of milliseconds. */
const WRITTEN_AT_ONCE = 3_200;

interface ReportedStatus {
  readonly nodeId: string;
  readonly status: TaskStatus;
}

/**
 * Gathers what workers report and writes it in batches. Only the newest status of a task is kept, so the backlog is
 * bounded by the number of tasks.
 */
export class StatusCollector implements Runnable {
  readonly name = 'status-collector';
  private readonly dependencies: LoopDependencies;
  private readonly wake = new DirtyKeys();
  private reported = new Map<string, ReportedStatus>();

  constructor(dependencies: LoopDependencies) {
    this.dependencies = dependencies;
  }

  /**
   * Buffers a status from a node's session. Reports about tasks that are not on the node are dropped here, so that they
   * cannot fill the buffer. Other invalid reports are dropped at write time, against the latest state.
   */
  report(nodeId: string, taskId: string, status: TaskStatus): void {
    if (this.dependencies.store.view.get('task', taskId)?.nodeId !== nodeId || !agentMayWrite(status.state)) return;
    this.reported.set(taskId, newestOf(this.reported.get(taskId), { nodeId, status }));
    this.wake.mark(ALL_KEYS);
  }

  async run(signal: AbortSignal): Promise<void> {
    while (!signal.aborted) {
      await this.wake.wait(undefined, signal);
      await this.dependencies.clock.sleep(COLLECT_MS, signal);
      if (!signal.aborted) await this.write();
    }
  }

  private async write(): Promise<void> {
    this.wake.take();
    const batch = new Map<string, ReportedStatus>();
    for (const [taskId, reported] of this.reported) {
      if (batch.size === WRITTEN_AT_ONCE) break;
      batch.set(taskId, reported);
      this.reported.delete(taskId);
    }
    if (this.reported.size > 0) this.wake.mark(ALL_KEYS);
    const { store, clock } = this.dependencies;
    const changes = computeStatusChanges(store.view, batch, clock.wallTimeMs());
    if (await proposeOrReport(this.dependencies, this.name, changes)) return;
    // A task was changed concurrently. Retry the batch, except where a node has since reported something newer.
    for (const [taskId, reported] of batch) {
      const since = this.reported.get(taskId);
      this.reported.set(taskId, since === undefined ? reported : newestOf(reported, since));
    }
    this.wake.mark(ALL_KEYS);
  }
}

/**
 * The later of two reports, unless its state would go backwards. A stale report must not replace a newer one, which may
 * be the last that the node sends for the task.
 */
function newestOf(earlier: ReportedStatus | undefined, later: ReportedStatus): ReportedStatus {
  if (earlier === undefined || earlier.status.state === later.status.state) return later;
  return canAdvance(earlier.status.state, later.status.state) ? later : earlier;
}

/**
 * The changes for the valid reports: those about the node's own tasks, with a state that a worker may report and that
 * does not go backwards. A report with the same state is written if its details have changed.
 */
export function computeStatusChanges(
  view: StoreView,
  batch: ReadonlyMap<string, ReportedStatus>,
  nowMs: number,
): readonly Change[] {
  const changes: Change[] = [];
  for (const [taskId, { nodeId, status: given }] of batch) {
    const task = view.get('task', taskId);
    if (task === undefined || task.nodeId !== nodeId) continue;
    const reported = withoutDoubtfulCompletion(view, task, given);
    const late = reported.state === 'complete' ? withLateCompletion(task) : undefined;
    if (late !== undefined) changes.push(updateOf('task', late));
    if (late ?? task.completedLate) continue;
    const { routePorts: _, memoryKills: kills, ...known } = reported;
    const memoryKills = withKillTimes(task.status.memoryKills, kills?.count ?? 0, nowMs);
    const rest = { ...known, ...(memoryKills && { memoryKills }) };
    const routePorts = computeRoutePorts(view, task, reported, nowMs);
    const status = routePorts === undefined ? rest : { ...rest, routePorts };
    if (!changesStatus(task, status)) continue;
    changes.push(updateOf('task', { ...task, status: withLeaderTimes(task, status, nowMs) }));
  }
  return changes;
}

/** Sets the times that go by the leader's clock, because a worker's clock may be wrong. */
function withLeaderTimes(task: Task, status: TaskStatus, nowMs: number): TaskStatus {
  const { runningSinceMs: _, servedUntilMs: __, ...reported } = status;
  const runningSinceMs = task.status.runningSinceMs ?? (status.state === 'running' ? nowMs : undefined);
  const appliedAtMs = changesOwnStatus(task.status, status) ? nowMs : (task.status.appliedAtMs ?? nowMs);
  const { servedUntilMs } = task.status;
  return {
    ...reported,
    appliedAtMs,
    ...(runningSinceMs !== undefined && { runningSinceMs }),
    ...(servedUntilMs !== undefined && { servedUntilMs }),
    ...(isTerminal(status.state) && servedUntilOf(task)),
  };
}

function changesStatus(task: Task, status: TaskStatus): boolean {
  if (!agentMayWrite(status.state)) return false;
  if (task.status.state !== status.state) return canAdvance(task.status.state, status.state);
  return (
    changesOwnStatus(task.status, status) ||
    !deepEqual(task.status.prepull, status.prepull) ||
    !deepEqual(task.status.transfer, status.transfer) ||
    !deepEqual(task.status.observations, status.observations) ||
    !deepEqual(task.status.memoryKills, status.memoryKills) ||
    !deepEqual(task.status.routePorts, status.routePorts)
  );
}

/** Whether a report says something new about the task itself, and not just about its ports or a pre-pull. */
function changesOwnStatus({ state, message, error, pulledBytes }: TaskStatus, status: TaskStatus): boolean {
  return (
    state !== status.state || message !== status.message || error !== status.error || pulledBytes !== status.pulledBytes
  );
}
