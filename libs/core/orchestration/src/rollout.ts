import type { Task } from '@skep/contracts';
import {
  attemptStartedAtMs,
  isLocalVolume,
  type ResolvedUpdateConfig,
  resolveRestartPolicy,
  resolveStopGracePeriodMs,
  resolveUpdateConfig,
} from '@skep/objects';
import { volumeObstacleOf } from '@skep/scheduling';
import { durationText } from './duration-text.ts';
import { holdReason } from './hold.ts';
import type { SlotCondition } from './slot-step.ts';
import type { PlanBuilder } from './plan.ts';
import { endedByItself, isRunning, isUnassigned, type ServiceContext, stateSinceMs } from './task-condition.ts';

/**
 * How far an update under way has come, read from the tasks in the store alone: which places hold a task of an older
 * spec, which new tasks run and since when, which have failed.
 */
export class Rollout {
  readonly isRollback: boolean;
  readonly config: ResolvedUpdateConfig;
  /** Places that should hold a task. */
  readonly filled: readonly SlotCondition[];
  /** Of these, those that have nothing made from the present spec yet. */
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
    this.due = filled.filter((condition) => isDue(context, condition));
    this.isRollback = updateStatus?.state === 'rollback-started';
    this.config = resolveUpdateConfig(this.isRollback ? spec.rollback : spec.update);
    this.startedAtMs = updateStatus?.startedAtMs ?? 0;
    this.resumedAtMs = attemptStartedAtMs(updateStatus);
  }

  /** Whether only canaries are changed for now. */
  get isCanary(): boolean {
    return !this.isRollback && this.config.canary > 0 && this.context.service.updateStatus?.promoted !== true;
  }

  /** Places that may be changed at this stage at most, beside those that have been. */
  get room(): number {
    if (!this.isCanary) return this.due.length;
    const changed = this.filled.filter((condition) => this.isChanged(condition)).length;
    return Math.min(this.due.length, Math.max(0, this.config.canary - changed));
  }

  /** Why a running task is not replaced for now: its successor could not run where their volume is. */
  get volumeHold(): string | undefined {
    const { view, service } = this.context;
    if (!service.spec.task.container.mounts.some(isLocalVolume)) return undefined;
    for (const task of this.due.flatMap(({ outdated }) => outdated).filter(isRunning)) {
      const obstacle = volumeObstacleOf(view, { ...task, spec: service.spec.task });
      if (obstacle !== undefined) return holdReason('volume', obstacle);
    }
    return undefined;
  }

  /** Why the update has failed, to follow "update paused"; undefined while it has not. */
  failure(): string | undefined {
    if (this.config.failureAction === 'continue') return undefined;
    const failed = this.filled.flatMap(({ place }) => place.tasks.find((task) => isFailure(this.context, task)) ?? []);
    const base = this.isCanary ? Math.min(this.config.canary, this.filled.length) : this.filled.length;
    const [first] = failed;
    if (first === undefined || failed.length <= this.config.maxFailureRatio * base) return undefined;
    return `due to failure or early termination of task ${first.id}`;
  }

  /** As `failure`, of an update that gets no further. */
  stall(): string | undefined {
    const { progressDeadlineMs, failureAction, delayMs } = this.config;
    const stuck = this.underWay();
    if (progressDeadlineMs === 0 || failureAction === 'continue' || (stuck.length === 0 && this.room === 0))
      return undefined;
    const progressAtMs = Math.max(
      this.resumedAtMs,
      this.context.service.updateStatus?.prepulledAtMs ?? 0,
      ...this.changedByUs()
        .filter((condition) => !this.hasFailed(condition))
        .flatMap(({ current }) => {
          if (current === undefined) return [];
          if (isPulling(current)) return [this.sinceMs(current)];
          return isRunning(current) ? [this.sinceMs(current) + delayMs] : [];
        }),
    );
    const deadlineMs = progressAtMs + progressDeadlineMs + this.stopGraceMs(stuck);
    if (this.context.now < deadlineMs) {
      this.plan.requeueAt(deadlineMs);
      return undefined;
    }
    // A roll-back waits for no other service, and nor does a task that the update has made.
    const waitsForOthers = stuck.length === 0 && !this.isRollback;
    const what =
      (waitsForOthers ? this.context.dependencyHold : undefined) ?? this.volumeHold ?? describeStuck(stuck[0]);
    return `after no progress for ${durationText(progressDeadlineMs)}${what === '' ? '' : `: ${what}`}`;
  }

  /** How many places wait for their new task; so many fewer may be changed at the same time. */
  unsettledCount(): number {
    return this.filled.filter((condition) => !this.isSettled(condition)).length;
  }

  /** Whether all new tasks have run for the monitor time; requests a reconciliation for when they will have. */
  isWatchedToTheEnd(): boolean {
    const watched = this.changedByUs();
    if (watched.some((condition) => !runs(condition) && !this.isPassedOver(condition))) return false;
    const endMs = Math.max(
      this.startedAtMs,
      ...watched.flatMap(({ current }) =>
        current !== undefined && isRunning(current) ? [this.sinceMs(current) + this.config.monitorMs] : [],
      ),
    );
    if (this.context.now >= endMs) return true;
    this.plan.requeueAt(endMs);
    return false;
  }

  /** What the tasks that new ones wait for may yet take to stop: time that was asked for, and no standstill. */
  private stopGraceMs(stuck: readonly SlotCondition[]): number {
    const stopping = stuck.flatMap(({ place }) => place.tasks.filter((task) => this.context.isStopping(task)));
    return Math.max(0, ...stopping.map((task) => resolveStopGracePeriodMs(task.spec)));
  }

  /** Places whose new task does not run yet. */
  private underWay(): readonly SlotCondition[] {
    return this.changedByUs().filter((condition) => !runs(condition));
  }

  private changedByUs(): readonly SlotCondition[] {
    return this.filled.filter(({ current }) => current !== undefined && current.meta.createdAtMs >= this.startedAtMs);
  }

  /** Not those whose task serves the new spec as it is. */
  private isChanged({ place }: SlotCondition): boolean {
    const { specVersion } = this.context.service;
    return place.tasks.some((task) => task.specVersion === specVersion && task.meta.createdAtMs >= this.startedAtMs);
  }

  /** Whether the place lets the update go on: its new task runs for `delay`, or its failure is put up with. */
  private isSettled(condition: SlotCondition): boolean {
    const { place, current, outdated, resting } = condition;
    // Without any live task it either rests or is given a new one in this very step, which counts as under way.
    if (current === undefined) return resting || outdated.length > 0;
    if (this.isPassedOver(condition)) return true;
    // A place that has never run anything, and for which no node can be found, was no better off before the update.
    if (isUnassigned(current) && place.tasks.length === 1) return true;
    if (!isRunning(current)) return false;
    if (current.meta.createdAtMs < this.startedAtMs) return true;
    const settledAtMs = this.sinceMs(current) + this.config.delayMs;
    if (settledAtMs <= this.context.now) return true;
    this.plan.requeueAt(settledAtMs);
    return false;
  }

  /** With the failure action continue: a place that has failed, or has not run before the deadline. */
  private isPassedOver(condition: SlotCondition): boolean {
    const { current } = condition;
    const { failureAction, progressDeadlineMs } = this.config;
    if (failureAction !== 'continue') return false;
    if (this.hasFailed(condition)) return true;
    if (progressDeadlineMs === 0 || current === undefined || isRunning(current)) return false;
    const pulledAtMs = isPulling(current) ? this.sinceMs(current) : 0;
    // A wrong clock may have put its creation in the future, where it stays.
    const createdAtMs = Math.min(current.meta.createdAtMs, this.sinceMs(current));
    const deadlineMs = Math.max(createdAtMs, this.resumedAtMs, pulledAtMs) + progressDeadlineMs;
    if (deadlineMs <= this.context.now) return true;
    this.plan.requeueAt(deadlineMs);
    return false;
  }

  private hasFailed({ place }: SlotCondition): boolean {
    return place.tasks.some((task) => isFailure(this.context, task));
  }

  private sinceMs(task: Task): number {
    return stateSinceMs(task, this.context.now);
  }
}

