import type { Principal } from '@skep/access';
import { mustExist } from '@skep/base';
import type { StaleRead } from '@skep/contracts';
import { type CallContext, type Clock, RpcError } from '@skep/ports';
import {
  type Change,
  type CommitEvent,
  KIND_TRAITS,
  type ObjectKind,
  type StoreAction,
  type StoredObjects,
  type StoreView,
} from '@skep/store';
import { machineTimeMs } from '../../../state/reconcile/timestamp-clock.ts';
import { type ReplicatedStore, ReplicationError } from '../../../state/replicated-store.ts';
import { compactPins } from '../../../volumes/local-volumes/operations/pin-writes.ts';
import { fromRefusal, fromReplicationError } from './errors.ts';
import { PagedView, type PageRequest } from './paging.ts';

/** Caps the caller's deadline. Swarm also gives a request 20 s, which is ample for electing a new leader. */
const REQUEST_DEADLINE_MS_MAX = 20_000;

/**
 * How long a read waits to be confirmed. Longer than an election and well within a caller's deadline, so that the
 * caller is told which members are missing instead of timing out.
 */
const READ_WAIT_MS_MAX = 5_000;

/** Each lost race means that another write succeeded, so this many writers of one object all get their turn. */
const WRITE_ATTEMPTS_MAX = 20;

/** The change that a handler wants, and its answer. Made without an `await`, so that it is based on one version. */
export type WritePlan<T> =
  | { readonly kind: 'change'; readonly change: Change; readonly result: (commit: CommitEvent) => T }
  | { readonly kind: 'unchanged'; readonly result: T };

/** The same plan with another answer. */
export function mapResult<T, U>(plan: WritePlan<T>, map: (result: T) => U): WritePlan<U> {
  if (plan.kind === 'unchanged') return { kind: 'unchanged', result: map(plan.result) };
  return { kind: 'change', change: plan.change, result: (commit) => map(plan.result(commit)) };
}

/** The pipeline's part in a call's writes. */
export interface WriteReview {
  /** The caller's rights as they are now. */
  readonly principal: () => Principal;
  /** Throws RpcError if the caller may not make the change. */
  readonly authorise: (view: StoreView, change: Change) => void;
  /** The call's audit record; undefined if it needs none, or has one. */
  readonly prepareRecord: () => PendingRecord | undefined;
  /** Adds our own words to the record of a success or a failure. */
  readonly note: (text: string) => void;
  /** Records that one change of a plan was refused. */
  readonly noteRefusal: (objectKind: string, objectName: string, error: RpcError) => void;
}

/** A record that is stored in the same transaction as the write that it describes. */
export interface PendingRecord {
  readonly actions: readonly StoreAction[];
  /** To be called when the transaction was applied. */
  readonly confirm: () => void;
}

/** The context of a call that came through the pipeline. */
export interface ReviewedContext extends CallContext {
  readonly review?: WriteReview;
}

/** What every Get and List request may ask for. */
export interface ReadRequest {
  /** Answer from this manager's applied state, without confirming that it is up to date. */
  readonly stale?: boolean;
}

/** Linearizable reads and writes for handlers. What it throws is an RpcError. */
export class StoreAccess {
  private readonly store: ReplicatedStore;
  private readonly clock: Clock;
  private readonly selfNodeId: string;

  constructor(store: ReplicatedStore, clock: Clock, selfNodeId = '') {
    this.store = store;
    this.clock = clock;
    this.selfNodeId = selfNodeId;
  }

  /**
   * The view, once it holds everything that was committed before the call; as it is, for a stale read. To be used
   * without an `await`.
   */
  async read(context: CallContext, request: ReadRequest = {}): Promise<StoreView> {
    if (request.stale === true) return this.store.view;
    const deadlineMs = Math.min(this.deadlineMs(context), READ_WAIT_MS_MAX);
    await mapped(this.store.readBarrier({ deadlineMs }));
    return this.store.view;
  }

