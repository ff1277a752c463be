import { nextTurn } from '@skep/adapter-system';
import type { Steps } from '@skep/base';
import type { Clock, Logger, Runnable } from '@skep/ports';
import type { Change, ChangeEvent, CommitEvent, StoreView } from '@skep/store';
import { type ReplicatedStore, ReplicationError } from '../replicated-store.ts';
import { ALL_KEYS, DirtyKeys } from './dirty-keys.ts';
import type { FailureReports, LoopDependencies } from './keyed-jobs.ts';
import { timeSliced, SLICE_MS } from './time-slice.ts';
import { ChangeTooLarge, proposeChanges } from './propose-changes.ts';

/** What a decision wants done for one key, and when it is to run again although nothing may have changed. */
export interface KeyedPlan {
  readonly changes: readonly Change[];
  /** The reasons for changes to tasks, which a dry run shows. */
  readonly facts?: readonly { readonly taskId: string; readonly reason: string }[];
  readonly requeueAtMs?: number;
}

/** A level-based decision by key: services for orchestrators, one key for those that read all objects. */
export interface KeyedDecision {
  readonly name: string;
  /** Whether one key may be decided on before it is known what became of the changes for another. */
  readonly hasIndependentKeys?: boolean;
  /** Whether it reads the Raft configuration, which changes without an event. */
  readonly followsMembers?: boolean;
  /** The keys that an event affects. */
  keysOf(event: ChangeEvent, view: StoreView): readonly string[];
  /**
   * False for an event that rarely needs a change, whose keys may be reconciled later. Absent: all are urgent.
   */
  isUrgent?(event: ChangeEvent, view: StoreView): boolean;
  /** Every key there is, for a leader that starts. */
  allKeys(view: StoreView): readonly string[];
  /**
   * Reads every task before the first decision, and returns the additional keys it found. Runs in steps, because a
   * leader that stalls for that long is replaced. The store keeps changing meanwhile; `keysOf` then receives every
   * event since the first step.
   */
  initialSync?(view: StoreView): Steps<readonly string[]>;
  /** Returns steps if one key can take long. The store keeps changing between them. */
  compute(view: StoreView, key: string, nowMs: number): KeyedPlan | Steps<KeyedPlan>;
}

/** The plan for one key, whether or not the decision works in steps. */
export function* planOf(decision: KeyedDecision, view: StoreView, key: string, nowMs: number): Steps<KeyedPlan> {
  const plan = decision.compute(view, key, nowMs);
  return 'changes' in plan ? plan : yield* plan;
}

/** What was decided in one time slice. */
interface Slice {
  /** The changes of each key whose decision did not throw. */
  readonly plans: ReadonlyMap<string, readonly Change[]>;
  readonly changes: readonly Change[];
  /** Whether it used the whole slice. */
  readonly isFull: boolean;
}

/** The pause after a conflict, in which the events of the other write arrive. */
const CONFLICT_RETRY_MS = 20;
/** Batches what arrives together (a transaction of 200 tasks is 200 events) without being felt. */
const SETTLE_MS = 5;
/**
 * The pause between two passes is as long as the last pass took, up to this. When thousands of tasks start, most events
 * are about a service that was reconciled a moment ago.
 */
const REST_MS_MAX = 100;

/** A longer wait is computed again after this, because the wall clock that it was computed from may have been wrong. */
const REQUEUE_MS_MAX = 60_000;

/** Events that are not urgent are batched for this long. */
const DEFERRAL_MS = 1_000;

/**
 * Independent keys are decided on until so many actions are on their way. When nodes are lost thousands of services
 * need a few tasks each, and to wait for the log after every slice would leave the leader's time to what follows from
 * the first ones. With many more, tasks would be made faster than they are placed.
 */
const ACTIONS_IN_FLIGHT_MAX = 1_000;

/**
 * Runs one decision on the leader: marks keys by store events, computes, proposes. One key is never computed twice at
 * once, nor again before it is known what became of its changes, so a decision never acts on what it remembered.
 */
export class KeyedController implements Runnable {
  readonly name: string;
  private readonly store: ReplicatedStore;
  private readonly decision: KeyedDecision;
  private readonly clock: Clock;
  private readonly logger: Logger;
  private readonly failures: FailureReports;
  private readonly dirty = new DirtyKeys();
  private readonly deferred = new DirtyKeys();
  /** When each key is due, in monotonic time, so that a clock that is set back does not delay it. */
  private readonly dueAtMs = new Map<string, number>();
  /** Keys whose decision threw. Events do not make them due. */
  private readonly backingOff = new Set<string>();
  /** How long the last pass took, without the wait for its proposals. */
  private decidedMs = 0;
  /** The commits made during the initial sync, until the decision has received them. */
  private missed: CommitEvent[] | undefined;

