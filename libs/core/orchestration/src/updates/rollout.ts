import type { Task } from '@skep/contracts';
import {
  attemptStartedAtMs,
  deepEqual,
  durationText,
  guardedPathsOf,
  isLocalVolume,
  resolveDependencies,
  type ResolvedUpdateConfig,
  resolveRestartPolicy,
  resolveUpdateConfig,
} from '@skep/objects';
import { volumeObstacleOf } from '@skep/scheduling';
import { holdReason } from '../hold.ts';
import { closedPortsOf, describeAwaitedProxies, describeClosedPorts } from '../serving.ts';
import type { SlotCondition } from '../slots/slot-step.ts';
import type { PlanBuilder } from '../plan.ts';
import { endedByItself, isRunning, isUnassigned, type ServiceContext, stateSinceMs } from '../task-condition.ts';
import { pinsOf } from '../volumes/pinned-volumes.ts';

/**
 * While a volume is moved, backed up or restored, the progress deadline is extended, and checked at most this often.
 */
const HELD_CHECK_MS = 1_000;

/**
 * The progress of an update, derived only from the tasks in the store: which slots have an outdated task, which new
 * tasks are serving and since when, and which have failed.
 */
export class Rollout {
  readonly isRollback: boolean;
  readonly config: ResolvedUpdateConfig;
  /** The slots that should have a task. */
  readonly filled: readonly SlotCondition[];
  /** Those of `filled` that still need a task of the current spec. Those that serve the least come first. */
  readonly due: readonly SlotCondition[];
  /** When the update started or was last resumed. */
  readonly resumedAtMs: number;
  private readonly context: ServiceContext;
  private readonly plan: PlanBuilder;
  private readonly startedAtMs: number;

  constructor(context: ServiceContext, filled: readonly SlotCondition[], plan: PlanBuilder) {
    const { spec, updateStatus } = context.service;
    this.context = context;
    this.plan = plan;
    this.filled = filled;
    const worthOf = ({ outdated: [best] }: SlotCondition): number => (best === undefined ? -1 : context.worthOf(best));
    this.due = filled.filter((condition) => isDue(context, condition)).sort((a, b) => worthOf(a) - worthOf(b));
    this.isRollback = updateStatus?.state === 'rollback-started';
    this.config = resolveUpdateConfig(this.isRollback ? spec.rollback : spec.update);
    this.startedAtMs = startOfUpdateMs(context);
    this.resumedAtMs = context.timeOf(context.service, (one) => attemptStartedAtMs(one.updateStatus));
  }

  /** Whether the update is limited to its canaries because it has not been promoted yet. */
  get isCanary(): boolean {
    return !this.isRollback && this.config.canary > 0 && this.context.service.updateStatus?.promoted !== true;
  }

  /** How many more slots may be updated at this stage. */
  get room(): number {
    if (!this.isCanary) return this.due.length;
    const changed = this.filled.filter((condition) => this.isChanged(condition)).length;
    return Math.min(this.due.length, Math.max(0, this.config.canary - changed));
  }

  /** Why tasks are not replaced yet: a replacement could not run on the node that has its data. */
  get volumeHold(): string | undefined {
    const { view, service } = this.context;
    if (!service.spec.task.container.mounts.some(isLocalVolume) && guardedPathsOf(service.spec).length === 0)
      return undefined;
    for (const task of this.due.flatMap(({ outdated }) => outdated)) {
      if (!isRunning(task) && !this.mayStartAgain(task)) continue;
      const obstacle = volumeObstacleOf(view, { ...task, spec: service.spec.task });
      if (obstacle !== undefined) return holdReason('volume', obstacle);
    }
    return undefined;
  }

  /**
   * Whether an old task can start, or has lost its node during an update whose placement may exclude that node. An
   * update that began after the loss may be the user's remedy, and must go on.
   */
  private mayStartAgain(task: Task): boolean {
    const { view, service } = this.context;
    if (volumeObstacleOf(view, task) === undefined) return true;
    return (
      creationMs(this.context, task) > this.startedAtMs && !deepEqual(task.spec.placement, service.spec.task.placement)
    );
  }

  /** The hold that is to blame if the update misses its progress deadline. */
  get stallHold(): string | undefined {
    // Dependencies are not the cause if this is a rollback or a new task is stuck, since neither waits for them.
    const waitsForOthers = this.underWay().length === 0 && !this.isRollback;
    return (waitsForOthers ? this.context.dependencyHold : undefined) ?? this.volumeHold;
  }

  /** Why the update has failed, as text that follows "update paused". Undefined if it has not failed. */
  failure(): string | undefined {
    if (this.config.failureAction === 'continue') return undefined;
    const failed = this.filled.flatMap(({ slot }) => slot.tasks.find((task) => isFailure(this.context, task)) ?? []);
    const base = this.isCanary ? Math.min(this.config.canary, this.filled.length) : this.filled.length;
    const [first] = failed;
    if (first === undefined || failed.length <= this.config.maxFailureRatio * base) return undefined;
    return `due to failure or early termination of task ${first.id}`;
  }

