import type { Service, Task, TaskStatus } from '@skep/contracts';
import { hostnameOf, predefinedNetworkOf, routesOf, targetPortOf } from '@skep/objects';
import { isUnconfirmed, type StoreView, waitsForPorts } from '@skep/store';

type ClusterView = Pick<StoreView, 'cluster' | 'get'>;

/** The ports of the service's current routes on which a running task is not known to accept connections. */
export function closedPortsOf(view: ClusterView, service: Service, task: Task): readonly number[] {
  const routes = routesOf(service.spec);
  const { routePorts } = task.status;
  if (routes.length === 0 || !waitsForPorts(view)) return [];
  const ports = new Set(routes.flatMap((route) => targetPortOf(route) ?? []));
  return [...ports].filter((port) => routePorts?.open.includes(port) !== true);
}

/** Whether a proxy may not know yet that the task serves, and so still depends on the service's other tasks. */
export function awaitsProxies(view: ClusterView, service: Service, task: Task): boolean {
  return isUnconfirmed(task) && routesOf(service.spec).length > 0 && waitsForPorts(view);
}

/** Whether a running task gets the requests of all its service's current routes, from every proxy. */
export function isRouted(view: ClusterView, service: Service, task: Task): boolean {
  return closedPortsOf(view, service, task).length === 0 && !awaitsProxies(view, service, task);
}

/** Why a task awaits the proxies. */
export function describeAwaitedProxies(view: StoreView): string {
  const behind = view.list('node').find(({ status }) => status.proxyBehind === true);
  if (behind === undefined) return 'not every proxy has confirmed it yet';
  return `the proxy on ${hostnameOf(behind)} is behind, and does not know it. See "swarmctl proxy status"`;
}

/** Since when a running task has run with the ports that are open now, by the leader's clock. */
export function servingSinceMs({ status }: Task): number {
  return Math.max(
    status.runningSinceMs ?? status.appliedAtMs ?? status.timestampMs,
    status.routePorts?.changedAtMs ?? 0,
  );
}

/** Names the closed ports, where the task listens instead, and the remedy. */
export function describeClosedPorts(ports: readonly number[], { spec, status }: Task): string {
  const { closed = [], listeners = [] } = status.routePorts ?? {};
  const subject = `port ${ports.join(', ')} of its route`;
  const port = ports.find((one) => closed.includes(one));
  if (port === undefined) return `${subject} has not answered its node yet`;
  const problem = `${subject} accepts no connection`;
  if (predefinedNetworkOf(spec) === 'host') {
    const remedy = `Make the application listen on 127.0.0.1:${port}, or change the route's port`;
    return `${problem} on the host's network. ${remedy}`;
  }
  return `${problem}; the task listens on ${listeners.join(', ') || 'no port'}. ${remedyFor(port, listeners)}`;
}

function remedyFor(port: number, listeners: readonly string[]): string {
  if (listeners.length === 0 || listeners.includes(`0.0.0.0:${port}`)) return "Check the application's logs";
  const listen = `Make the application listen on 0.0.0.0:${port}`;
  return listeners.some((one) => one.endsWith(`:${port}`)) ? listen : `${listen}, or change the route's port`;
}

/** For the status that ends a task: when it ceased to count as serving, if that was before its end is known. */
export function servedUntilOf(task: Task): Pick<TaskStatus, 'servedUntilMs'> {
  const hasCeased = task.status.state === 'running' && (task.desiredState !== 'running' || task.stranded === true);
  return hasCeased ? { servedUntilMs: task.meta.updatedAtMs } : {};
}
