import { compareText } from '@skep/base';
import type {
  Cluster,
  DashboardRoute,
  Node,
  PasswordFile,
  ProxyOptions,
  Route,
  RoutedPort,
  ServiceBackends,
  ServiceRoutes,
  Task,
} from '@skep/contracts';
import { isIpv4, predefinedNetworkOf } from '@skep/objects';
import { RouteReadiness, type StoreView } from '@skep/store';
import { computeBalancing } from './balancing.ts';
import { maintenanceStackOf } from './maintenance.ts';
import { present } from './network-builders.ts';
import type { PlacedPort } from './routed-ports.ts';
import { routableTasks, type ServedRoutes } from './served-routes.ts';

/** The ports at which proxies reach a service's tasks. They outlast it, as a proxy may hear of its removal late. */
export function placedPortsOf(view: StoreView, serviceId: string): PlacedPort[] {
  const service = view.get('service', serviceId);
  const readiness = service && new RouteReadiness(view, service);
  return routableTasks(view, serviceId).flatMap((task) => {
    const onHost = predefinedNetworkOf(task.spec) === 'host';
    const ports = readiness?.portsOf(task) ?? task.status.routePorts?.open ?? [];
    return ports.map((port) => ({ nodeId: task.nodeId, port: { taskId: task.id, port, onHost } }));
  });
}

/** Each group of routes is sent as a service of its own. */
export function groupIdOf({ service, index }: ServedRoutes): string {
  return index === 0 ? service.id : `${service.id}/${index}`;
}

export function serviceOfGroup(groupId: string): string {
  return groupId.split('/', 1)[0] ?? groupId;
}

export function buildRoutes(view: StoreView, group: ServedRoutes): ServiceRoutes {
  const { spec } = group.service;
  return {
    serviceId: groupIdOf(group),
    serviceName: spec.annotations.name,
    routes: group.routes,
    ...present('maintenanceStack', maintenanceStackOf(view, spec)),
  };
}

export function buildBackends(
  view: StoreView,
  group: ServedRoutes,
  pathOf: (task: Task, port: number) => RoutedPort | undefined,
): ServiceBackends {
  const serving = group.backends.flatMap(({ task, port }) => {
    const path = port === undefined ? undefined : pathOf(task, port);
    return path === undefined ? [] : [{ task, meshPorts: [path.meshPort] }];
  });
  const replicas = serving.map(({ task }) => task);
  const weights = computeBalancing(view, group.service, replicas)?.weights ?? [];
  const tasks = serving.map(({ task, meshPorts }, index) => {
    return { taskId: task.id, nodeId: task.nodeId, weight: weights[index] ?? 1, meshPorts };
  });
  const lost = routableTasks(view, group.service.id)
    .filter((task) => view.get('node', task.nodeId)?.status.state === 'down' && !replicas.includes(task))
    .map((task) => {
      const ports = task.status.routePorts?.open ?? (group.port === undefined ? [] : [group.port]);
      const meshPorts = ports.flatMap((port) => pathOf(task, port)?.meshPort ?? []);
      return { taskId: task.id, nodeId: task.nodeId, weight: 0, meshPorts };
    });
  return {
    serviceId: groupIdOf(group),
    ports: group.port === undefined ? [] : [group.port],
    tasks,
    ...(lost.length > 0 && { lostTasks: { tasks: lost } }),
  };
}

export function buildProxyOptions(view: StoreView, cluster: Cluster): ProxyOptions {
  const { trustedProxies = [], accessLog = false, dashboard, proxyProtocolFrom } = cluster.proxy ?? {};
  const items = view.list('maintenance').map(({ id, maintenance }) => ({ stack: id, maintenance }));
  return {
    trustedProxies,
    accessLog,
    ...present('proxyProtocolFrom', proxyProtocolFrom),
    ...present('acmeThumbprint', cluster.proxyKeys?.acmeThumbprint),
    ...present('dashboard', dashboard && buildDashboard(view, dashboard, cluster)),
    ...(items.length > 0 && { maintenances: { items } }),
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
