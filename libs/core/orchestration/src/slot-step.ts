import type { Task } from '@skep/contracts';
import { isTerminal, resolveStopGracePeriodMs } from '@skep/objects';
import { makeTask, type NewTaskOptions } from './new-task.ts';
import type { Slot } from './slot.ts';
import { ChangeDraft } from './plan.ts';
import { hasHoldCode } from './hold.ts';
import { computeRestart } from './restart.ts';
import { compareByProgress, isOrderedToStop, isRunning, type ServiceContext, specOf } from './task-condition.ts';

/**
 * How long a prepared task waits for its predecessor to end beyond the predecessor's stop grace period. After that the
 * engine on the predecessor's node is taken to be stuck, and one copy too many is better than none.
 */
export const PREDECESSOR_WAIT_MAX_MS = 60_000;

/** The state of a slot after `stepSlot`, as an update needs it. */
export interface SlotCondition {
  readonly place: Slot;
  /** The live task made from the present spec, if there is one. */
  readonly current: Task | undefined;
  /** Live tasks made from another spec, the one furthest in life first. */
  readonly outdated: readonly Task[];
  /** A live task that is to leave its node, and with it, if there is one, the task that takes its place. */
  readonly leaving?: Task | undefined;
  readonly successor?: Task | undefined;
  /** No live task, and the restart policy wants none. */
  readonly resting: boolean;
  /** What is to be done for the place. Only when it is empty may the update add to it. */
  readonly draft: ChangeDraft;
  /** When the place needs to be looked at again. */
  readonly requeueAtMs?: number;
}

/**
 * Reconciles one slot, apart from updates: replaces an ended or evicted task, stops a surplus one, and starts a
 * prepared one once its predecessor has ended.
 */
export function stepSlot(context: ServiceContext, place: Slot): SlotCondition {
  const draft = new ChangeDraft();
  const none = { place, current: undefined, outdated: [], resting: false, draft };
  if (place.purpose === 'stop' || place.purpose === 'forget') {
    vacate(context, place, draft);
    return none;
  }
  const known = place.tasks.filter((task) => task.desiredState !== 'remove');
  const live = known.filter((task) => context.isLive(task)).sort(compareByProgress);
  if (live.length > 0) return tend(context, place, live, draft);
  if (place.purpose === 'keep') return none;

  return refill(context, place, known, draft);
}

/** A place with no live task: gives it one, now or when its delay is over, unless the restart policy wants none. */
function refill(context: ServiceContext, place: Slot, known: readonly Task[], draft: ChangeDraft): SlotCondition {
  const { service, now } = context;
  const none = { place, current: undefined, outdated: [], resting: false, draft };
  const [youngest] = known;
  const spec = specToKeep(context, youngest);
  const verdict = computeRestart(context, known, spec?.version ?? service.specVersion);
  if (verdict.kind === 'rest') {
    retireGone(context, known, draft, verdict.holdReason);
    return { ...none, resting: true };
  }
  const isEarly = verdict.notBeforeMs > now;
  // What could not even be prepared would be rejected again at once: no replacement is prepared ahead of its time.
  if (youngest?.status.state === 'rejected' && isEarly) {
    retireGone(context, known, draft, isFirstStart(youngest) ? undefined : verdict.holdReason);
    return { ...none, requeueAtMs: verdict.notBeforeMs };
  }
  retireGone(context, known, draft);
  const dependency = isFirstStart(youngest) ? context.startHold : undefined;
  // Asked of the tasks as they are before the draft: those it tells to stop count as stopping.
  const waits = isEarly || dependency !== undefined || place.tasks.some((task) => context.isStopping(task));
  const task = makeTask(context, {
    place,
    desiredState: waits ? 'ready' : 'running',
    holdReason: dependency ?? (isEarly ? verdict.holdReason : undefined),
    restarts: verdict.restarts,
    ...(isEarly ? { startNotBeforeMs: verdict.notBeforeMs } : {}),
    ...(youngest === undefined ? {} : { replaces: youngest }),
    ...(spec === undefined ? {} : { spec }),
  });
  draft.restsOnService(service).create(task, verdict.reason);
  return none;
}

/** Whether the place has never had a task that was let go: its next one waits for what its service depends on. */
function isFirstStart(youngest: Task | undefined): boolean {
  return youngest === undefined || hasHoldCode('dependency', youngest.holdReason);
}

/**
 * The older spec that the next task of a place is made from, so that a broken new one spreads no further: the
 * predecessor's; for an empty place the one that others have.
 */
function specToKeep(context: ServiceContext, predecessor: Task | undefined): NewTaskOptions['spec'] {
  if (!context.holdsSpecBack) return undefined;
  if (predecessor === undefined) return context.specBefore;
  return context.isOutdated(predecessor) ? specOf(predecessor) : undefined;
}

