import type { Task } from '@skep/contracts';
import { compareTaskStates, isTerminal, mayContinue, oneOffNameOf, runsOnce } from '@skep/objects';
import type { StoreView } from '@skep/store';

/**
 * For work that runs once, a task of a removed service that may still be doing it, under the same name or a former one.
 * `serviceIds` are those that have tasks on nodes, or failed ones.
 */
export function findFormerRun(view: StoreView, task: Task, serviceIds: Iterable<string>): Task | undefined {
  const service = view.get('service', task.serviceId);
  if (service === undefined || !runsOnce(service, view.list('service'))) return undefined;
  // A one-off run of the service's own program is a copy of it too.
  const names = [task.serviceName, oneOffNameOf(service.spec)];
  const isNew = !view.tasksOfService(service.id).some(wasAssigned);
  const mayAwaitLostNode = isNew && service.spec.onNodeDown === undefined;
  const mayRun = (former: Task): boolean => {
    const isRenamed = mayContinue(service, former);
    // A removed service keeps a failed task only while its outcome is unknown.
    if (former.status.state === 'failed')
      return mayAwaitLostNode && (isRenamed || former.serviceName === task.serviceName);
    return (isRenamed || names.includes(former.serviceName)) && wasAssigned(former) && !isTerminal(former.status.state);
  };
  for (const id of serviceIds) {
    const found = view.get('service', id) === undefined ? view.tasksOfService(id).find(mayRun) : undefined;
    if (found !== undefined) return found;
  }
  return undefined;
}

function wasAssigned({ status }: Task): boolean {
  return compareTaskStates(status.state, 'assigned') >= 0;
}
