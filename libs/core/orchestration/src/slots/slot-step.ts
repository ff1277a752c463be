import type { Task } from '@skep/contracts';
import { isTerminal } from '@skep/objects';
import { makeTask, type NewTaskOptions, standInOf } from './new-task.ts';
import { findLostOldTask } from '../updates/old-version.ts';
import type { Slot } from './slot.ts';
import { ChangeDraft } from '../plan.ts';
import { hasHoldCode } from '../hold.ts';
import { SHUTTING_DOWN } from '../node-loss/lost-node.ts';
import { failedIfUnresolved, isUnresolved } from '../node-loss/unknown-outcome.ts';
import { computeRestart, withoutBackOff } from './restart.ts';
import { rollbackTarget } from '../updates/service-versions.ts';
import { maybeStrand, settleReturn } from '../node-loss/stranded.ts';
import {
  compareByProgress,
  isOrderedToStop,
  isRunning,
  isSkipped,
  type ServiceContext,
  specOf,
  stateSinceMs,
} from '../task-condition.ts';

/**
 * How long a prepared task waits for its predecessor to end, on top of its time to stop. After that, the
 * predecessor's engine is assumed to be stuck, and an extra replica is better than none.
 */
export const PREDECESSOR_WAIT_MAX_MS = 60_000;

/** The state of a slot after `stepSlot`, as an update needs it. */
export interface SlotCondition {
  readonly slot: Slot;
  /** The live task that matches the current spec, if any. */
  readonly current: Task | undefined;
  /** The live tasks that do not match the current spec, the one most worth keeping first. */
  readonly outdated: readonly Task[];
  /** A live task that is to move off its node. `successor` is its replacement, once created. */
  readonly leaving?: Task | undefined;
  readonly successor?: Task | undefined;
  /** A node has returned, and the slot's tasks are being sorted out in this run. */
  readonly isSettling?: boolean;
  /** The slot has no live task, and the restart policy forbids a new one. */
  readonly resting: boolean;
  /** The slot's change in this run. An update may add to it only if it is empty. */
  readonly draft: ChangeDraft;
  /** When the slot must be reconciled again. */
  readonly requeueAtMs?: number;
}

/**
 * Reconciles one slot, apart from updates: replaces an ended or evicted task, stops a surplus one, and starts a
 * prepared one once its predecessor has ended.
 */
export function stepSlot(context: ServiceContext, slot: Slot): SlotCondition {
  const draft = new ChangeDraft();
  const none = { slot, current: undefined, outdated: [], resting: false, draft };
  if (slot.purpose === 'stop' || slot.purpose === 'forget') {
    vacate(context, slot, draft);
    return none;
  }
  if (isSkipped(context.service)) {
    retireGone(context, slot, draft);
    return none;
  }
  const back = settleReturn(context, slot);
  if (back !== undefined) {
    const outdated = back.kept.filter((task) => context.isOutdated(task));
    const current = back.kept.find((task) => !outdated.includes(task));
    return { ...none, current, outdated, isSettling: true, draft: back.draft };
  }
  const known = context.historyAmong(slot.tasks);
  const live = known
    .filter((task) => context.isLive(task))
    .sort((a, b) => context.worthOf(b) - context.worthOf(a) || compareByProgress(a, b));
  const lost = slot.purpose === 'fill' ? findLostOldTask(context, known, live) : undefined;
  if (lost !== undefined) {
    const history = known.slice(known.indexOf(lost)).filter(({ specVersion }) => specVersion === lost.specVersion);
    const restarted = refill(context, slot, history, specOf(lost));
    if (!restarted.resting) return { ...restarted, current: live[0] };
  }
  if (live.length > 0) return reconcileTasks(context, slot, live, draft);
  if (slot.purpose === 'keep') return none;

  const history = withoutFailedMoves(context, known);
  return refill(context, slot, history, specToKeep(context, history));
}