  /** Like `failure`, for an update that has missed its progress deadline. */
  stall(): string | undefined {
    const { progressDeadlineMs, failureAction, delayMs } = this.config;
    const stuck = this.underWay();
    if (progressDeadlineMs === 0 || failureAction === 'continue' || (stuck.length === 0 && this.room === 0))
      return undefined;
    const progressAtMs = Math.max(
      this.resumedAtMs,
      this.context.timeOf(this.context.service, (one) => one.updateStatus?.prepulledAtMs ?? 0),
      ...this.updatedSlots()
        .filter((condition) => !this.hasFailed(condition))
        .flatMap(({ current }) => {
          if (current === undefined) return [];
          if (isPulling(current)) return [this.sinceMs(current)];
          return this.context.isServing(current) ? [this.sinceMs(current) + delayMs] : [];
        }),
    );
    const deadlineMs = progressAtMs + progressDeadlineMs + this.stopGraceMs(stuck);
    const heldMs = this.context.now < deadlineMs ? 0 : this.heldByVolumesMs(progressAtMs);
    if (this.context.now < deadlineMs + heldMs) {
      this.plan.requeueAt(heldMs === 0 ? deadlineMs : Math.max(deadlineMs + heldMs, this.context.now + HELD_CHECK_MS));
      return undefined;
    }
    const what = this.stallHold ?? describeStuck(this.context, stuck[0]);
    return `after no progress for ${durationText(progressDeadlineMs)}${what === '' ? '' : `: ${what}`}`;
  }

  /** The number of slots that are still waiting for their new task. They count against the parallelism. */
  unsettledCount(): number {
    return this.filled.filter((condition) => !this.isSettled(condition)).length;
  }

  /** Whether all new tasks have run for the monitor time; requests a reconciliation for when they will have. */
  hasMonitorPeriodEnded(): boolean {
    // No slot may be due at the moment, but the next task would get the old spec, so the update has not ended.
    if (this.context.awaitsDependency && this.context.specBefore !== undefined) return false;
    // A slot that a drain or a backup has just emptied is about to get a task, which must be monitored too.
    const isRefilled = (one: SlotCondition): boolean =>
      one.current === undefined && one.outdated.length === 0 && !one.resting && !this.hasFailed(one);
    if (this.filled.some((one) => isRefilled(one) || one.isSettling === true)) return false;
    const watched = this.updatedSlots();
    if (watched.some((condition) => !serves(this.context, condition) && !this.isSkipped(condition))) return false;
    const endMs = Math.max(
      this.startedAtMs,
      ...watched.flatMap(({ current }) =>
        current !== undefined && this.context.isServing(current) ? [this.sinceMs(current) + this.config.monitorMs] : [],
      ),
    );
    if (this.context.now >= endMs) return true;
    this.plan.requeueAt(endMs);
    return false;
  }

  /** For how long since then its volumes, or those of its dependencies, were being moved, backed up or restored. */
  private heldByVolumesMs(sinceMs: number): number {
    const { view, service, now } = this.context;
    const others = resolveDependencies(service.spec).flatMap((one) => view.byName('service', one.service) ?? []);
    const tasks = [service, ...others].flatMap(({ id }) => view.tasksOfService(id));
    const pins = new Set(tasks.flatMap((task) => pinsOf(view, task)));
    const operations = [...pins].flatMap(({ operation, history }) => [operation ?? [], history?.items ?? []].flat());
    const spans = operations.map(
      ({ id, startedAtMs, endedAtMs }) => [id, (endedAtMs || now) - Math.max(startedAtMs, sinceMs)] as const,
    );
    return [...new Map(spans).values()].reduce((sum, spanMs) => sum + Math.max(0, spanMs), 0);
  }

  /** The longest time to stop of the tasks that new ones wait for. It extends the progress deadline. */
  private stopGraceMs(stuck: readonly SlotCondition[]): number {
    const stopping = stuck.flatMap(({ slot }) => slot.tasks.filter((task) => this.context.isStopping(task)));
    return Math.max(0, ...stopping.map((task) => this.context.stopTimeMs(task)));
  }

  /** The slots whose new task is not serving yet. */
  private underWay(): readonly SlotCondition[] {
    return this.updatedSlots().filter((condition) => !serves(this.context, condition));
  }

  private updatedSlots(): readonly SlotCondition[] {
    return this.filled.filter(
      ({ current }) => current !== undefined && creationMs(this.context, current) >= this.startedAtMs,
    );
  }

  /** Whether this update created a task in the slot. An older task that already matches the spec does not count. */
  private isChanged({ slot }: SlotCondition): boolean {
    const { specVersion } = this.context.service;
    return this.context
      .historyAmong(slot.tasks)
      .some((task) => task.specVersion === specVersion && creationMs(this.context, task) >= this.startedAtMs);
  }

