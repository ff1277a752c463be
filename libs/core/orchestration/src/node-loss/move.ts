import type { Task } from '@skep/contracts';
import { compareTaskStates, resolveUpdateConfig } from '@skep/objects';
import { makeTask, type NewTaskOptions } from '../slots/new-task.ts';
import type { SlotCondition } from '../slots/slot-step.ts';
import type { PlanBuilder } from '../plan.ts';
import { computeRestart } from '../slots/restart.ts';
import { isRunning, isUnassigned, type ServiceContext, specOf } from '../task-condition.ts';

/** The maximum number of concurrent moves in one service. */
const MOVES_UNDER_WAY_MAX = 10;

/** A slot whose task is to leave its node gracefully, because of rebalancing, a gradual drain or an evacuation. */
interface Move {
  readonly condition: SlotCondition;
  readonly leaving: Task;
  /** The task that will replace it, once created. */
  readonly successor: Task | undefined;
}

/**
 * Moves tasks to other nodes gracefully. The successor is prepared while the old task runs. They are then swapped in
 * the service's update order, as far as its disruption policy allows. An evacuation is always start-first.
 *
 *      successor prepared ──► start-first: it starts ──► serves ──► the old one is stopped
 *                        └──► stop-first, when the policy allows: the old one is stopped ──► it starts
 */
export function stepMoves(context: ServiceContext, conditions: readonly SlotCondition[], plan: PlanBuilder): void {
  const filled = conditions.filter(({ slot }) => slot.purpose === 'fill');
  const moves = filled.flatMap((condition): Move[] => {
    const { leaving, successor } = condition;
    return leaving === undefined ? [] : [{ condition, leaving, successor }];
  });
  if (moves.length === 0) return;
  const allowance = new Allowance(context, filled);
  let underWay = moves.filter(({ successor }) => successor !== undefined).length;
  for (const move of moves) {
    // A slot that already has a change in this run is handled in the next.
    if (!move.condition.draft.isEmpty) continue;
    if (move.successor !== undefined) swapTasks(context, move, move.successor, allowance);
    else if (underWay < MOVES_UNDER_WAY_MAX && beginMove(context, move, plan)) underWay += 1;
  }
}

/** How many more tasks of the service may become unavailable because of moves. */
class Allowance {
  private left: number;

  constructor(context: ServiceContext, filled: readonly SlotCondition[]) {
    const limit = context.service.spec.disruption?.maxUnavailable ?? Number.POSITIVE_INFINITY;
    const worths = filled.map(({ slot }) =>
      Math.max(-1, ...slot.tasks.filter((task) => context.isLive(task)).map((task) => context.worthOf(task))),
    );
    // Slots are compared with the best one, so that a port that is closed on every replica does not block moves.
    const best = worths.reduce((most, worth) => Math.max(most, worth), 0);
    const missing = worths.filter((worth) => worth < best);
    this.left = limit - missing.length;
  }

  take(): boolean {
    if (this.left <= 0) return false;
    this.left -= 1;
    return true;
  }
}

/** Creates the successor of a task that is to move. Returns false if it creates none. */
function beginMove(context: ServiceContext, { condition, leaving }: Move, plan: PlanBuilder): boolean {
  const { slot, draft } = condition;
  const departure = context.departureOf(leaving);
  if (departure === undefined) return false;
  const { relocation } = leaving;
  // An outdated task moves only while the new spec is held back, so its successor keeps the old spec.
  const spec = context.isOutdated(leaving) ? specOf(leaving) : undefined;
  const [newest] = slot.tasks;
  // Each evacuation makes an attempt of its own, even if the restart policy has given up on an earlier one.
  const sinceMs = context.nodeOf(leaving)?.evacuation?.startedAtMs ?? 0;
  if (newest !== undefined && newest.replacesTaskId === leaving.id && newest.meta.createdAtMs >= sinceMs) {
    // An earlier successor has ended. A move to a specific node is given up, while a drain retries.
    if (relocation !== undefined && departure.nodeId !== '') {
      draft.cancelMove(leaving, `its replacement is ${newest.status.state}`);
      return false;
    }
    const verdict = computeRestart(context, [newest], spec?.version ?? context.service.specVersion);
    const notBeforeMs = verdict.kind === 'start' ? verdict.notBeforeMs : Number.POSITIVE_INFINITY;
    if (notBeforeMs > context.now) {
      if (notBeforeMs !== Number.POSITIVE_INFINITY) plan.requeueAt(notBeforeMs);
      return false;
    }
  }
  const options: NewTaskOptions = {
    slot: { ...slot, nodeId: departure.nodeId },
    desiredState: 'ready',
    replaces: leaving,
    restarts: leaving.restarts,
    spec,
  };
  const task = makeTask(context, options);
  const isTargeted = relocation !== undefined && departure.nodeId !== '';
  draft.requireService(context.service).requireTask(leaving);
  draft.create(isTargeted ? { ...task, relocation } : task, departure.reason);
  return true;
}

function swapTasks(context: ServiceContext, move: Move, successor: Task, allowance: Allowance): void {
  const { condition, leaving } = move;
  const { draft } = condition;
  const departure = context.departureOf(leaving);
  if (departure === undefined || successor.desiredState !== 'ready') return;
  if (departure.nodeId !== '' && isUnassigned(successor) && successor.status.error !== '') {
    // The target node no longer has room, so cancel the move and leave the task where it runs.
    draft.stop(successor, 'there is no longer room for it').cancelMove(leaving, successor.status.error);
    return;
  }
  if (compareTaskStates(successor.status.state, 'ready') < 0) return;
  // A task with fencing must never run twice, so it always stops first.
  const { order } = resolveUpdateConfig(context.service.spec.update);
  const isStartFirst =
    (order === 'start-first' || context.isEvacuated(leaving)) && leaving.spec.fenceAfterMs === undefined;
  if (isStartFirst && isRunning(leaving)) {
    // An earlier task of the slot may still be stopping. Starting now would make three containers.
    if (!condition.slot.tasks.some((task) => context.isStopping(task))) draft.promote(successor, departure.reason);
  } else if (!isRunning(leaving) || allowance.take()) draft.requireTask(successor).stop(leaving, departure.reason);
}