/** A place with a live task: leaves one copy, or two while a start-first update waits for the new one. */
function tend(context: ServiceContext, place: Slot, live: readonly Task[], draft: ChangeDraft): SlotCondition {
  retireGone(context, place.tasks, draft);
  const outdated = live.filter((task) => context.isOutdated(task));
  const move = moveAmong(context, live);
  // One that was prepared for a move, which the update has overtaken, must not start beside the task that runs on.
  const isOvertaken = ({ desiredState, specVersion }: Task): boolean =>
    desiredState === 'ready' && specVersion !== context.service.specVersion && outdated.some(isRunning);
  const present = live.filter((task) => !outdated.includes(task) && (move !== undefined || !isOvertaken(task)));
  const stays = (task: Task): boolean => context.departureOf(task) === undefined;
  // Until the one that takes its place runs, a task that is to leave is the one that counts.
  const current = present.find((task) => task === move?.leaving) ?? present.find(stays) ?? present[0];
  const kept = new Set<Task>();
  if (current !== undefined) kept.add(current);
  const bestOutdated = outdated.find((task) => isRunning(task) && stays(task)) ?? outdated[0];
  if (bestOutdated !== undefined && (current === undefined || !isRunning(current))) kept.add(bestOutdated);
  if (move?.successor !== undefined) kept.add(move.successor);
  for (const task of live) {
    if (kept.has(task)) continue;
    // If the copy that stays should fail meanwhile, this one must not stop on its account.
    const staying = current ?? bestOutdated;
    if (staying !== undefined) draft.restsOnTask(staying);
    draft.stop(task, context.departureOf(task)?.reason ?? 'another task occupies its slot');
  }
  const waitUntilMs: number[] = [];
  for (const task of kept) {
    // Nothing starts in the step that stops another: its turn comes when that has ended.
    if (task === move?.successor || live.length > kept.size) continue;
    const atMs = maybePromote(context, place, task, draft);
    if (atMs !== undefined) waitUntilMs.push(atMs);
  }
  const remaining = outdated.filter((task) => kept.has(task));
  const condition = { place, current, outdated: remaining, resting: false, draft, ...move };
  return waitUntilMs.length === 0 ? condition : { ...condition, requeueAtMs: Math.min(...waitUntilMs) };
}

/**
 * A running task that is to leave, and the one that is to take its place, until that runs. What an update is yet to
 * replace leaves with it; where the new spec is held back, it leaves as it is.
 */
function moveAmong(
  context: ServiceContext,
  live: readonly Task[],
): { readonly leaving: Task; readonly successor?: Task } | undefined {
  const leaving = live.find((task) => isRunning(task) && context.departureOf(task) !== undefined);
  const successor = live.find((task) => context.departureOf(task) === undefined);
  if (leaving === undefined || (successor !== undefined && isRunning(successor))) return undefined;
  // Beside a third one, as an update makes it, there is no room for a move.
  if (live.length > (successor === undefined ? 1 : 2)) return undefined;
  const leavesAsItIs = !context.isOutdated(leaving) || context.holdsSpecBack;
  if (successor === undefined) return leavesAsItIs ? { leaving } : undefined;
  const isWanted = !context.isOutdated(successor) || (context.isOutdated(leaving) && context.holdsSpecBack);
  return isWanted ? { leaving, successor } : undefined;
}

/** Lets a prepared task start when its time has come. Else tells when to ask again; undefined: on a store event. */
function maybePromote(context: ServiceContext, place: Slot, task: Task, draft: ChangeDraft): number | undefined {
  if (task.desiredState !== 'ready') return undefined;
  const notBeforeMs = task.startNotBeforeMs ?? task.meta.createdAtMs;
  if (hasHoldCode('dependency', task.holdReason) && context.startHold !== undefined) {
    if (task.holdReason !== context.startHold) draft.hold(task, context.startHold);
    return undefined;
  }
  if (task.startNotBeforeMs !== undefined && context.now < notBeforeMs) return notBeforeMs;
  const stopping = place.tasks.filter((other) => other !== task && context.isStopping(other));
  // Of these there must never be two: the end of one is waited for however long it takes.
  if (stopping.some((other) => other.spec.fenceAfterMs !== undefined)) return undefined;
  const graceMs = Math.max(0, ...stopping.map((other) => resolveStopGracePeriodMs(other.spec)));
  const waitEndMs = notBeforeMs + graceMs + PREDECESSOR_WAIT_MAX_MS;
  if (stopping.length > 0 && context.now < waitEndMs) return waitEndMs;
  draft.promote(
    task,
    stopping.length > 0 ? 'the previous task is taking too long to stop' : 'the previous task has stopped',
  );
  return undefined;
}

/**
 * Tasks that should run but have ended or may not stay where they are are told to stop, which settles them. An ended
 * one says why its successor is yet to come, if that is held back.
 */
function retireGone(context: ServiceContext, tasks: readonly Task[], draft: ChangeDraft, hold?: string): void {
  for (const task of tasks) {
    if (isOrderedToStop(task) || context.isLive(task)) continue;
    const eviction = context.evictionReason(task);
    if (isTerminal(task.status.state) || eviction === undefined) {
      if (hold !== undefined && isTerminal(task.status.state))
        draft.stopWithHold(task, `it is ${task.status.state}`, hold);
      else draft.stop(task, `it is ${task.status.state}`);
      continue;
    }
    draft.restsOnNode(task.nodeId, context.nodeOf(task)).stop(task, eviction);
  }
}

function vacate(context: ServiceContext, place: Slot, draft: ChangeDraft): void {
  for (const task of place.tasks) {
    if (place.purpose === 'stop') {
      if (!isOrderedToStop(task)) draft.stop(task, place.reason);
    } else if (isTerminal(task.status.state) || context.hasLostNode(task)) {
      draft.delete(task, place.reason);
    } else if (task.desiredState !== 'remove') {
      draft.forget(task, place.reason);
    }
  }
  if (draft.isEmpty) return;
  draft.restsOnService(context.service);
  if (place.nodeId !== '') draft.restsOnNode(place.nodeId, context.view.get('node', place.nodeId));
}
