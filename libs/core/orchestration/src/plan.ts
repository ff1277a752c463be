import { assert } from '@skep/base';
import type { Node, Service, Task } from '@skep/contracts';
import { compareTaskStates } from '@skep/objects';
import type { Change, Precondition, StoreAction } from '@skep/store';
import { isUnassigned } from './task-condition.ts';

/**
 * One thing a plan does, for logs and dry runs.
 * - create: a new task in a place.
 * - promote: a prepared task may start.
 * - hold: a task that is not to start yet says why.
 * - stop: a task is told to stop.
 * - complete: a task of a job has run to its end.
 * - forget: a task is told to stop and be forgotten.
 * - delete: a task leaves the store.
 * - orphan: a task counts as ended because nothing will be heard of it.
 * - update: the service's update, or a run of a job, moves on.
 */
export interface OrchestrationFact {
  readonly kind: 'create' | 'promote' | 'hold' | 'stop' | 'complete' | 'forget' | 'delete' | 'orphan' | 'update';
  readonly serviceId: string;
  /** Empty for `update`. */
  readonly taskId: string;
  /** Why, for people. */
  readonly reason: string;
}

/** What is to be done for one service. */
export interface ServicePlan {
  /** Each stands for itself; no two touch the same object. */
  readonly changes: readonly Change[];
  readonly facts: readonly OrchestrationFact[];
  /** When the answer may change although nothing in the store has; absent when it never will. */
  readonly requeueAtMs?: number;
}

/** Tasks created by one change at most: keeps a transaction far below the log's size limit. */
export const NEW_TASKS_PER_CHANGE_MAX = 50;

/** Actions that belong together, and what they rest on. */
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

  /** Whether the draft is void once the service changes. */
  get dependsOnService(): boolean {
    return [...this.preconditions.values()].some((precondition) => precondition.kind === 'service');
  }

  restsOnService(service: Service): this {
    return this.restsOn({ kind: 'service', id: service.id, versionIndex: service.meta.versionIndex });
  }

  restsOnTask(task: Task): this {
    return this.restsOn({ kind: 'task', id: task.id, versionIndex: task.meta.versionIndex });
  }

  /** Pass undefined for a node that is not there. */
  restsOnNode(id: string, node: Node | undefined): this {
    return this.restsOn({ kind: 'node', id, versionIndex: node?.meta.versionIndex ?? 0 });
  }

  create(task: Task, reason: string): this {
    this.actions.push({ action: 'create', kind: 'task', object: task });
    return this.note('create', task, reason);
  }

  promote(task: Task, reason: string): this {
    return this.raiseDesired(withHold(task, undefined), 'running', 'promote', reason);
  }

  /** Updates why a task is not to start. */
  hold(task: Task, reason: string): this {
    this.restsOnTask(task);
    this.actions.push({ action: 'update', kind: 'task', object: withHold(task, reason) });
    return this.note('hold', task, reason);
  }

  /** A task that was to move stays; it counts as having moved, so that it is not tried again at once. */
  keepWhereItIs(task: Task, reason: string): this {
    const { relocation } = task;
    assert(relocation !== undefined, `task ${task.id} was to move`);
    const kept = { ...relocation, nodeId: task.nodeId, reason: `stays: ${reason}` };
    this.restsOnTask(task);
    this.actions.push({ action: 'update', kind: 'task', object: { ...task, relocation: kept } });
    return this.note('hold', task, kept.reason);
  }

  /** A task of a job is over, and well: it is told to do no more than it has done. */
  complete(task: Task, reason: string): this {
    return this.raiseDesired(task, 'complete', 'complete', reason);
  }

  /** Tells the task to stop; one that no node has is removed instead, since nobody could report that it has ended. */
  stop(task: Task, reason: string): this {
    if (isUnassigned(task)) return this.delete(task, reason);
    return this.raiseDesired(task, 'shutdown', 'stop', reason);
  }

  /** Like `stop`, for an ended task that records why its successor has not started. */
  stopWithHold(task: Task, reason: string, hold: string): this {
    return this.raiseDesired(withHold(task, hold), 'shutdown', 'stop', reason);
  }

  /** As `stop`, and the task leaves the store once it has ended. */
  forget(task: Task, reason: string): this {
    if (isUnassigned(task)) return this.delete(task, reason);
    return this.raiseDesired(task, 'remove', 'forget', reason);
  }

  delete(task: Task, reason: string): this {
    this.restsOnTask(task);
    this.actions.push({ action: 'remove', kind: 'task', id: task.id });
    return this.note('delete', task, reason);
  }

  orphan(task: Task, reason: string, now: number): this {
    const status = { ...task.status, state: 'orphaned', timestampMs: now, appliedAtMs: now, message: reason } as const;
    this.restsOnTask(task);
    this.actions.push({ action: 'update', kind: 'task', object: { ...task, status } });
    return this.note('orphan', task, reason);
  }

  updateService(before: Service, after: Service, reason: string): this {
    this.restsOnService(before);
    this.actions.push({ action: 'update', kind: 'service', object: after });
    this.facts.push({ kind: 'update', serviceId: before.id, taskId: '', reason });
    return this;
  }

  /** The service leaves the store; its tasks are then nobody's, and are stopped and removed. */
  removeService(service: Service, reason: string): this {
    this.restsOnService(service);
    this.actions.push({ action: 'remove', kind: 'service', id: service.id });
    this.facts.push({ kind: 'update', serviceId: service.id, taskId: '', reason });
    return this;
  }

  /** Takes over everything in another draft. */
  absorb(other: ChangeDraft): void {
    for (const precondition of other.preconditions.values()) this.restsOn(precondition);
    this.actions.push(...other.actions);
    this.facts.push(...other.facts);
  }

  finish(): { readonly change: Change; readonly facts: readonly OrchestrationFact[] } {
    return { change: { preconditions: [...this.preconditions.values()], actions: this.actions }, facts: this.facts };
  }

  private restsOn(precondition: Precondition): this {
    this.preconditions.set(`${precondition.kind}/${precondition.id}`, precondition);
    return this;
  }

  private raiseDesired(task: Task, to: Task['desiredState'], kind: OrchestrationFact['kind'], reason: string): this {
    assert(
      compareTaskStates(to, task.desiredState) > 0,
      `desired state of a task rises, ${task.desiredState} to ${to}`,
    );
    this.restsOnTask(task);
    this.actions.push({ action: 'update', kind: 'task', object: { ...task, desiredState: to } });
    return this.note(kind, task, reason);
  }

  private note(kind: OrchestrationFact['kind'], task: Task, reason: string): this {
    this.facts.push({ kind, serviceId: task.serviceId, taskId: task.id, reason });
    return this;
  }
}

function withHold(task: Task, reason: string | undefined): Task {
  const { holdReason: _, ...rest } = task;
  return reason === undefined ? rest : { ...rest, holdReason: reason };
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
    this.changes.push(...changes);
    this.facts.push(...facts);
  }

  /** The plan is to be computed again at this time at the latest. */
  requeueAt(atMs: number): void {
    if (this.requeueAtMs === undefined || atMs < this.requeueAtMs) this.requeueAtMs = atMs;
  }

  build(): ServicePlan {
    const plan = { changes: this.changes, facts: this.facts };
    return this.requeueAtMs === undefined ? plan : { ...plan, requeueAtMs: this.requeueAtMs };
  }
}
