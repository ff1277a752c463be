import { inSteps, pauseAfter, type Steps } from '@skep/base';
import { deepEqual } from '@skep/objects';
import { failedIfUnresolved } from '../node-loss/unknown-outcome.ts';
import { makeTask } from '../slots/new-task.ts';
import { failByAnswers, failUpdate } from './fail-update.ts';
import { isReturning } from './old-version.ts';
import { OverlapRoom } from './overlap-room.ts';
import type { SlotCondition } from '../slots/slot-step.ts';
import type { ChangeDraft, PlanBuilder } from '../plan.ts';
import { needsPrepull, stepPrepull } from './prepull.ts';
import { Rollout } from './rollout.ts';
import { rollbackTarget } from './service-versions.ts';
import { hasHoldCode, hasUnknownOutcome, holdReason } from '../hold.ts';
import { isRunning, isUnassigned, type ServiceContext } from '../task-condition.ts';
import { completeRollback, inProgressMessage, moveUpdate, startPrepull, startUpdate } from './update-status.ts';
import { judgeAnswers } from '../verdicts/judge-answers.ts';
import type { AnswerSource } from '../verdicts/observed-answers.ts';
import { pinsOf } from '../volumes/pinned-volumes.ts';

/** How often the new tasks' HTTP error counts are checked. They are not in the store, so no event announces them. */
const ANSWERS_CHECK_MS = 1_000;
const ANSWERS_HOLD = holdReason('answers', 'new tasks answer with 5xx; checking whether that lasts');

/**
 * One step of a rolling update. All its state is in the store (see Rollout), so it resumes after a leader change. It
 * fails when too many of its tasks fail or answer with errors, or when it misses the progress deadline.
 *
 *      (slots out of date)                     all changed, watched for `monitor`
 *   ──► updating ──────────────────────────────────────────────────► completed
 *         │  ▲  canaries changed, watched ──► canary ──(promote)──► updating
 *         │  └─(resume)─ paused ◄── failed: pause, or an operator
 *         └─ failed: rollback, or an operator ──► rollback-started ──► rollback-completed
 *                                                  │  ▲
 *                                      failed, or ─┘  └─(resume)─ rollback-paused
 *                                      an operator
 *
 * An update or rollback that changes the image first waits for nodes to pull it (see stepPrepull). A paused one waits
 * for the user to resume it, abort it, or change the spec.
 *
 * Returns a draft if the service itself changes. Other changes that depend on the service would conflict with it, so
 * they wait for the next run. Otherwise the update adds to the slots' own drafts.
 */
export function* stepUpdate(
  context: ServiceContext,
  conditions: readonly SlotCondition[],
  plan: PlanBuilder,
  answers: AnswerSource | undefined,
): Steps<ChangeDraft | undefined> {
  const { service } = context;
  if (context.isPaused) return undefined;
  const filled = conditions.filter(({ slot }) => slot.purpose === 'fill');
  const rollout = new Rollout(context, filled, plan);
  const status = service.updateStatus;
  const state = status?.state;
  if (status === undefined || (state !== 'updating' && state !== 'rollback-started' && state !== 'canary')) {
    if (rollout.due.length === 0) return undefined;
    return startUpdate(context, needsPrepull(context, rollout));
  }
  const { isRollback } = rollout;
  const failure = rollout.failure();
  if (failure !== undefined) return failUpdate(context, rollsBack(context, rollout), failure);
  const verdict = answers && judgeAnswers(context.view, service, answers);
  if (verdict?.kind === 'failed') return failByAnswers(context, rollsBack(context, rollout), verdict);
  if (verdict !== undefined) plan.requeueAt(context.now + ANSWERS_CHECK_MS);
  if (state === 'canary') return undefined;
  if (status.prepulling === true) return stepPrepull(context, rollout, plan);
  if (isRollback && status.prepulledAtMs === undefined && needsPrepull(context, rollout)) return startPrepull(service);
  const stall = rollout.stall();
  if (stall !== undefined)
    return failUpdate(context, rollsBack(context, rollout), stall, { holdReason: rollout.stallHold });
  yield* pauseAfter(filled);
  if (rollout.room > 0) {
    // A rollback does not wait for dependencies, because it returns to a spec that has run before.
    const hold = (isRollback ? undefined : context.dependencyHold) ?? rollout.volumeHold;
    if (hold !== status.holdReason) {
      const reasons = { failureReason: status.failureReason, failedPaths: status.failedPaths, holdReason: hold };
      return moveUpdate(context, state, hold ?? inProgressMessage(service), reasons);
    }
    if (hold !== undefined) return undefined;
    yield* replaceSome(context, rollout);
    return undefined;
  }
  const isHeld = hasHoldCode('answers', status.holdReason);
  if (verdict?.kind === 'suspect') {
    return isHeld ? undefined : moveUpdate(context, state, ANSWERS_HOLD, { holdReason: ANSWERS_HOLD });
  }
  if (!rollout.hasMonitorPeriodEnded())
    return isHeld ? moveUpdate(context, state, inProgressMessage(service)) : undefined;
  if (rollout.isCanary && rollout.filled.length > 0) {
    return moveUpdate(context, 'canary', 'canary tasks are running; the update is waiting for promotion');
  }
  return isRollback
    ? completeRollback(context, status.failureReason)
    : moveUpdate(context, 'completed', 'update completed');
}

