import type { Task } from '@skep/contracts';
import { compareTaskStates, resolveUpdateConfig } from '@skep/objects';
import { makeTask, type NewTaskOptions } from './new-task.ts';
import type { SlotCondition } from './slot-step.ts';
import type { PlanBuilder } from './plan.ts';
import { computeRestart } from './restart.ts';
import { isRunning, isUnassigned, type ServiceContext, specOf } from './task-condition.ts';

/** Places of one service that are moved at the same time, at the most. */
const MOVES_UNDER_WAY_MAX = 10;

/** A place whose task is to leave its node, before its time there is over. */
interface Move {
  readonly condition: SlotCondition;
  readonly leaving: Task;
  /** What is to take its place. */
  readonly successor: Task | undefined;
}

/**
 * Takes tasks that are to leave their nodes elsewhere without haste. The new one is prepared while the old one runs;
 * then they change places in the order of the service's updates, as far as its disruption policy allows.
 *
 *      successor prepared ──► start-first: it starts ──► runs ──► the old one is stopped
 *                        └──► stop-first, when the policy allows: the old one is stopped ──► it starts
 */
export function stepMoves(context: ServiceContext, conditions: readonly SlotCondition[], plan: PlanBuilder): void {
  const filled = conditions.filter(({ place }) => place.purpose === 'fill');
  const moves = filled.flatMap((condition): Move[] => {
    const { leaving, successor } = condition;
    return leaving === undefined ? [] : [{ condition, leaving, successor }];
  });
  if (moves.length === 0) return;
  const allowance = new Allowance(context, filled);
  let underWay = moves.filter(({ successor }) => successor !== undefined).length;
  for (const move of moves) {
    // A place that is busy with something else takes its turn in the next run.
    if (!move.condition.draft.isEmpty) continue;
    if (move.successor !== undefined) changePlaces(context, move, move.successor, allowance);
    else if (underWay < MOVES_UNDER_WAY_MAX && beginMove(context, move, plan)) underWay += 1;
  }
}

/** How many more tasks of the service may be missing for the sake of moves. */
class Allowance {
  private left: number;

  constructor(context: ServiceContext, filled: readonly SlotCondition[]) {
    const limit = context.service.spec.disruption?.maxUnavailable ?? Number.POSITIVE_INFINITY;
    const missing = filled.filter(({ place }) => !place.tasks.some((task) => isRunning(task) && context.isLive(task)));
    this.left = limit - missing.length;
  }

  take(): boolean {
    if (this.left <= 0) return false;
    this.left -= 1;
    return true;
  }
}

/** False when there is nothing to begin. */
function beginMove(context: ServiceContext, { condition, leaving }: Move, plan: PlanBuilder): boolean {
  const { place, draft } = condition;
  const departure = context.departureOf(leaving);
  if (departure === undefined) return false;
  const { relocation } = leaving;
  // Only where the new spec is held back do those of an older one move.
  const spec = context.isOutdated(leaving) ? specOf(leaving) : undefined;
  const [youngest] = place.tasks;
  if (youngest !== undefined && youngest.replacesTaskId === leaving.id) {
    // It has been tried.
    if (relocation !== undefined && departure.nodeId !== '') {
      draft.keepWhereItIs(leaving, `its replacement is ${youngest.status.state}`);
      return false;
    }
    const verdict = computeRestart(context, [youngest], spec?.version ?? context.service.specVersion);
    const notBeforeMs = verdict.kind === 'start' ? verdict.notBeforeMs : Number.POSITIVE_INFINITY;
    if (notBeforeMs > context.now) {
      if (notBeforeMs !== Number.POSITIVE_INFINITY) plan.requeueAt(notBeforeMs);
      return false;
    }
  }
  const options: NewTaskOptions = {
    place: { ...place, nodeId: departure.nodeId },
    desiredState: 'ready',
    replaces: leaving,
    restarts: leaving.restarts,
    spec,
  };
  const task = makeTask(context, options);
  const isTargeted = relocation !== undefined && departure.nodeId !== '';
  draft.restsOnService(context.service).restsOnTask(leaving);
  draft.create(isTargeted ? { ...task, relocation } : task, departure.reason);
  return true;
}

function changePlaces(context: ServiceContext, move: Move, successor: Task, allowance: Allowance): void {
  const { condition, leaving } = move;
  const { draft } = condition;
  const departure = context.departureOf(leaving);
  if (departure === undefined || successor.desiredState !== 'ready') return;
  if (departure.nodeId !== '' && isUnassigned(successor) && successor.status.error !== '') {
    // The room that was seen there is gone; where the task is it runs.
    draft.stop(successor, 'there is no longer room for it').keepWhereItIs(leaving, successor.status.error);
    return;
  }
  if (compareTaskStates(successor.status.state, 'ready') < 0) return;
  // Of a task that stops itself when it is cut off there must never be two.
  const isStartFirst =
    resolveUpdateConfig(context.service.spec.update).order === 'start-first' && leaving.spec.fenceAfterMs === undefined;
  if (isStartFirst && isRunning(leaving)) {
    // A predecessor of both may still run, on a node that can't be heard of: there would be three.
    if (!condition.place.tasks.some((task) => context.isStopping(task))) draft.promote(successor, departure.reason);
  } else if (!isRunning(leaving) || allowance.take()) draft.restsOnTask(successor).stop(leaving, departure.reason);
}