/**
 * Leaves out the failed successors of a task that ran until its machine shut down. They could have used up the restart
 * policy, and the slot would then stay empty after the reboot.
 */
function withoutFailedMoves(context: ServiceContext, known: readonly Task[]): readonly Task[] {
  const last = known.find((task) => isRunning(task) && context.evictionReason(task) === SHUTTING_DOWN);
  if (last === undefined) return known;
  return known.filter(
    ({ replacesTaskId, specVersion }) => replacesTaskId !== last.id || specVersion !== last.specVersion,
  );
}

/** Creates the task that follows the `known` ones, unless the restart policy forbids it. */
function refill(
  context: ServiceContext,
  slot: Slot,
  known: readonly Task[],
  spec: NewTaskOptions['spec'],
): SlotCondition {
  const { service, now } = context;
  const draft = new ChangeDraft();
  const none = { slot, current: undefined, outdated: [], resting: false, draft };
  const [newest] = known;
  const specVersion = spec?.version ?? service.specVersion;
  // The stopping task may complete before the order to stop reaches it, and then needs no replacement.
  if (context.runsOnce && newest?.specVersion === specVersion && context.isStopping(newest)) {
    retireGone(context, slot, draft);
    return none;
  }
  const verdict = computeRestart(context, known, specVersion);
  if (verdict.kind === 'rest') {
    retireGone(context, slot, draft, verdict.holdReason);
    return { ...none, resting: true };
  }
  const isEarly = verdict.notBeforeMs > now;
  // A task that failed to prepare would be rejected again at once, so its replacement is not prepared in advance.
  if (newest?.status.state === 'rejected' && isEarly) {
    retireGone(context, slot, draft, isFirstStart(newest) ? undefined : verdict.holdReason);
    return { ...none, requeueAtMs: verdict.notBeforeMs };
  }
  retireGone(context, slot, draft);
  const dependency =
    (isFirstStart(newest) || context.startsAfresh) && spec === undefined ? context.startHold : undefined;
  // This reads the tasks as they were before the draft. Those that it stops already count as stopping.
  const waits = isEarly || dependency !== undefined || slot.tasks.some((task) => context.isStopping(task));
  const task = makeTask(context, {
    slot,
    desiredState: waits ? 'ready' : 'running',
    overlaps: slot.tasks.some((other) => other.desiredState === 'running' && context.isLive(other)),
    holdReason: dependency ?? (isEarly ? verdict.holdReason : undefined),
    restarts: verdict.restarts,
    ...(isEarly ? { startNotBeforeMs: verdict.notBeforeMs } : {}),
    ...(newest === undefined ? {} : { replaces: newest }),
    ...(spec === undefined ? {} : { spec }),
  });
  draft.requireService(service).create(failedIfUnresolved(context, task), verdict.reason);
  return none;
}

/** Whether no task of the slot has been allowed to start yet, so the next must wait for the service's dependencies. */
function isFirstStart(newest: Task | undefined): boolean {
  return newest === undefined || hasHoldCode('dependency', newest.holdReason);
}

/**
 * The older spec for the slot's next task while the new spec is held back, so that a broken spec does not spread. It is
 * the predecessor's spec, or for an empty slot the spec of the slots that have not been updated.
 */
function specToKeep(context: ServiceContext, known: readonly Task[]): NewTaskOptions['spec'] {
  const [predecessor] = known;
  // A version whose task was rejected is no safer than the new one.
  const isUsable = predecessor !== undefined && predecessor.status.state !== 'rejected';
  if (!context.holdsSpecBack && !(isUsable && context.isSpecInDoubt)) return undefined;
  if (context.awaitsDependency) return specBeforeDependency(context, known);
  if (predecessor === undefined) return context.startHold === undefined ? context.specBefore : undefined;
  if (isFirstStart(predecessor)) return undefined;
  return context.isOutdated(predecessor) ? specOf(predecessor) : undefined;
}