/** Whether the place still waits for the update: it has nothing made from the present spec, and should. */
function isDue(context: ServiceContext, { place, current, outdated, resting }: SlotCondition): boolean {
  if (!place.updatable || current !== undefined) return false;
  if (outdated.length > 0) return true;
  const [youngest] = place.tasks;
  return resting && youngest !== undefined && context.isOutdated(youngest);
}

function runs({ current }: SlotCondition): boolean {
  return current !== undefined && isRunning(current);
}

/**
 * Whether the pull of its image was still getting further when its node last told; then its times say when that was.
 */
function isPulling({ status }: Task): boolean {
  return status.state === 'preparing' && status.pulledBytes !== undefined;
}

function describeStuck(condition: SlotCondition | undefined): string {
  const task = condition?.current;
  if (task === undefined) return '';
  const why = task.status.error || task.holdReason || '';
  return `task ${task.id} is ${task.status.state}${why === '' ? '' : ` (${why})`}`;
}

/**
 * Whether the task was made by the update under way and has failed since it was last resumed. For a service that should
 * always run, to complete is to fail too. How long it had run does not matter: a task that dies before the update is
 * over speaks against the update (the reference implementation forgives a death after `monitor`).
 */
export function isFailure(context: ServiceContext, task: Task): boolean {
  const { service } = context;
  const status = service.updateStatus;
  if (status === undefined || task.specVersion !== service.specVersion) return false;
  if (task.meta.createdAtMs < status.startedAtMs || !endedByItself(task)) return false;
  if (stateSinceMs(task, context.now) < (status.resumedAtMs ?? 0)) return false;
  return task.status.state !== 'complete' || resolveRestartPolicy(service.spec.task).condition === 'any';
}
