import { inSteps, type Steps } from '@skep/base';
import type { RoutePorts, Task } from '@skep/contracts';
import { isTerminal, routesOf, TASK_STATE_RANK, targetPortOf } from '@skep/objects';
import {
  type Change,
  type ChangeEvent,
  KIND_TRAITS,
  OBJECT_KINDS,
  Store,
  type StoredObject,
  type StoreView,
} from '@skep/store';
import { awaitsSilentNode } from '@skep/orchestration';
import { createDecisions } from '../../../orchestration/controllers.ts';
import { type KeyedDecision, planOf } from '../../../state/reconcile/keyed-controller.ts';
import { computePrepullReports } from '../images/prepull-reports.ts';
import { endingServices } from './ending-services.ts';

/**
 * How long the cluster of a dry run may do nothing before it counts as having come to rest. Longer than the delays of
 * most updates, shorter than the times that matter to nobody now (a node that stays down for a day).
 */
const QUIET_MS = 10 * 60_000;

/**
 * Runs the controllers on a copy of the store with a private clock, assuming that workers obey at once and that no task
 * fails. It has no side effects and is deterministic.
 */
export class DryRun {
  readonly store: Store;
  /** The last reason that was given for each task. */
  readonly reasons = new Map<string, string>();
  /** The services that `change` has written. */
  readonly changedIds = new Set<string>();
  private readonly decisions: readonly KeyedDecision[];
  private readonly dirty: readonly Set<string>[];
  private readonly dueAtMs: readonly Map<string, number>[];
  /** Tasks whose worker may still have something to do. */
  private readonly unsettled = new Set<string>();
  private endingIds: ReadonlySet<string> = new Set();
  private nowMs: number;
  private lastChangeAtMs: number;
  private idsGiven = 0;

  /** `store` is the dry run's own from here on. */
  constructor(store: Store, nowMs: number) {
    this.store = store;
    this.nowMs = nowMs;
    this.lastChangeAtMs = nowMs;
    this.decisions = createDecisions(() => this.newId());
    this.dirty = this.decisions.map((decision) => new Set(decision.allKeys(this.store)));
    this.dueAtMs = this.decisions.map(() => new Map<string, number>());
  }

  /** An id that no object has: they are only ever seen in a plan. */
  newId(): string {
    this.idsGiven += 1;
    return `plan${this.idsGiven.toString(36).padStart(21, '0')}`;
  }

  /** Makes a change as a user would; false when it is refused. */
  change(change: Change): boolean {
    for (const action of change.actions) {
      if (action.kind === 'service' && action.action !== 'remove') this.changedIds.add(action.object.id);
    }
    return this.apply(change);
  }

  /**
   * Steps until the cluster has come to rest, or as many as are allowed: then it returns false. Yields wherever the
   * caller may do something else for a while. Without `completes`, all tasks keep running.
   */
  *run(stepsMax: number, completes = true): Steps<boolean> {
    if (completes) this.endingIds = endingServices(this.store, this.changedIds);
    yield* inSteps(this.store.capture('task'), ({ id }) => this.unsettled.add(id));
    for (const [at, decision] of this.decisions.entries()) {
      if (decision.initialSync !== undefined)
        for (const key of yield* decision.initialSync(this.store)) this.dirty[at]?.add(key);
    }
    for (let steps = 0; steps < stepsMax; steps += 1) {
      if (!(yield* this.step())) return true;
      yield;
    }
    return false;
  }

  /**
   * One step: every decision on what concerns it; when they have nothing to do, the workers; when these have nothing to
   * do, the time of the next thing that is due. False when the cluster has come to rest.
   */
  private *step(): Steps<boolean> {
    let changed = false;
    for (const [at, decision] of this.decisions.entries()) if (yield* this.decide(decision, at)) changed = true;
    if (changed || (yield* this.work())) {
      this.lastChangeAtMs = this.nowMs;
      return true;
    }
    return this.dirty.some((keys) => keys.size > 0) || this.passTime();
  }

  private *decide(decision: KeyedDecision, at: number): Steps<boolean> {
    const dirty = this.dirty[at] ?? new Set();
    const due = this.dueAtMs[at] ?? new Map<string, number>();
    for (const [key, atMs] of due) if (atMs <= this.nowMs) dirty.add(key);
    const keys = [...dirty];
    dirty.clear();
    let changed = false;
    for (const key of keys) {
      yield;
      due.delete(key);
      const plan = yield* planOf(decision, this.store, key, this.nowMs);
      yield* inSteps(plan.facts ?? [], ({ taskId, reason }) => {
        // The plan says why a task would run, not that it is retired afterwards.
        if (this.store.get('task', taskId)?.status.state !== 'complete') this.reasons.set(taskId, reason);
      });
      // Asked for as a whole before any change is made, as on the leader.
      for (const change of plan.changes) {
        if (this.apply(change)) changed = true;
        else dirty.add(key);
        yield;
      }
      if (plan.requeueAtMs !== undefined && !this.hasOwnTimer(key)) due.set(key, plan.requeueAtMs);
    }
    return changed;
  }