  /** For one page of a list: the view at the version of its first page. To be used without an `await`. */
  async readPage(context: CallContext, request: PageRequest & ReadRequest): Promise<PagedView> {
    return new PagedView(await this.read(context, request), request);
  }

  /** The `staleRead` field for the answer to a stale read; empty for other reads. Call it together with `read`. */
  mark(request: ReadRequest): { readonly staleRead?: StaleRead } {
    if (request.stale !== true) return {};
    return { staleRead: { appliedIndex: this.store.position().appliedIndex, nodeId: this.selfNodeId } };
  }

  /**
   * Plans on the present view, proposes, and gives the plan's result. A ready leader's view holds all that was
   * acknowledged, so a change is planned at once and its preconditions judge it; but a leader that was deposed without
   * knowing it would see an old state, so a refusal or "nothing to do" is only given after a read barrier.
   *
   * A plan that loses a race is made again. `makePlan` must therefore have no side effects, and must itself check
   * everything that the change depends on, including a version that the caller gave.
   */
  async write<T>(context: ReviewedContext, makePlan: (view: StoreView) => WritePlan<T>): Promise<T> {
    const plan = (view: StoreView): WritePlan<T> => {
      const made = makePlan(view);
      if (made.kind === 'change') context.review?.authorise(view, made.change);
      return made;
    };
    for (let attempts = 1; ; attempts += 1) {
      const early = this.store.leadership().isReadyLeader ? attempt(() => plan(this.store.view)) : undefined;
      const planned = early?.kind === 'change' ? early : plan(await this.read(context));
      if (planned.kind === 'unchanged') {
        context.review?.note('nothing changed');
        return planned.result;
      }
      const record = context.review?.prepareRecord();
      const { preconditions, actions } = compactPins(this.store.view, planned.change);
      const change = { preconditions, actions: [...actions, ...(record?.actions ?? [])] };
      const outcome = await mapped(this.store.propose(change, { deadlineMs: this.deadlineMs(context) }));
      if (outcome.kind === 'applied') {
        record?.confirm();
        return planned.result(outcome.commit);
      }
      if (outcome.kind !== 'conflict' || attempts === WRITE_ATTEMPTS_MAX) throw fromRefusal(outcome);
    }
  }

  /** The time left until the caller's deadline, at most REQUEST_DEADLINE_MS_MAX. Throws if it has passed. */
  deadlineMs(context: CallContext): number {
    const left = (context.deadlineAtMs ?? Number.POSITIVE_INFINITY) - machineTimeMs(this.clock);
    if (left <= 0) throw new RpcError('deadline-exceeded', 'The deadline passed before the request was processed.');
    return Math.min(left, REQUEST_DEADLINE_MS_MAX);
  }
}

/** The object as a commit left it. The commit must have created or updated it. */
export function objectIn<K extends ObjectKind>(commit: CommitEvent, kind: K, id: string): StoredObjects[K] {
  const event = commit.events.findLast((candidate) => candidate.kind === kind && candidate.object.id === id);
  return mustExist(event, `${kind} ${id} in its commit`).object as StoredObjects[K];
}

function attempt<T>(plan: () => WritePlan<T>): WritePlan<T> | undefined {
  try {
    return plan();
  } catch (error) {
    if (error instanceof RpcError) return undefined;
    throw error;
  }
}

async function mapped<T>(work: Promise<T>): Promise<T> {
  try {
    return await work;
  } catch (error) {
    throw error instanceof ReplicationError ? fromReplicationError(error) : error;
  }
}

/** Throws RpcError if the store has moved past `checkIndex`, the index that the caller has seen, if it gave one. */
export function refuseNewerStore(view: StoreView, checkIndex: number | undefined): void {
  if (checkIndex === undefined || view.versionIndex <= checkIndex) return;
  const since = view.changes.after(checkIndex, Number.POSITIVE_INFINITY);
  if (since?.every(({ events }) => events.every(({ kind }) => KIND_TRAITS[kind].isBookkeeping))) return;
  throw new RpcError(
    'aborted',
    `The cluster changed after the plan was made (index ${checkIndex}, now ${view.versionIndex}). Plan again.`,
  );
}
