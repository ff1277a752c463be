import { assert, assertNever } from '@skep/base';
import { isJob, isTerminal } from '@skep/objects';
import type { StoreView } from '@skep/store';
import { computeDependencyHold } from './dependency.ts';
import { globalSlots } from './global.ts';
import { computeJob } from './jobs/compute-job.ts';
import { stepMoves } from './move.ts';
import type { Slot } from './slot.ts';
import { type SlotCondition, stepSlot } from './slot-step.ts';
import { ChangeDraft, NEW_TASKS_PER_CHANGE_MAX, PlanBuilder, type ServicePlan } from './plan.ts';
import { reap } from './reaper.ts';
import { replicatedSlots } from './replicated.ts';
import { ServiceContext } from './task-condition.ts';
import { stepUpdate } from './update.ts';

/**
 * Which tasks of a service should be created, started, stopped and deleted now. Also for a service that is gone: its
 * tasks are stopped and forgotten.
 *
 * To be asked whenever the service, one of its tasks, a node or the cluster has changed, and at `requeueAtMs`. Asking
 * more often does no harm. Every change carries the versions of what it rests on, so a plan that comes too late is
 * refused and computed again.
 *
 * `newId` gives ids that no object has had.
 */
export function computeService(view: StoreView, serviceId: string, now: number, newId: () => string): ServicePlan {
  const service = view.get('service', serviceId);
  if (service === undefined) return computeRemovedService(view, serviceId);
  const context = new ServiceContext(view, service, now, newId, computeDependencyHold(view, service));
  const plan = isJob(service.spec.mode) ? computeJob(context) : computePlaces(context);
  const { wakeAtMs } = context;
  if (wakeAtMs === undefined) return plan;
  return { ...plan, requeueAtMs: Math.min(plan.requeueAtMs ?? wakeAtMs, wakeAtMs) };
}

function computePlaces(context: ServiceContext): ServicePlan {
  const plan = new PlanBuilder();
  const places = placesOf(context);
  const conditions = places.map((place) => stepSlot(context, place));
  const serviceDraft = stepUpdate(context, conditions, plan);
  if (serviceDraft !== undefined) plan.add(serviceDraft);
  if (serviceDraft === undefined) stepMoves(context, conditions, plan);
  addPlaces(conditions, serviceDraft !== undefined, plan);
  // A task that a refused or postponed draft touches is left alone too: its turn comes in a later run.
  const touched = new Set(
    places.flatMap((place, index) =>
      place.tasks.filter((task) => conditions[index]?.draft.touches(task.id)).map((task) => task.id),
    ),
  );
  reap(context, places, touched, plan);
  return plan.build();
}

function placesOf(context: ServiceContext): Slot[] {
  const { mode } = context.service.spec;
  switch (mode.kind) {
    case 'replicated':
      return replicatedSlots(context);
    case 'global':
      return globalSlots(context);
    case 'replicated-job':
    case 'global-job':
      assert(false, 'a job has runs rather than places');
      break;
    default:
      return assertNever(mode, 'service mode');
  }
}

/** First tasks of empty places go many to a change; every other place has a change of its own. */
function addPlaces(conditions: readonly SlotCondition[], serviceChanges: boolean, plan: PlanBuilder): void {
  let fresh = new ChangeDraft();
  for (const { place, draft, requeueAtMs } of conditions) {
    if (requeueAtMs !== undefined) plan.requeueAt(requeueAtMs);
    if (draft.isEmpty || (serviceChanges && draft.dependsOnService)) continue;
    if (place.tasks.length > 0) {
      plan.add(draft);
      continue;
    }
    fresh.absorb(draft);
    if (fresh.actionCount < NEW_TASKS_PER_CHANGE_MAX) continue;
    plan.add(fresh);
    fresh = new ChangeDraft();
  }
  plan.add(fresh);
}

function computeRemovedService(view: StoreView, serviceId: string): ServicePlan {
  const plan = new PlanBuilder();
  for (const task of view.tasksOfService(serviceId)) {
    const draft = new ChangeDraft();
    const node = task.nodeId === '' ? undefined : view.get('node', task.nodeId);
    const lost = task.nodeId !== '' && (node === undefined || node.status.state === 'down');
    const reason = 'its service was removed';
    if (isTerminal(task.status.state) || lost) draft.delete(task, reason);
    else if (task.desiredState !== 'remove') draft.forget(task, reason);
    plan.add(draft);
  }
  return plan.build();
}