  /** A job's future runs, its removal, and the deadline for a silent node are no consequence of a change. */
  private hasOwnTimer(key: string): boolean {
    const service = this.store.get('service', key);
    if (service && awaitsSilentNode(this.store, service, this.nowMs)) return true;
    const spec = service?.spec;
    return spec?.schedule !== undefined || spec?.removeAfterMs !== undefined;
  }

  private *work(): Steps<boolean> {
    const actions = computePrepullReports(this.store);
    yield* inSteps(this.unsettled, (id) => {
      const task = this.store.get('task', id);
      const next = task && this.nextState(task);
      this.unsettled.delete(id);
      if (task === undefined || next === undefined) return;
      const status: Task['status'] = {
        state: next,
        timestampMs: this.nowMs,
        appliedAtMs: this.nowMs,
        message: '',
        error: '',
        ...(task.status.runningSinceMs !== undefined && { runningSinceMs: task.status.runningSinceMs }),
        ...(next === 'running' ? { runningSinceMs: this.nowMs, routePorts: this.openPortsOf(task) } : {}),
      };
      actions.push({ action: 'update', kind: 'task', object: { ...task, status } });
    });
    yield* inSteps(actions, (action) => this.apply({ preconditions: [], actions: [action] }));
    return actions.length > 0;
  }

  private openPortsOf({ serviceId }: Task): RoutePorts {
    const spec = this.store.get('service', serviceId)?.spec;
    const open = (spec === undefined ? [] : routesOf(spec)).flatMap((route) => targetPortOf(route) ?? []);
    return { open, closed: [], listeners: [], lost: [] };
  }

  /** What a worker that does as it is told makes of the task; undefined when that is nothing new. */
  private nextState(task: Task): Task['status']['state'] | undefined {
    const { state } = task.status;
    if (isTerminal(state) || TASK_STATE_RANK[state] < TASK_STATE_RANK.assigned) return undefined;
    const node = this.store.get('node', task.nodeId);
    if (node?.status.state !== 'ready') return undefined;
    if (TASK_STATE_RANK[task.desiredState] > TASK_STATE_RANK.complete) return 'shutdown';
    if (state === 'running' && this.endingIds.has(task.serviceId)) return 'complete';
    const wanted = task.desiredState === 'ready' ? 'ready' : 'running';
    return TASK_STATE_RANK[wanted] > TASK_STATE_RANK[state] ? wanted : undefined;
  }

  private passTime(): boolean {
    let earliestMs = Number.POSITIVE_INFINITY;
    for (const due of this.dueAtMs) for (const atMs of due.values()) earliestMs = Math.min(earliestMs, atMs);
    if (earliestMs > this.lastChangeAtMs + QUIET_MS) return false;
    this.nowMs = Math.max(this.nowMs, earliestMs);
    return true;
  }

  private apply(change: Change): boolean {
    const outcome = this.store.apply(this.store.versionIndex + 1, { ...change, atMs: this.nowMs });
    if (outcome.kind !== 'applied') return false;
    for (const event of outcome.commit.events) this.note(event);
    return true;
  }

  private note(event: ChangeEvent): void {
    this.decisions.forEach((decision, at) => {
      for (const key of decision.keysOf(event, this.store)) this.dirty[at]?.add(key);
    });
    if (event.kind === 'task' && event.action !== 'removed') this.unsettled.add(event.object.id);
    if (event.kind === 'node') for (const task of this.store.tasksOnNode(event.object.id)) this.unsettled.add(task.id);
  }
}

/**
 * A store with the contents that the view has when this is called, whatever happens between the steps; the objects are
 * shared, since they are never changed.
 */
export function copyOf(view: StoreView): Steps<Store> {
  const lists = OBJECT_KINDS.filter((kind) => !KIND_TRAITS[kind].isBookkeeping).map((kind) => ({
    kind,
    objects: view.list(kind),
  }));
  function* all(): Generator<StoredObject> {
    for (const { kind, objects } of lists) for (const object of objects) yield { kind, object } as StoredObject;
  }
  return Store.build(view.versionIndex, all());
}
