import type { Task } from '@skep/contracts';
import { compareTaskStates, drainTimeoutOf, isTerminal, routesOf } from '@skep/objects';
import { RouteReadiness, type StoreView } from '@skep/store';

/** The longest drain of a service's last task while its replacement waits. Meanwhile the service answers nobody. */
export const LAST_TASK_DRAIN_MS = 4_000;

/**
 * How long after the order to stop a task may finish the proxies' requests. Undefined if it has no routes. With
 * `isHandedOver`, its service was removed, and another one has its routes.
 */
export function drainLimitOf(view: StoreView, task: Task, isHandedOver: boolean): number | undefined {
  const settings = view.cluster()?.proxy;
  const service = view.get('service', task.serviceId);
  if (settings?.enabled !== true) return undefined;
  if (service === undefined) return isHandedOver ? drainTimeoutOf(settings) : undefined;
  if (routesOf(service.spec).length === 0) return undefined;
  const tasks = view.tasksOfService(service.id);
  const readiness = new RouteReadiness(view, service);
  const isServed = tasks.some(
    (one) =>
      one.desiredState === 'running' &&
      one.status.state === 'running' &&
      one.stranded !== true &&
      readiness.servedShare(one) > 0,
  );
  const isAwaited = !isServed && tasks.some(isToStart);
  return isAwaited ? Math.min(drainTimeoutOf(settings), LAST_TASK_DRAIN_MS) : drainTimeoutOf(settings);
}

function isToStart({ desiredState, status }: Task): boolean {
  return compareTaskStates(desiredState, 'running') <= 0 && !isTerminal(status.state);
}
