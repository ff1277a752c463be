import type { Service, Task } from '@skep/contracts';
import { ROUTE_DEFAULTS, routesOf } from '@skep/objects';
import { featureLevelOf, LEVEL_OF_PORT_PROBES, type StoreView } from '@skep/store';

type ClusterView = Pick<StoreView, 'cluster' | 'get'>;

/** The ports of the service's current routes on which a running task is not known to accept connections. */
export function closedPortsOf(view: ClusterView, service: Service, { status }: Task): readonly number[] {
  const { routePorts } = status;
  if (routePorts === undefined || featureLevelOf(view.cluster()) < LEVEL_OF_PORT_PROBES) return [];
  const routes = routesOf(service.spec).filter(({ redirectTo }) => redirectTo === undefined);
  const ports = new Set(routes.map(({ port = ROUTE_DEFAULTS.port }) => port));
  return [...ports].filter((port) => !routePorts.open.includes(port));
}

/** Names the closed ports, and where the task listens instead. */
export function describeClosedPorts(ports: readonly number[], { status }: Task): string {
  const listeners = status.routePorts?.listeners ?? [];
  const instead = listeners.length === 0 ? 'no port' : listeners.join(', ');
  return `port ${ports.join(', ')} of its route accepts no connection; the task listens on ${instead}`;
}
