import { assert } from '@skep/base';
import type { Node, Service, Task, TaskStatus } from '@skep/contracts';
import { compareTaskStates } from '@skep/objects';
import { type Change, type Precondition, type StoreAction, versionOf } from '@skep/store';
import { NODE_DOWN } from './node-loss/lost-node.ts';
import { isOrderedToStop, isUnassigned } from './task-condition.ts';

/**
 * One action of a plan, for logs and dry runs.
 * - create: a new task is created in a slot.
 * - promote: a prepared task may start.
 * - hold: a task records why it is blocked from starting, or why its move was cancelled.
 * - strand: a task on a down node stops counting as a replica, or counts again.
 * - stop: a task is told to stop.
 * - complete: a job's task has completed.
 * - forget: a task is told to stop, and will then be deleted.
 * - delete: a task is removed from the store.
 * - orphan: a task is presumed ended because its node will not report again.
 * - update: the service's update, or a run of a job, changes state.
 */
export interface OrchestrationFact {
  readonly kind:
    | 'create'
    | 'promote'
    | 'hold'
    | 'strand'
    | 'stop'
    | 'complete'
    | 'forget'
    | 'delete'
    | 'orphan'
    | 'update';
  readonly serviceId: string;
  /** Empty for `update`. */
  readonly taskId: string;
  /** A human-readable explanation. */
  readonly reason: string;
}

/** The changes that reconcile one service. */
export interface ServicePlan {
  /** Independent changes. No two write the same object. */
  readonly changes: readonly Change[];
  readonly facts: readonly OrchestrationFact[];
  /** When to reconcile again even if the store does not change. Absent if no timer is needed. */
  readonly requeueAtMs?: number;
}

/** Tasks created by one change at most: keeps a transaction far below the log's size limit. */
export const NEW_TASKS_PER_CHANGE_MAX = 50;

/** Builds one atomic change: its actions, and the version preconditions on the objects that they depend on. */
export class ChangeDraft {
  private readonly preconditions = new Map<string, Precondition>();
  private readonly actions: StoreAction[] = [];
  private readonly facts: OrchestrationFact[] = [];

  get isEmpty(): boolean {
    return this.actions.length === 0;
  }

  get actionCount(): number {
    return this.actions.length;
  }

  /** Whether the draft changes or removes the task. */
  touches(taskId: string): boolean {
    return this.facts.some((fact) => fact.taskId === taskId);
  }

  /** Whether the draft has a precondition on the service, and so fails if the service changes. */
  get dependsOnService(): boolean {
    return [...this.preconditions.values()].some((precondition) => precondition.kind === 'service');
  }

  requireService(service: Service): this {
    return this.addPrecondition(versionOf('service', service));
  }

  requireTask(task: Task): this {
    return this.addPrecondition(versionOf('task', task));
  }

  /** Pass undefined to require that the node does not exist. */
  requireNode(id: string, node: Node | undefined): this {
    return this.addPrecondition({ kind: 'node', id, versionIndex: node?.meta.versionIndex ?? 0 });
  }

  create(task: Task, reason: string): this {
    this.actions.push({ action: 'create', kind: 'task', object: task });
    return this.note('create', task, reason);
  }

  promote(task: Task, reason: string): this {
    return this.raiseDesired(withHold(task, undefined), 'running', 'promote', reason);
  }

  /** Updates the reason why a task is blocked from starting. */
  hold(task: Task, reason: string): this {
    this.requireTask(task);
    this.actions.push({ action: 'update', kind: 'task', object: withHold(task, reason) });
    return this.note('hold', task, reason);
  }

  /** Cancels a task's move. It still counts as recently moved, so that the move is not retried immediately. */
  cancelMove(task: Task, reason: string): this {
    const { relocation } = task;
    assert(relocation !== undefined, `task ${task.id} was to move`);
    const kept = { ...relocation, nodeId: task.nodeId, reason: `stays: ${reason}` };
    this.requireTask(task);
    this.actions.push({ action: 'update', kind: 'task', object: { ...task, relocation: kept } });
    return this.note('hold', task, kept.reason);
  }

  /** Leaves a task on a down node as it is, but no longer counts it as a replica. */
  strand(task: Task): this {
    this.requireTask(task);
    this.actions.push({ action: 'update', kind: 'task', object: { ...task, stranded: true } });
    return this.note('strand', task, NODE_DOWN);
  }

  takeBack(task: Task): this {
    this.requireTask(task);
    this.actions.push({ action: 'update', kind: 'task', object: unstranded(task) });
    return this.note('strand', task, 'its node is back');
  }

  /** Sets the desired state of a job's successful task to `complete`, to match its observed state. */
  complete(task: Task, reason: string): this {
    return this.raiseDesired(task, 'complete', 'complete', reason);
  }

  /** Tells the task to stop. An unassigned task is deleted instead, since no worker could report that it ended. */
  stop(task: Task, reason: string): this {
    if (isUnassigned(task)) return this.delete(task, reason);
    return this.raiseDesired(task, 'shutdown', 'stop', reason);
  }

