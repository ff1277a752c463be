// A deploy without pruning leaves a renamed service under both names. The API stores their order: see decision 42.
import type { Service, Task } from '@skep/contracts';
import { endsByItself, isJob, isTerminal, resolveRestartPolicy } from '@skep/objects';
import type { StoreView } from '@skep/store';
import { hasHoldCode } from '../hold.ts';
import { activeRuns, NO_RUNS } from '../jobs/job-status.ts';
import { isUnresolved } from '../node-loss/unknown-outcome.ts';

/** The service that may be doing this one's work under another name, and what to do about that. */
export function findOtherName(
  view: StoreView,
  service: Service,
): { readonly service: string; readonly text: string } | undefined {
  if (!isJob(service.spec.mode) && resolveRestartPolicy(service.spec.task).condition === 'any') return undefined;
  const formerIds = service.runOrder?.afterServiceIds ?? [];
  const removed = formerIds
    .flatMap((id) => (view.get('service', id) === undefined ? view.tasksOfService(id) : []))
    .find((task) => isUnfinished(view, task))?.serviceName;
  if (removed)
    return { service: removed, text: `waiting for the removed service ${removed}, which may still be running` };
  const other =
    formerIds
      .flatMap((id) => view.get('service', id) ?? [])
      .find((former) => comesAfter(service, former) && hasWorkLeft(view, former, service)) ??
    view.list('service').find((later) => comesAfter(later, service) && hasBegunWork(view, later, service));
  if (other === undefined) return undefined;
  const { name } = other.spec.annotations;
  const text =
    `waiting for service ${name}, which may be the same work under another name. To end the wait, remove one of ` +
    'the two with "swarmctl service rm", or deploy both from one file';
  return { service: name, text };
}

function comesAfter({ id, runOrder }: Service, former: Service): boolean {
  return runOrder?.afterServiceIds.includes(former.id) === true && !former.runOrder?.besideServiceIds.includes(id);
}

/** Two schedules would repeat the work each time, even if their runs took turns. */
function hasWorkLeft(view: StoreView, former: Service, { spec }: Service): boolean {
  const { schedule } = former.spec;
  return (spec.schedule !== undefined && schedule !== undefined && !schedule.suspend) || isAtWork(view, former);
}

/** The former service goes first, so it waits only for work that has begun, and a migration never for a worker. */
function hasBegunWork(view: StoreView, later: Service, former: Service): boolean {
  const services = view.list('service');
  if (endsByItself(former, services) && !endsByItself(later, services)) return false;
  return view
    .tasksOfService(later.id)
    .some((task) => isUnfinished(view, task) && !hasHoldCode('dependency', task.holdReason));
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
