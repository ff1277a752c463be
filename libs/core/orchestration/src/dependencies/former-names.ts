// A deploy without pruning leaves a renamed service under both names. The API stores which one waits: see decision 42.
import type { Service, Task } from '@skep/contracts';
import { isTerminal, resolveRestartPolicy } from '@skep/objects';
import type { StoreView } from '@skep/store';
import { activeRuns, NO_RUNS } from '../jobs/job-status.ts';
import { isUnresolved } from '../node-loss/unknown-outcome.ts';

/** The service that may be doing this one's work under a former name, and what to do about that. */
export function findFormerName(
  view: StoreView,
  service: Service,
): { readonly service: string; readonly text: string } | undefined {
  for (const id of service.runOrder?.afterServiceIds ?? []) {
    const former = view.get('service', id);
    if (former === undefined) {
      const name = view.tasksOfService(id).find((task) => isUnfinished(view, task))?.serviceName;
      if (name) return { service: name, text: `waiting for the removed service ${name}, which may still be running` };
    } else if (!former.runOrder?.besideServiceIds.includes(service.id) && hasWorkLeft(view, former, service)) {
      const { name } = former.spec.annotations;
      const text =
        `waiting for service ${name}, which is not in its file and may be doing the same work. If this service ` +
        `replaces it, run "swarmctl service rm ${name}". To run both at once, deploy them from one file`;
      return { service: name, text };
    }
  }
  return undefined;
}

/** Two schedules would repeat the work each time, even if their runs took turns. */
function hasWorkLeft(view: StoreView, former: Service, { spec }: Service): boolean {
  const { schedule } = former.spec;
  return (spec.schedule !== undefined && schedule !== undefined && !schedule.suspend) || isAtWork(view, former);
}

/** Whether work that ends is running, is about to run, or may be running on a lost node. */
export function isAtWork(view: StoreView, { id, jobStatus = NO_RUNS }: Service): boolean {
  return activeRuns(jobStatus).length > 0 || view.tasksOfService(id).some((task) => isUnfinished(view, task));
}

function isUnfinished(view: StoreView, task: Task): boolean {
  if (resolveRestartPolicy(task.spec).condition === 'any' || task.stranded === true) return false;
  return !isTerminal(task.status.state) || isUnresolved(view, task);
}
