// A renamed service looks like a new one. The API stores which services it comes after: see decision 44.
import type { Service, Task } from '@skep/contracts';
import { isTerminal, resolveRestartPolicy, runsOnce } from '@skep/objects';
import type { StoreView } from '@skep/store';
import { activeRuns, NO_RUNS } from '../jobs/job-status.ts';
import { isUnresolved } from '../node-loss/unknown-outcome.ts';

/** The service that may be doing this one's work under a former name, and what to do about that. */
export function findFormerName(
  view: StoreView,
  service: Service,
): { readonly service: string; readonly text: string } | undefined {
  const formerIds = service.runOrder?.afterServiceIds ?? [];
  if (formerIds.length === 0 || !runsOnce(service, view.list('service'))) return undefined;
  const removed = formerIds
    .flatMap((id) => (view.get('service', id) === undefined ? view.tasksOfService(id) : []))
    .find((task) => isUnfinished(view, task))?.serviceName;
  if (removed)
    return { service: removed, text: `waiting for the removed service ${removed}, which may still be running` };
  const name = formerIds
    .flatMap((id) => view.get('service', id) ?? [])
    .filter((former) => !former.runOrder?.besideServiceIds.includes(service.id))
    .find((former) => runsOnce(former, view.list('service')) && isAtWork(view, former))?.spec.annotations.name;
  if (name === undefined) return undefined;
  const text =
    `waiting for service ${name}, which runs once too and has left the file. To end the wait, remove it with ` +
    '"swarmctl service rm", or deploy both from one file';
  return { service: name, text };
}

/** Whether work that ends is running, is about to run, or may be running on a lost node. */
export function isAtWork(view: StoreView, { id, jobStatus = NO_RUNS }: Service): boolean {
  return activeRuns(jobStatus).length > 0 || view.tasksOfService(id).some((task) => isUnfinished(view, task));
}

function isUnfinished(view: StoreView, task: Task): boolean {
  if (task.stranded === true) return false;
  const ends = task.jobIteration !== undefined || resolveRestartPolicy(task.spec).condition !== 'any';
  return ends && (!isTerminal(task.status.state) || isUnresolved(view, task));
}
