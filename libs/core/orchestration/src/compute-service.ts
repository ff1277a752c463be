import { atOnce, inSteps, mapInSteps, pauseAfter, type Steps } from '@skep/base';
import { isJob, isTerminal } from '@skep/objects';
import type { StoreView } from '@skep/store';
import { computeDependencyHold } from './dependencies/dependency.ts';
import { computeRestoreHold } from './dependencies/restore-hold.ts';
import { globalSlots } from './slots/global.ts';
import { computeJob } from './jobs/compute-job.ts';
import { stepMoves } from './node-loss/move.ts';
import { type SlotCondition, stepSlot } from './slots/slot-step.ts';
import { ChangeDraft, NEW_TASKS_PER_CHANGE_MAX, PlanBuilder, type ServicePlan } from './plan.ts';
import { reap } from './slots/reaper.ts';
import { replicatedSlots } from './slots/replicated.ts';
import { ServiceContext } from './task-condition.ts';
import {
  awaitsStoppingCopy,
  computeUnknownOutcomes,
  failRemovedTask,
  isUnresolved,
  stoppedAtMs,
} from './node-loss/unknown-outcome.ts';
import { computeInterruptions } from './node-loss/interrupted-run.ts';
import { stepUpdate } from './updates/update.ts';
import { Moment, type Timeline } from './time-repair/timeline.ts';
import type { AnswerSource } from './verdicts/observed-answers.ts';
import { restoresRestarting } from './volumes/pinned-volumes.ts';
import { computeStoppedService } from './volumes/stack-restore.ts';

/** What only the leader knows. Without `answers`, an update is judged by its tasks alone. */
export interface LeaderKnowledge {
  readonly timeline?: Timeline | undefined;
  readonly answers?: AnswerSource | undefined;
}

/**
 * Computes which tasks of a service to create, start, stop and delete now. If the service was removed, its tasks are
 * stopped and deleted.
 *
 * Call it whenever the service, one of its tasks, a node or the cluster changes, and at `requeueAtMs`. Extra calls are
 * harmless. Every change has version preconditions on the objects that it depends on, so a stale plan is rejected and
 * computed again.
 *
 * `newId` must return IDs that no object has ever had.
 */
export function computeService(
  view: StoreView,
  serviceId: string,
  now: number,
  newId: () => string,
  leader: LeaderKnowledge = {},
): ServicePlan {
  return atOnce(computeServiceInSteps(view, serviceId, now, newId, leader));
}

/**
 * The same in steps, of which a service with fewer than a thousand tasks takes one. The store may change between steps:
 * the preconditions then reject what was decided on an outdated object, as they do for a plan that arrives late.
 */
export function* computeServiceInSteps(
  view: StoreView,
  serviceId: string,
  now: number,
  newId: () => string,
  leader: LeaderKnowledge = {},
): Steps<ServicePlan> {
  const service = view.get('service', serviceId);
  const moment = new Moment(now, leader.timeline);
  if (service === undefined) return yield* computeRemovedService(view, serviceId, moment);
  if (restoresRestarting(view, service).some(({ stopsUsers }) => stopsUsers))
    return computeStoppedService(view, service);
  const { timeline } = moment;
  const dependencyHold =
    computeRestoreHold(view, service) ?? computeDependencyHold(timeline.convertView(view), timeline.convert(service));
  const context = new ServiceContext(view, service, now, newId, { dependencyHold, timeline });
  const plan = awaitsStoppingCopy(context)
    ? new PlanBuilder().build()
    : (computeUnknownOutcomes(context) ??
      computeInterruptions(context) ??
      (yield* isJob(service.spec.mode) ? computeJob(context) : computeSlots(context, leader.answers)));
  const { wakeAtMs } = context;
  if (wakeAtMs === undefined) return plan;
  return { ...plan, requeueAtMs: Math.min(plan.requeueAtMs ?? wakeAtMs, wakeAtMs) };
}

function* computeSlots(context: ServiceContext, answers: AnswerSource | undefined): Steps<ServicePlan> {
  const plan = new PlanBuilder();
  const slots = context.service.spec.mode.kind === 'global' ? globalSlots(context) : yield* replicatedSlots(context);
  const conditions = yield* mapInSteps(slots, (slot) => stepSlot(context, slot));
  const serviceDraft = yield* stepUpdate(context, conditions, plan, answers);
  yield* pauseAfter(slots);
  if (serviceDraft !== undefined) plan.add(serviceDraft);
  if (serviceDraft === undefined) stepMoves(context, conditions, plan);
  yield* addSlotDrafts(conditions, serviceDraft !== undefined, plan);
  // The reaper skips every task that a draft touches, even a postponed draft. A later run reaps it.
  const touched = new Set<string>();
  yield* inSteps(conditions, ({ slot, draft }) => {
    for (const { id } of slot.tasks) if (draft.touches(id)) touched.add(id);
  });
  yield* reap(context, slots, touched, plan);
  return plan.build();
}

/** Adds the slots' drafts to the plan. Drafts for empty slots are batched. Every other slot gets its own change. */
function* addSlotDrafts(conditions: readonly SlotCondition[], serviceChanges: boolean, plan: PlanBuilder): Steps<void> {
  let fresh = new ChangeDraft();
  yield* inSteps(conditions, ({ slot, draft, requeueAtMs }) => {
    if (requeueAtMs !== undefined) plan.requeueAt(requeueAtMs);
    if (draft.isEmpty || (serviceChanges && draft.dependsOnService)) return;
    if (slot.tasks.length > 0) {
      plan.add(draft);
      return;
    }
    fresh.absorb(draft);
    if (fresh.actionCount < NEW_TASKS_PER_CHANGE_MAX) return;
    plan.add(fresh);
    fresh = new ChangeDraft();
  });
  plan.add(fresh);
}

/** Stops and deletes the tasks that a removed service has left. */
export function* computeRemovedService(view: StoreView, serviceId: string, moment: Moment): Steps<ServicePlan> {
  const plan = new PlanBuilder();
  yield* inSteps(view.tasksOfService(serviceId), (task) => {
    const draft = new ChangeDraft();
    // It stays until its node is back or removed, so that a new service of its name is refused.
    if (isUnresolved(view, task) || failRemovedTask(view, task, draft, moment)) return plan.add(draft);
    const dueAtMs = stoppedAtMs(view, task, moment);
    if (dueAtMs > moment.now) return plan.requeueAt(dueAtMs);
    const node = task.nodeId === '' ? undefined : view.get('node', task.nodeId);
    const lost = task.nodeId !== '' && (node === undefined || node.status.state === 'down');
    const reason = 'its service was removed';
    if (isTerminal(task.status.state) || lost) draft.delete(task, reason);
    else if (task.desiredState !== 'remove') draft.forget(task, reason);
    plan.add(draft);
  });
  return plan.build();
}
