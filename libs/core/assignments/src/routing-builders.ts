import { compareText } from '@skep/base';
import type {
  Cluster,
  DashboardRoute,
  Node,
  PasswordFile,
  ProxyOptions,
  Route,
  RoutedPort,
  Service,
  ServiceBackends,
  ServiceRoutes,
  Task,
} from '@skep/contracts';
import { isIpv4, predefinedNetworkOf, ROUTE_DEFAULTS, routesOf } from '@skep/objects';
import type { StoreView } from '@skep/store';
import { computeBalancing } from './balancing.ts';
import type { Exposures } from './exposure.ts';
import type { WantedPort } from './mesh-ports.ts';
import { isPlaced, present, reachOf } from './network-builders.ts';

/** Whether the node's worker is new enough to run a proxy, and to let proxies reach its tasks. */
export function supportsRoutes(node: Node | undefined): boolean {
  return node?.description?.proxy !== undefined;
}

/** The container ports that the service's routes lead to, in ascending order. */
export function routedPortsOf({ spec }: Service): number[] {
  const forwarding = routesOf(spec).filter(({ redirectTo }) => redirectTo === undefined);
  return [...new Set(forwarding.map(({ port }) => port ?? ROUTE_DEFAULTS.port))].sort((a, b) => a - b);
}

/** The service's tasks to which proxies need a path, whether or not they receive requests now. */
export function routableTasks(view: StoreView, service: Service): Task[] {
  return view.tasksOfService(service.id).filter((task) => {
    const isReachable = (predefinedNetworkOf(task.spec) ?? 'host') === 'host';
    return isReachable && isPlaced(view, task) && supportsRoutes(view.get('node', task.nodeId));
  });
}

export function wantedPortsOf({ id: taskId, spec }: Task, ports: readonly number[]): WantedPort[] {
  return ports.map((port) => ({ taskId, port, onHost: predefinedNetworkOf(spec) === 'host' }));
}

/** A task receives requests exactly while it is behind its service's virtual IPs. */
export function buildBackends(
  view: StoreView,
  service: Service,
  exposures: Exposures,
  pathOf: (task: Task, port: number) => RoutedPort | undefined,
): ServiceBackends {
  const ports = routedPortsOf(service);
  const meshPortsOf = (task: Task): number[] => ports.flatMap((port) => pathOf(task, port)?.meshPort ?? []);
  const serving = (ports.length === 0 ? [] : routableTasks(view, service)).filter(
    (task) => reachOf(view, task, exposures).virtualIps && meshPortsOf(task).length === ports.length,
  );
  const weights = computeBalancing(view, service, serving)?.weights ?? [];
  const tasks = serving.map((task, index) => {
    return { taskId: task.id, nodeId: task.nodeId, weight: weights[index] ?? 1, meshPorts: meshPortsOf(task) };
  });
  return { serviceId: service.id, ports, tasks };
}

export function buildProxyOptions(view: StoreView, cluster: Cluster): ProxyOptions {
  const { trustedProxies = [], accessLog = false, dashboard } = cluster.proxy ?? {};
  return {
    trustedProxies,
    accessLog,
    ...present('acmeThumbprint', cluster.proxyKeys?.acmeThumbprint),
    ...present('dashboard', dashboard && buildDashboard(view, dashboard, cluster)),
  };
}

/** Where the node serves the dashboard. Undefined unless it is a manager that is not down. */
export function dashboardAddressOf({ manager, status }: Node): string | undefined {
  if (manager === undefined || status.state === 'down') return undefined;
  // Only a worker reports `status.address`, and a manager may have none.
  return [status.address, manager.address.replace(/:\d+$/, '')].find((address) => isIpv4(address));
}

function buildDashboard(view: StoreView, route: Route, { rootCa }: Cluster): DashboardRoute {
  const backends = view.list('node').flatMap((node) => {
    const address = dashboardAddressOf(node);
    return address === undefined ? [] : [{ nodeId: node.id, address }];
  });
  const roots = [rootCa.certificate, rootCa.rotation?.certificate ?? []].flat();
  return { route, backends, rootsPem: roots.map((pem) => `${pem.trim()}\n`).join('') };
}

/** The secrets that routes name for basic authentication, ordered by ID. */
export function buildPasswordFiles(
  view: StoreView,
  services: readonly ServiceRoutes[],
  options: ProxyOptions,
): PasswordFile[] {
  const routes = [...services.flatMap((service) => service.routes), options.dashboard?.route];
  const ids = new Set(routes.flatMap((route) => route?.basicAuth?.source ?? []));
  return [...ids].sort(compareText).flatMap((secretId) => {
    const data = view.get('secret', secretId)?.spec.data;
    return data === undefined ? [] : [{ secretId, data }];
  });
}
