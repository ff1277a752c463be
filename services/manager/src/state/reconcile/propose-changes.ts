import { mustExist } from '@skep/base';
import type { Clock, Logger } from '@skep/ports';
import {
  type Change,
  estimateTaskBytes,
  type Precondition,
  sharedBytesOf,
  type StoreAction,
  type StoreView,
} from '@skep/store';
import { type ReplicatedStore, ReplicationError } from '../replicated-store.ts';
import { ALL_KEYS } from './dirty-keys.ts';
import type { LoopDependencies } from './keyed-jobs.ts';

/** Actions in one transaction: keeps a transaction well below the size limit and its apply short. */
export const ACTIONS_PER_TRANSACTION_MAX = 200;
/**
 * Bytes of the objects that one transaction changes. The log holds only their differences, but watches, assignments and
 * the history of changes handle them whole.
 */
const BYTES_PER_TRANSACTION_MAX = 1024 * 1024;
/** Transactions on their way at once from one controller; enough to keep the log busy, few enough to share it. */
const PROPOSALS_IN_FLIGHT_MAX = 16;
/** Longer than an election; for single changes that somebody waits for. */
export const PROPOSAL_DEADLINE_MS = 10_000;
/**
 * A controller that can't commit for this long gives up, and leadership with it. A lost quorum and a disk that hangs
 * are noticed much sooner; what is left is a leader that is slow, as while it collects gigabytes, and the next is no
 * faster.
 */
const CONTROLLER_DEADLINE_MS = 60_000;
const CONFLICT_RETRY_MS = 50;

/**
 * Puts small changes together, to be made in one transaction each. Changes that speak of the same object stay in order
 * and in one transaction, or the second would fail on the version the first one made; a decision never yields two for
 * one object across batches.
 */
export function batchChanges(view: StoreView, changes: readonly Change[]): readonly (readonly Change[])[] {
  const batches: Change[][] = [];
  let actionCount = 0;
  let batchBytes = 0;
  for (const change of changes) {
    let bytes = 0;
    for (const action of change.actions) bytes += estimateBytes(view, action);
    const isFull =
      actionCount + change.actions.length > ACTIONS_PER_TRANSACTION_MAX ||
      batchBytes + bytes > BYTES_PER_TRANSACTION_MAX;
    let batch = batches.at(-1);
    if (batch === undefined || isFull) {
      batch = [];
      batches.push(batch);
      actionCount = 0;
      batchBytes = 0;
    }
    batch.push(change);
    actionCount += change.actions.length;
    batchBytes += bytes;
  }
  return batches;
}

/** Users decide the size of specs; the rest of an object is small, and the count of actions bounds it. */
function estimateBytes(view: StoreView, action: StoreAction): number {
  if (action.action === 'remove') {
    const task = action.kind === 'task' ? view.get('task', action.id) : undefined;
    return task === undefined ? 0 : estimateTaskBytes(task);
  }
  if (action.kind === 'task') return estimateTaskBytes(action.object);
  return 'spec' in action.object ? sharedBytesOf(action.object.spec) : 0;
}

/** One transaction of several changes. What more than one of them is based on is named once. */
export function joinChanges(changes: readonly Change[]): Change {
  const preconditions = new Map<string, Precondition>();
  const actions: StoreAction[] = [];
  for (const change of changes) {
    for (const precondition of change.preconditions) {
      const { kind, id } = precondition;
      // Objects of two kinds hardly ever share an id, and a key made of both costs more than all else here.
      const isAmbiguous = (preconditions.get(id)?.kind ?? kind) !== kind;
      preconditions.set(isAmbiguous ? `${kind}/${id}` : id, precondition);
    }
    actions.push(...change.actions);
  }
  return { preconditions: [...preconditions.values()], actions };
}

/** Some changes exceed the size limit by themselves. Unlike a ReplicationError, a new leader does not help. */
export class ChangeTooLarge extends Error {
  override readonly name = 'ChangeTooLarge';
  readonly changes: readonly Change[];
  /** What `proposeChanges` would have returned without them. */
  readonly areOthersApplied: boolean;

  constructor(refusals: ReadonlyMap<Change, string>, areOthersApplied: boolean) {
    super(refusals.values().next().value);
    this.changes = [...refusals.keys()];
    this.areOthersApplied = areOthersApplied;
  }
}

/**
 * Proposes all changes. True when each was applied; false when one met a conflict, or a manager that has too much to
 * do: the caller looks at the state again and decides again. Rejects with ChangeTooLarge after it has proposed all
 * other changes, and with ReplicationError when leadership or quorum is lost.
 */
export async function proposeChanges(
  store: ReplicatedStore,
  changes: readonly Change[],
  logger: Logger,
): Promise<boolean> {
  const batches = batchChanges(store.view, changes);
  const refusals = new Map<Change, string>();
  let allApplied = true;
  for (let start = 0; start < batches.length; start += PROPOSALS_IN_FLIGHT_MAX) {
    const inFlight = batches.slice(start, start + PROPOSALS_IN_FLIGHT_MAX);
    const applied = await Promise.all(inFlight.map((batch) => proposeBatch(store, batch, logger, refusals)));
    allApplied &&= applied.every((isApplied) => isApplied);
  }
  if (refusals.size > 0) throw new ChangeTooLarge(refusals, allApplied);
  return allApplied;
}

/** For a loop whose error would end the leader's term. It reports a change that is too large, and goes on. */
export async function proposeOrReport(
  { store, logger, failures }: Omit<LoopDependencies, 'clock'>,
  controller: string,
  changes: readonly Change[],
): Promise<boolean> {
  try {
    const isApplied = await proposeChanges(store, changes, logger);
    failures.noteSuccess(controller, ALL_KEYS);
    return isApplied;
  } catch (error) {
    if (!(error instanceof ChangeTooLarge)) throw error;
    failures.noteFailure(controller, ALL_KEYS, error);
    return error.areOthersApplied;
  }
}

/** Plans again after a conflict. For changes that must not be lost, such as the answer of an outside service. */
export async function proposeUntilApplied(
  { store, clock, logger }: { readonly store: ReplicatedStore; readonly clock: Clock; readonly logger: Logger },
  signal: AbortSignal,
  plan: () => Change | undefined,
): Promise<void> {
  for (;;) {
    signal.throwIfAborted();
    const change = plan();
    if (change === undefined || (await proposeChanges(store, [change], logger))) return;
    await clock.sleep(CONFLICT_RETRY_MS, signal);
  }
}

/** Adds each change that is too large to `refusals`, with the reason. The result is about the others. */
async function proposeBatch(
  store: ReplicatedStore,
  batch: readonly Change[],
  logger: Logger,
  refusals: Map<Change, string>,
): Promise<boolean> {
  try {
    const outcome = await store.propose(joinChanges(batch), { deadlineMs: CONTROLLER_DEADLINE_MS });
    if (outcome.kind === 'applied') return true;
    logger.debug('change-not-applied', { outcome });
    return false;
  } catch (error) {
    if (!(error instanceof ReplicationError)) throw error;
    if (error.code === 'overloaded') {
      logger.debug('change-put-off', { error });
      return false;
    }
    if (error.code !== 'too-large') throw error;
    if (batch.length === 1) {
      refusals.set(mustExist(batch[0], 'a change'), error.message);
      return true;
    }
  }
  const half = Math.ceil(batch.length / 2);
  const first = await proposeBatch(store, batch.slice(0, half), logger, refusals);
  return (await proposeBatch(store, batch.slice(half), logger, refusals)) && first;
}
