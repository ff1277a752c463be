// A restore stops its stack, or the services that depend on its volumes, so that none runs on across the swap.
import type { Service } from '@skep/contracts';
import { isJob, isTerminal } from '@skep/objects';
import type { StoreView } from '@skep/store';
import { isUnresolved } from '../node-loss/unknown-outcome.ts';
import { ChangeDraft, PlanBuilder, type ServicePlan } from '../plan.ts';
import { isOrderedToStop } from '../task-condition.ts';

/** Stops the service's tasks, and creates none. */
export function computeStoppedService(view: StoreView, { id, spec }: Service): ServicePlan {
  const plan = new PlanBuilder();
  for (const task of view.tasksOfService(id)) {
    // A job's run takes note of its ended tasks afterwards.
    if (isOrderedToStop(task) || isUnresolved(view, task) || (isJob(spec.mode) && isTerminal(task.status.state)))
      continue;
    plan.add(new ChangeDraft().stop(task, 'the data that it needs is being restored'));
  }
  return plan.build();
}