  /** Like `stop`, for an ended task that records why its successor has not started. */
  stopWithHold(task: Task, reason: string, hold: string): this {
    return this.raiseDesired(withHold(task, hold), 'shutdown', 'stop', reason);
  }

  /** Like `stop`, but the task is also deleted once it has ended. */
  forget(task: Task, reason: string): this {
    if (isUnassigned(task)) return this.delete(task, reason);
    return this.raiseDesired(task, 'remove', 'forget', reason);
  }

  delete(task: Task, reason: string): this {
    this.requireTask(task);
    this.actions.push({ action: 'remove', kind: 'task', id: task.id });
    return this.note('delete', task, reason);
  }

  orphan(task: Task, reason: string, now: number, served: Pick<TaskStatus, 'servedUntilMs'>): this {
    const ended = { state: 'orphaned', timestampMs: now, appliedAtMs: now, message: reason } as const;
    const status = { ...task.status, ...ended, ...served };
    this.requireTask(task);
    this.actions.push({ action: 'update', kind: 'task', object: { ...task, status } });
    return this.note('orphan', task, reason);
  }

  /** Fails a task without a report. Unlike an orphan, it keeps its container and log if its node returns. */
  fail(task: Task, failure: Failure, now: number): this {
    this.requireTask(task);
    this.actions.push({ action: 'update', kind: 'task', object: toFailed(task, failure, now) });
    return this.note('orphan', task, failure.error);
  }

  updateService(before: Service, after: Service, reason: string): this {
    this.requireService(before);
    this.actions.push({ action: 'update', kind: 'service', object: after });
    this.facts.push({ kind: 'update', serviceId: before.id, taskId: '', reason });
    return this;
  }

  /** Removes the service. Its tasks are then stopped and deleted as orphans. */
  removeService(service: Service, reason: string): this {
    this.requireService(service);
    this.actions.push({ action: 'remove', kind: 'service', id: service.id });
    this.facts.push({ kind: 'update', serviceId: service.id, taskId: '', reason });
    return this;
  }

  /** Merges another draft into this one. */
  absorb(other: ChangeDraft): void {
    for (const precondition of other.preconditions.values()) this.addPrecondition(precondition);
    this.actions.push(...other.actions);
    this.facts.push(...other.facts);
  }

  finish(): { readonly change: Change; readonly facts: readonly OrchestrationFact[] } {
    return { change: { preconditions: [...this.preconditions.values()], actions: this.actions }, facts: this.facts };
  }

  private addPrecondition(precondition: Precondition): this {
    this.preconditions.set(`${precondition.kind}/${precondition.id}`, precondition);
    return this;
  }

  private raiseDesired(task: Task, to: Task['desiredState'], kind: OrchestrationFact['kind'], reason: string): this {
    assert(
      compareTaskStates(to, task.desiredState) > 0,
      `desired state of a task rises, ${task.desiredState} to ${to}`,
    );
    this.requireTask(task);
    this.actions.push({ action: 'update', kind: 'task', object: { ...unstranded(task), desiredState: to } });
    return this.note(kind, task, reason);
  }

  private note(kind: OrchestrationFact['kind'], task: Task, reason: string): this {
    this.facts.push({ kind, serviceId: task.serviceId, taskId: task.id, reason });
    return this;
  }
}

export interface Failure {
  readonly error: string;
  readonly hold?: string;
}

export function toFailed(task: Task, { error, hold }: Failure, now: number): Task {
  const ended = { state: 'failed', timestampMs: now, appliedAtMs: now, message: 'given up', error } as const;
  const desiredState = isOrderedToStop(task) ? task.desiredState : 'shutdown';
  return { ...withHold(task, hold), desiredState, status: { ...task.status, ...ended } };
}

function withHold(task: Task, reason: string | undefined): Task {
  const { holdReason: _, ...rest } = task;
  return reason === undefined ? rest : { ...rest, holdReason: reason };
}

function unstranded({ stranded: _, ...task }: Task): Task {
  return task;
}

/** Collects drafts into a plan. */
export class PlanBuilder {
  private readonly changes: Change[] = [];
  private readonly facts: OrchestrationFact[] = [];
  private requeueAtMs: number | undefined;

  add(draft: ChangeDraft): void {
    if (draft.isEmpty) return;
    const { change, facts } = draft.finish();
    this.changes.push(change);
    this.facts.push(...facts);
  }

  addAll(changes: readonly Change[], facts: readonly OrchestrationFact[]): void {
    // Spreading 100,000 arguments can overflow the stack.
    for (const change of changes) this.changes.push(change);
    for (const fact of facts) this.facts.push(fact);
  }

  /** Requests another reconciliation at this time at the latest. */
  requeueAt(atMs: number): void {
    if (this.requeueAtMs === undefined || atMs < this.requeueAtMs) this.requeueAtMs = atMs;
  }

  build(): ServicePlan {
    const plan = { changes: this.changes, facts: this.facts };
    return this.requeueAtMs === undefined ? plan : { ...plan, requeueAtMs: this.requeueAtMs };
  }
}
