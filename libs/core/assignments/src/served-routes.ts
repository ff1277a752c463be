import { compareText } from '@skep/base';
import type { Route, Service, Task } from '@skep/contracts';
import { predefinedNetworkOf, routeNameOf } from '@skep/objects';
import { RouteReadiness, type StoreView } from '@skep/store';
import type { Exposures } from './exposure.ts';
import { isPlaced, type Reach, reachOf } from './network-builders.ts';

/** Routes of a service that have the same backends. */
export interface ServedRoutes {
  readonly service: Service;
  /** Its position among the service's groups. */
  readonly index: number;
  readonly routes: readonly Route[];
  /** Undefined for redirects, as are the ports of their backends. */
  readonly port: number | undefined;
  readonly backends: readonly { readonly task: Task; readonly port: number | undefined }[];
}

/** The service's tasks to which proxies need a path, whether or not they receive requests now. */
export function routableTasks(view: StoreView, serviceId: string): Task[] {
  return view.tasksOfService(serviceId).filter((task) => {
    const isReachable = (predefinedNetworkOf(task.spec) ?? 'host') === 'host';
    return isReachable && isPlaced(view, task);
  });
}

/**
 * Who gets the requests of each route of these services. A route that a retiring service shares with its successor is
 * listed once: for the successor, unless only the retiring service can serve it.
 */
export function computeServedRoutes(
  view: StoreView,
  services: readonly Service[],
  exposures: Exposures,
): readonly ServedRoutes[] {
  const groups = services.toSorted(compareSuccessorFirst).flatMap((service) => groupsOf(view, service, exposures));
  const owners = new Map<string, ServedRoutes>();
  for (const group of groups) {
    for (const name of group.routes.map(routeNameOf)) {
      const owner = owners.get(name);
      if (owner === undefined || (!answers(owner) && answers(group))) owners.set(name, group);
    }
  }
  return groups.flatMap((group) => {
    const routes = group.routes.filter((route) => owners.get(routeNameOf(route)) === group);
    return routes.length === 0 ? [] : [{ ...group, routes }];
  });
}

/** A task receives a route's requests while it is behind its service's virtual IPs, and has the port open. */
function groupsOf(view: StoreView, service: Service, exposures: Exposures): readonly ServedRoutes[] {
  const readiness = new RouteReadiness(view, service);
  if (readiness.targets.length === 0) return [];
  const routable = routableTasks(view, service.id).map((task) => ({ task, reach: reachOf(view, task, exposures) }));
  return readiness.targets.map((target, index) => {
    const serving = (counts: (reach: Reach) => boolean): ServedRoutes['backends'] =>
      routable
        .filter(({ reach }) => counts(reach))
        .map(({ task }) => ({ task, port: readiness.servingPort(target, task) }))
        .filter(({ port }) => port !== undefined || target.port === undefined);
    const open = serving(({ virtualIps }) => virtualIps);
    const backends = open.length > 0 ? open : serving(({ ports }) => ports === 'last-resort');
    return { service, index, routes: target.routes, port: target.port, backends };
  });
}

function answers({ port, backends }: ServedRoutes): boolean {
  return port === undefined || backends.length > 0;
}

function compareSuccessorFirst(a: Service, b: Service): number {
  const byMark = Number(a.retiring === true) - Number(b.retiring === true);
  return byMark || b.meta.createdAtMs - a.meta.createdAtMs || compareText(a.id, b.id);
}