/** The spec of the slot's task that ended last. Its newest task may be a failed start-first attempt beside that one. */
function specBeforeDependency(context: ServiceContext, known: readonly Task[]): NewTaskOptions['spec'] {
  const { service, now } = context;
  const started = known.filter((task) => !isFirstStart(task));
  if (started[0]?.specVersion === service.specVersion) return undefined;
  if (isFirstStart(known[0]) && context.awaitsRerun) return undefined;
  const endOf = (task: Task): number => (isTerminal(task.status.state) ? stateSinceMs(task, now) : now);
  const [last] = started.sort((a, b) => endOf(b) - endOf(a));
  // A slot on a node that was away can have missed whole updates.
  const oldestVersion = rollbackTarget(service, { replacesTasks: true })?.specVersion ?? 0;
  if (last === undefined || last.specVersion < oldestVersion) return context.specBefore;
  return context.isOutdated(last) ? specOf(last) : undefined;
}

/** Reconciles a slot with live tasks. It keeps one, or two during a start-first update or a move. */
function reconcileTasks(context: ServiceContext, slot: Slot, live: readonly Task[], draft: ChangeDraft): SlotCondition {
  retireGone(context, slot, draft);
  const outdated = live.filter((task) => context.isOutdated(task));
  const move = moveAmong(context, live);
  // A task prepared for a move before the spec changed must not start beside the outdated task that still runs.
  const isOvertaken = ({ desiredState, specVersion }: Task): boolean =>
    desiredState === 'ready' && specVersion !== context.service.specVersion && outdated.some(isRunning);
  const present = live.filter((task) => !outdated.includes(task) && (move !== undefined || !isOvertaken(task)));
  const stays = (task: Task): boolean => context.departureOf(task) === undefined;
  // A leaving task remains the slot's current task until its successor serves.
  const current = present.find((task) => task === move?.leaving) ?? present.find(stays) ?? present[0];
  const kept = new Set<Task>();
  if (current !== undefined) kept.add(current);
  const bestOutdated =
    outdated.find((task) => stays(task) && outdated.every((other) => canRelieve(context, task, other))) ?? outdated[0];
  if (bestOutdated !== undefined && (current === undefined || !context.isServing(current))) kept.add(bestOutdated);
  if (move?.successor !== undefined) kept.add(move.successor);
  for (const task of live) {
    if (kept.has(task)) continue;
    // The precondition keeps this task running if the one that stays has failed in the meantime.
    const staying = current ?? bestOutdated;
    if (staying !== undefined) draft.requireTask(staying);
    const isUpdated = current !== undefined && outdated.includes(task);
    const reason = isUpdated ? 'a task of the new spec replaces it' : 'another task occupies its slot';
    draft.stop(task, context.departureOf(task)?.reason ?? reason);
  }
  const waitUntilMs: number[] = [];
  for (const task of kept) {
    // No task starts in a step that stops another. It starts after that one has ended.
    if (task === move?.successor || live.length > kept.size) continue;
    const atMs = maybePromote(context, slot, task, draft);
    if (atMs !== undefined) waitUntilMs.push(atMs);
  }
  const remaining = outdated.filter((task) => kept.has(task));
  const condition = { slot, current, outdated: remaining, resting: false, draft, ...move };
  return waitUntilMs.length === 0 ? condition : { ...condition, requeueAtMs: Math.min(...waitUntilMs) };
}

/** Whether a task runs, and serves as many routes as the other one. */
function canRelieve(context: ServiceContext, task: Task, other: Task): boolean {
  return isRunning(task) && context.worthOf(task) >= context.worthOf(other);
}

/**
 * Finds a running task that is to move, and its successor if that is not serving yet. An outdated task is left for the
 * update to replace, unless the new spec is held back. It then moves with its old spec.
 */