  /** Whether the slot lets the update continue: its new task has run for `delay`, or its failure is tolerated. */
  private isSettled(condition: SlotCondition): boolean {
    const { slot, current, outdated, resting } = condition;
    // A slot without any live task is either not restarted or gets a task in this step, which counts as in progress.
    if (current === undefined) return resting || outdated.length > 0;
    if (this.isSkipped(condition)) return true;
    // A slot whose first task cannot be scheduled was no better before the update, so it does not block it.
    if (isUnassigned(current) && slot.tasks.length === 1) return true;
    if (!this.context.isServing(current)) return false;
    if (creationMs(this.context, current) < this.startedAtMs) return true;
    const settledAtMs = this.sinceMs(current) + this.config.delayMs;
    if (settledAtMs <= this.context.now) return true;
    this.plan.requeueAt(settledAtMs);
    return false;
  }

  /** Whether the failure action `continue` skips the slot, because it failed or did not run by the deadline. */
  private isSkipped(condition: SlotCondition): boolean {
    const { current } = condition;
    const { failureAction, progressDeadlineMs } = this.config;
    if (failureAction !== 'continue') return false;
    if (this.hasFailed(condition)) return true;
    if (progressDeadlineMs === 0 || current === undefined || this.context.isServing(current)) return false;
    const pulledAtMs = isPulling(current) ? this.sinceMs(current) : 0;
    // A wrong clock may have dated the task in the future, and creation times are never repaired.
    const createdAtMs = Math.min(creationMs(this.context, current), this.sinceMs(current));
    const deadlineMs = Math.max(createdAtMs, this.resumedAtMs, pulledAtMs) + progressDeadlineMs;
    if (deadlineMs <= this.context.now) return true;
    this.plan.requeueAt(deadlineMs);
    return false;
  }

  private hasFailed({ slot }: SlotCondition): boolean {
    return slot.tasks.some((task) => isFailure(this.context, task));
  }

  private sinceMs(task: Task): number {
    const { context } = this;
    const portsChangedMs = context.timeOf(task, ({ status }) => status.routePorts?.changedAtMs ?? 0);
    return Math.max(lastChangeMs(context, task), Math.min(context.now, portsChangedMs));
  }
}

function startOfUpdateMs(context: ServiceContext): number {
  return context.timeOf(context.service, ({ updateStatus }) => updateStatus?.startedAtMs ?? 0);
}

function creationMs(context: ServiceContext, task: Task): number {
  return context.timeOf(task, ({ meta }) => meta.createdAtMs);
}

function lastChangeMs(context: ServiceContext, task: Task): number {
  return Math.min(
    context.now,
    context.timeOf(task, (one) => stateSinceMs(one, Infinity)),
  );
}

/** Whether the slot needs updating: it may be updated now, and has an outdated task but no current one. */
function isDue(context: ServiceContext, { slot, current, outdated, resting }: SlotCondition): boolean {
  if (!slot.updatable || current !== undefined) return false;
  if (outdated.length > 0) return true;
  const [newest] = slot.tasks;
  return resting && newest !== undefined && context.isOutdated(newest);
}

function serves(context: ServiceContext, { current }: SlotCondition): boolean {
  return current !== undefined && context.isServing(current);
}

/** Whether the task's node reports pull progress. The status time is then the time of the latest progress. */
function isPulling({ status }: Task): boolean {
  return status.state === 'preparing' && status.pulledBytes !== undefined;
}

function describeStuck({ view, service }: ServiceContext, condition: SlotCondition | undefined): string {
  const task = condition?.current;
  if (task === undefined) return '';
  const closed = isRunning(task) ? closedPortsOf(view, service, task) : [];
  if (closed.length > 0) return `task ${task.id} is running, but ${describeClosedPorts(closed, task)}`;
  if (isRunning(task)) return `task ${task.id} is running, but ${describeAwaitedProxies(view)}`;
  const why = task.status.error || task.holdReason || '';
  return `task ${task.id} is ${task.status.state}${why === '' ? '' : ` (${why})`}`;
}

/**
 * Whether the current update created the task, and it has failed since the update was last resumed. With the restart
 * condition `any`, exiting successfully also counts as failing. Any exit before the update ends counts, however long
 * the task ran. (Swarm ignores an exit after the `monitor` period.)
 */
export function isFailure(context: ServiceContext, task: Task): boolean {
  const { service } = context;
  if (service.updateStatus === undefined || task.specVersion !== service.specVersion) return false;
  if (!endedByItself(task) || creationMs(context, task) < startOfUpdateMs(context)) return false;
  if (lastChangeMs(context, task) < context.timeOf(service, (one) => one.updateStatus?.resumedAtMs ?? 0)) return false;
  return task.status.state !== 'complete' || resolveRestartPolicy(service.spec.task).condition === 'any';
}