/**
 * Whether a failed update is rolled back. For work that runs once, a rollback starts another run, so there is none if a
 * task may still be running, or if it would repeat the forced run that has just failed.
 */
function rollsBack({ service, runsOnce }: ServiceContext, { config, filled }: Rollout): boolean {
  if (config.failureAction !== 'rollback') return false;
  if (!runsOnce) return true;
  const { task } = service.spec;
  const former = rollbackTarget(service, { replacesTasks: true })?.spec.task;
  const isRerun = deepEqual({ ...former, forceUpdate: task.forceUpdate }, task);
  return !isRerun && !filled.some(({ slot }) => hasUnknownOutcome(slot.tasks[0]));
}

function* replaceSome(context: ServiceContext, rollout: Rollout): Steps<void> {
  const { config, due, room } = rollout;
  const free = config.parallelism === 0 ? room : Math.min(room, config.parallelism - rollout.unsettledCount());
  const overlapRoom = config.order === 'start-first' && !context.runsOnce ? new OverlapRoom(context) : undefined;
  yield* inSteps(inUpdateOrder(context, due).slice(0, Math.max(0, free)), (condition) => {
    // A slot that already has a change in this run is handled in the next.
    if (!condition.draft.isEmpty) return;
    replace(context, condition, overlapRoom?.canOverlap(condition) === true);
  });
}

/** Slots without a serving task come first, since replacing them costs nothing. Then those whose task must move. */
function inUpdateOrder(context: ServiceContext, due: readonly SlotCondition[]): SlotCondition[] {
  const turnOf = ({ outdated }: SlotCondition): number => {
    if (!outdated.some((task) => context.worthOf(task) > 0)) return 0;
    return outdated.some((task) => context.departureOf(task) !== undefined) ? 1 : 2;
  };
  return [0, 1, 2].flatMap((turn) => due.filter((condition) => turnOf(condition) === turn));
}

/** Replaces a slot's outdated tasks. With `mayOverlap`, the new task may start before the old one stops. */
function replace(context: ServiceContext, { slot, outdated, draft }: SlotCondition, mayOverlap: boolean): void {
  const { service, view } = context;
  const returning = outdated.filter((task) => isReturning(context, task, slot.tasks));
  // Whether the volume's node has room for both is known only after its move or backup.
  if (returning.some((task) => pinsOf(view, task).some(({ operation }) => operation?.stopsUsers))) return;
  const staying = mayOverlap ? [...outdated.filter(isRunning), ...returning] : [];
  const overlaps = staying.length > 0;
  for (const task of outdated) if (!staying.includes(task)) draft.stop(task, 'the service was updated');
  const [newest] = slot.tasks;
  const isBlocked =
    (!overlaps && outdated.some((task) => !isUnassigned(task))) || slot.tasks.some((task) => context.isStopping(task));
  const task = makeTask(context, {
    slot,
    desiredState: isBlocked ? 'ready' : 'running',
    overlaps,
    ...(newest === undefined ? {} : { replaces: newest }),
  });
  draft.requireService(service).create(failedIfUnresolved(context, task), 'the service was updated');
}
