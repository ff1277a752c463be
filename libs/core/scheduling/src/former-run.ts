import type { Task } from '@skep/contracts';
import {
  compareTaskStates,
  isSingleRun,
  isTerminal,
  oneOffNameOf,
  resolveRestartPolicy,
  stackOfSpec,
} from '@skep/objects';
import { featureLevelOf, LEVEL_OF_SINGLE_RUNS, type StoreView } from '@skep/store';

/**
 * For work that runs once, a task of a removed service of the same name that may still be running. `serviceIds` are
 * those that have tasks on nodes.
 */
export function findFormerRun(view: StoreView, task: Task, serviceIds: Iterable<string>): Task | undefined {
  if (resolveRestartPolicy(task.spec).condition === 'any') return undefined;
  const service = view.get('service', task.serviceId);
  if (service === undefined || featureLevelOf(view.cluster()) < LEVEL_OF_SINGLE_RUNS) return undefined;
  // A deploy creates a migration before the service whose dependency makes it one.
  const isDeploying = (): boolean =>
    view.list('revision').some(({ stack, state }) => state === 'applying' && stack === stackOfSpec(service.spec));
  if (!isSingleRun(service, view.list('service')) && !isDeploying()) return undefined;
  // A one-off run of the service's own program is a copy of it too.
  const names = [task.serviceName, oneOffNameOf(service.spec)];
  const mayRun = ({ serviceName, status }: Task): boolean =>
    names.includes(serviceName) && compareTaskStates(status.state, 'assigned') >= 0 && !isTerminal(status.state);
  for (const id of serviceIds) {
    const found = view.get('service', id) === undefined ? view.tasksOfService(id).find(mayRun) : undefined;
    if (found !== undefined) return found;
  }
  return undefined;
}
