import { compareText } from '@skep/base';
import type { Task } from '@skep/contracts';
import {
  compareTaskStates,
  deepEqual,
  endsByItself,
  isSingleRun,
  isTerminal,
  mayContinue,
  oneOffNameOf,
  resolveRestartPolicy,
  stackOfSpec,
} from '@skep/objects';
import type { StoreView } from '@skep/store';

/**
 * For work that runs once, a task of a removed service that may still be doing it, under the same name or a former one.
 * `serviceIds` are those that have tasks on nodes, or failed ones.
 */
export function findFormerRun(view: StoreView, task: Task, serviceIds: Iterable<string>): Task | undefined {
  if (resolveRestartPolicy(task.spec).condition === 'any') return undefined;
  const service = view.get('service', task.serviceId);
  if (service === undefined) return undefined;
  // A deploy creates a migration before the service whose dependency makes it one.
  const isDeploying = (): boolean =>
    view.list('revision').some(({ stack, state }) => state === 'applying' && stack === stackOfSpec(service.spec));
  const services = view.list('service');
  if (!isSingleRun(view, service) && !isDeploying()) return undefined;
  // A one-off run of the service's own program is a copy of it too.
  const names = [task.serviceName, oneOffNameOf(service.spec)];
  const isNew = !view.tasksOfService(service.id).some(wasAssigned);
  const mayAwaitLostNode = isNew && service.spec.onNodeDown === undefined;
  const mayRun = (former: Task): boolean => {
    const isRenamed = mayContinue(view, service, former);
    // A removed service keeps a failed task only while its outcome is unknown.
    if (former.status.state === 'failed') {
      // A rollback may bring back a worker, which must not wait for another service's lost work.
      const isSameWork = isRenamed && (endsByItself(service, services) || deepEqual(workOf(task), workOf(former)));
      return mayAwaitLostNode && (isSameWork || former.serviceName === task.serviceName);
    }
    return (isRenamed || names.includes(former.serviceName)) && wasAssigned(former) && !isTerminal(former.status.state);
  };
  for (const id of serviceIds) {
    const found = view.get('service', id) === undefined ? view.tasksOfService(id).find(mayRun) : undefined;
    if (found !== undefined) return found;
  }
  return undefined;
}

/** The image without its tag, the command and the variables. */
function workOf({ spec: { container } }: Task): readonly unknown[] {
  return [
    container.image.replace(/[:@][^/]*$/, ''),
    container.command,
    container.args,
    container.env.toSorted(compareText),
  ];
}

function wasAssigned({ status }: Task): boolean {
  return compareTaskStates(status.state, 'assigned') >= 0;
}