  constructor(dependencies: LoopDependencies & { readonly decision: KeyedDecision }) {
    this.failures = dependencies.failures;
    this.store = dependencies.store;
    this.decision = dependencies.decision;
    this.name = dependencies.decision.name;
    this.clock = dependencies.clock;
    this.logger = dependencies.logger.child({ controller: this.name });
  }

  /** An error outside the plan of one key may have damaged what the decision remembers, so it starts again. */
  async run(signal: AbortSignal): Promise<void> {
    while (!signal.aborted) {
      try {
        await this.syncAndServe(signal);
      } catch (error) {
        if (error instanceof ReplicationError) throw error;
        await this.clock.sleep(this.failures.noteFailure(this.name, ALL_KEYS, error), signal);
      }
    }
  }

  private async syncAndServe(signal: AbortSignal): Promise<void> {
    const failed = new AbortController();
    const ended = AbortSignal.any([signal, failed.signal]);
    const unsubscribe = this.store.subscribe((commit) => {
      try {
        if (this.missed === undefined) for (const event of commit.events) this.follow(event);
        else this.missed.push(commit);
      } catch (error) {
        // The store calls this while it applies the log.
        failed.abort(error);
      }
    });
    const unfollow = this.store.onMembersChange(() => {
      if (this.decision.followsMembers === true) this.dirty.mark(ALL_KEYS);
    });
    try {
      await timeSliced(this.initialSync(), { clock: this.clock, signal });
      this.dirty.mark(ALL_KEYS);
      await Promise.all([this.serve(ended), this.markDeferred(ended)]);
      failed.signal.throwIfAborted();
    } finally {
      failed.abort();
      unsubscribe();
      unfollow();
    }
  }

  private *initialSync(): Steps<void> {
    if (this.decision.initialSync === undefined) return;
    this.missed = [];
    for (const key of yield* this.decision.initialSync(this.store.view)) this.dirty.mark(key);
    // The loop also sees the commits that are added while it runs.
    for (const { events } of this.missed) {
      for (const event of events) this.follow(event);
      yield;
    }
    this.missed = undefined;
  }

  private follow(event: ChangeEvent): void {
    const { view } = this.store;
    const keys = this.decision.keysOf(event, view);
    if (keys.length === 0) return;
    const marked = this.decision.isUrgent?.(event, view) === false ? this.deferred : this.dirty;
    for (const key of keys) marked.mark(key);
  }

  private async markDeferred(signal: AbortSignal): Promise<void> {
    while (!signal.aborted) {
      await this.deferred.wait(undefined, signal);
      await this.clock.sleep(DEFERRAL_MS, signal);
      for (const key of this.deferred.take()) this.dirty.mark(key);
    }
  }

  private async serve(signal: AbortSignal): Promise<void> {
    let restUntilMs = 0;
    while (!signal.aborted) {
      const dueMs = this.msUntilDue();
      // A key that falls due settles within this wait, so that it costs one wake-up instead of two.
      await this.dirty.wait(
        dueMs === undefined ? undefined : { clock: this.clock, durationMs: dueMs + SETTLE_MS },
        signal,
      );
      const pauseMs = Math.max(this.dirty.isEmpty ? 0 : SETTLE_MS, restUntilMs - this.clock.monotonicMs());
      if (pauseMs > 0) await this.clock.sleep(pauseMs, signal);
      if (signal.aborted) break;
      this.decidedMs = 0;
      await this.reconcile(signal);
      restUntilMs = this.clock.monotonicMs() + Math.min(this.decidedMs, REST_MS_MAX);
    }
  }

  private async reconcile(signal: AbortSignal): Promise<void> {
    const keys = this.takeKeys().values();
    const inFlight: Promise<void>[] = [];
    let actionCount = 0;
    for (let next = keys.next(); next.done !== true && !signal.aborted; next = keys.next()) {
      const slice = await timeSliced(this.decide(next.value, keys), { clock: this.clock, signal });
      if (slice === undefined) break;
      if (slice.isFull) await nextTurn();
      const proposing = this.propose(slice, signal);
      // A failure is thrown below, where it is waited for.
      proposing.catch(() => undefined);
      inFlight.push(proposing);
      for (const { actions } of slice.changes) actionCount += actions.length;
      if (this.decision.hasIndependentKeys === true && actionCount < ACTIONS_IN_FLIGHT_MAX) continue;
      await Promise.all(inFlight.splice(0));
      actionCount = 0;
    }
    await Promise.all(inFlight);
  }