function moveAmong(
  context: ServiceContext,
  live: readonly Task[],
): { readonly leaving: Task; readonly successor?: Task } | undefined {
  const leaving = live.find((task) => isRunning(task) && context.departureOf(task) !== undefined);
  const successor = live.find((task) => context.departureOf(task) === undefined);
  if (leaving === undefined || (successor !== undefined && canRelieve(context, successor, leaving))) return undefined;
  // An update has added a third task, so this is not a plain move.
  if (live.length > (successor === undefined ? 1 : 2)) return undefined;
  const leavesAsItIs = !context.isOutdated(leaving) || context.holdsSpecBack;
  if (successor === undefined) return leavesAsItIs ? { leaving } : undefined;
  const isWanted = !context.isOutdated(successor) || (context.isOutdated(leaving) && context.holdsSpecBack);
  return isWanted ? { leaving, successor } : undefined;
}

/** Promotes a prepared task if it may start. Otherwise returns when to retry, or undefined to wait for an event. */
function maybePromote(context: ServiceContext, slot: Slot, prepared: Task, draft: ChangeDraft): number | undefined {
  if (prepared.desiredState !== 'ready') return undefined;
  const task = withoutBackOff(context, prepared) ?? prepared;
  const notBeforeMs = task.startNotBeforeMs ?? task.meta.createdAtMs;
  if (hasHoldCode('dependency', task.holdReason) && context.startHold !== undefined) {
    if (task.holdReason !== context.startHold) draft.hold(task, context.startHold);
    return undefined;
  }
  if (task.startNotBeforeMs !== undefined && context.now < notBeforeMs) return notBeforeMs;
  const stopping = slot.tasks.filter((other) => other !== prepared && context.isStopping(other));
  // Tasks that run once or have fencing must never overlap, so there is no timeout on waiting for one to stop.
  if (stopping.some((other) => context.runsOnce || other.spec.fenceAfterMs !== undefined)) return undefined;
  const graceMs = Math.max(0, ...stopping.map((other) => context.stopTimeMs(other)));
  const waitEndMs = notBeforeMs + graceMs + PREDECESSOR_WAIT_MAX_MS;
  if (stopping.length > 0 && context.now < waitEndMs) return waitEndMs;
  const reason = slot.tasks.length > 1 ? 'the previous task has stopped' : 'it has nothing more to wait for';
  draft.promote(
    { ...task, ...standInOf(context, slot) },
    stopping.length > 0 ? 'the previous task is taking too long to stop' : reason,
  );
  return undefined;
}

/**
 * Sets the desired state of ended and evicted tasks to `shutdown`, unless they are stranded. If `hold` is given, ended
 * tasks record it as the reason why their replacement is blocked.
 */
function retireGone(context: ServiceContext, slot: Slot, draft: ChangeDraft, hold?: string): void {
  for (const task of slot.tasks) {
    if (isOrderedToStop(task) || context.isLive(task) || maybeStrand(context, slot, task, draft)) continue;
    const eviction = context.evictionReason(task);
    if (isTerminal(task.status.state) || eviction === undefined) {
      if (hold !== undefined && isTerminal(task.status.state))
        draft.stopWithHold(task, `it is ${task.status.state}`, hold);
      else draft.stop(task, `it is ${task.status.state}`);
      continue;
    }
    draft.requireNode(task.nodeId, context.nodeOf(task)).stop(task, eviction);
  }
}

function vacate(context: ServiceContext, slot: Slot, draft: ChangeDraft): void {
  for (const task of slot.tasks) {
    if (isUnresolved(context.view, task)) continue;
    if (slot.purpose === 'stop') {
      if (!isOrderedToStop(task) && !maybeStrand(context, slot, task, draft)) draft.stop(task, slot.reason);
    } else if (isTerminal(task.status.state) || context.hasLostNode(task)) {
      draft.delete(task, slot.reason);
    } else if (task.desiredState !== 'remove') {
      draft.forget(task, slot.reason);
    }
  }
  if (draft.isEmpty) return;
  draft.requireService(context.service);
  if (slot.nodeId !== '') draft.requireNode(slot.nodeId, context.view.get('node', slot.nodeId));
}