  /** Decides on the first key, and on as many of the others as there is time for in one slice. */
  private *decide(first: string, others: Iterator<string, undefined>): Steps<Slice> {
    const nowMs = this.clock.wallTimeMs();
    const startedAtMs = this.clock.monotonicMs();
    const endsAtMs = startedAtMs + SLICE_MS;
    const changes: Change[] = [];
    const plans = new Map<string, readonly Change[]>();
    const written = new Set<string>();
    for (let key: string | undefined = first; key !== undefined; ) {
      const plan = yield* this.plan(key, nowMs);
      // One transaction cannot create an object twice, and its second update would undo the first.
      if (this.decision.hasIndependentKeys !== true && !claimObjects(plan, written)) this.dirty.mark(key);
      else if (!this.backingOff.has(key)) {
        plans.set(key, plan.changes);
        for (const change of plan.changes) changes.push(change);
      }
      const waitMs = plan.requeueAtMs === undefined ? undefined : Math.min(plan.requeueAtMs - nowMs, REQUEUE_MS_MAX);
      if (waitMs !== undefined) this.dueAtMs.set(key, startedAtMs + waitMs);
      key = this.clock.monotonicMs() < endsAtMs ? others.next().value : undefined;
    }
    this.decidedMs += this.clock.monotonicMs() - startedAtMs;
    return { plans, changes, isFull: this.clock.monotonicMs() >= endsAtMs };
  }

  /** The next leader would meet the same object, so an error holds back only its key. */
  private *plan(key: string, nowMs: number): Steps<KeyedPlan> {
    try {
      return yield* planOf(this.decision, this.store.view, key, nowMs);
    } catch (error) {
      this.backingOff.add(key);
      return { changes: [], requeueAtMs: nowMs + this.failures.noteFailure(this.name, key, error) };
    }
  }

  private async propose({ plans, changes }: Slice, signal: AbortSignal): Promise<void> {
    let applied = true;
    let oversize: ChangeTooLarge | undefined;
    try {
      if (changes.length > 0) applied = await proposeChanges(this.store, changes, this.logger);
    } catch (error) {
      if (!(error instanceof ChangeTooLarge)) throw error;
      oversize = error;
      applied = error.areOthersApplied;
    }
    for (const [key, own] of plans) {
      if (oversize?.changes.some((change) => own.includes(change))) this.retryLater(key, oversize);
      else this.failures.noteSuccess(this.name, key);
    }
    if (applied) return;
    await this.clock.sleep(CONFLICT_RETRY_MS, signal);
    for (const key of plans.keys()) this.dirty.mark(key);
  }

  /** Events still make the key due, because its other changes must not wait: one key may stand for all tasks. */
  private retryLater(key: string, error: ChangeTooLarge): void {
    const dueAtMs = this.clock.monotonicMs() + this.failures.noteFailure(this.name, key, error);
    this.dueAtMs.set(key, Math.min(dueAtMs, this.dueAtMs.get(key) ?? dueAtMs));
  }

  private takeKeys(): ReadonlySet<string> {
    const nowMs = this.clock.monotonicMs();
    const taken = this.dirty.take();
    const keys = new Set(taken.has(ALL_KEYS) ? [...this.decision.allKeys(this.store.view), ...taken] : taken);
    if (keys.delete(ALL_KEYS)) this.failures.noteSuccess(this.name, ALL_KEYS);
    for (const key of this.backingOff) keys.delete(key);
    for (const [key, dueAtMs] of this.dueAtMs) {
      if (dueAtMs <= nowMs) keys.add(key);
    }
    for (const key of keys) {
      this.dueAtMs.delete(key);
      this.backingOff.delete(key);
      this.deferred.forget(key);
    }
    return keys;
  }

  private msUntilDue(): number | undefined {
    let earliest: number | undefined;
    for (const dueAtMs of this.dueAtMs.values()) {
      if (earliest === undefined || dueAtMs < earliest) earliest = dueAtMs;
    }
    return earliest === undefined ? undefined : Math.max(0, earliest - this.clock.monotonicMs());
  }
}

/** Adds the IDs of the objects that the plan writes. Returns false, and adds none, if one of them is taken. */
function claimObjects({ changes }: KeyedPlan, taken: Set<string>): boolean {
  const ids = changes.flatMap(({ actions }) =>
    actions.map((one) => (one.action === 'remove' ? one.id : one.object.id)),
  );
  if (ids.some((id) => taken.has(id))) return false;
  for (const id of ids) taken.add(id);
  return true;
}
