import type { RoutingCredentials } from '@skep/assignments';
import type { DashboardRoute, RoutedTask } from '@skep/contracts';
import { ROUTE_DEFAULTS } from '@skep/objects';
import type { PlannedBackend, PlannedRoute, ProxyCredentials, ProxyPlan } from '../../proxy/proxy-plan.ts';
import { reachablePeers } from '../host/host-plan.ts';
import { proxyDialAddress } from '../model/data-plane-names.ts';
import { localAddressOf, type RoutingInput } from './routing-input.ts';

/** What this node's proxy serves. Undefined unless it is a proxy node. */
export function planProxy(input: RoutingInput, credentials: ProxyCredentials | undefined): ProxyPlan | undefined {
  const { state } = input;
  const { routing } = state;
  if (routing?.proxy === undefined) return undefined;
  const meshIndexes = new Map(reachablePeers(state).map((peer) => [peer.nodeId, peer.meshIndex]));
  const ownPorts = new Map(routing.ports.map((port) => [port.meshPort, port]));
  const toBackend = ({ taskId, nodeId, weight }: RoutedTask, meshPort?: number): PlannedBackend[] => {
    if (meshPort === undefined) return [];
    const own = ownPorts.get(meshPort);
    if (own?.taskId === taskId) {
      const address = localAddressOf(own, input);
      return address === undefined ? [] : [{ id: taskId, address, port: own.port, weight }];
    }
    const meshIndex = meshIndexes.get(nodeId);
    if (meshIndex === undefined) return [];
    return [{ id: taskId, address: proxyDialAddress(meshIndex), port: meshPort, weight }];
  };
  const backendsOf = new Map(routing.backends.map((one) => [one.serviceId, one]));
  const maintenances = new Map(routing.proxy.maintenances?.items.map((one) => [one.stack, one.maintenance]));
  const closedIds: string[] = [];
  const routes = routing.routes.flatMap(({ serviceId, serviceName, routes: ofService, maintenanceStack = '' }) => {
    const maintenance = maintenances.get(maintenanceStack);
    const { ports = [], tasks = [] } = backendsOf.get(serviceId) ?? {};
    if (maintenance?.drains === true) closedIds.push(...tasks.map(({ taskId }) => taskId));
    const open = maintenance?.drains === true ? [] : tasks;
    const byPort = new Map(
      ports.map((port, at) => [port, withSomeWeight(open.flatMap((one) => toBackend(one, one.meshPorts[at])))]),
    );
    return ofService.map((route): PlannedRoute => {
      const backends = route.redirectTo === undefined ? byPort.get(route.port ?? ROUTE_DEFAULTS.port) : [];
      return { route, serviceName, backends: backends ?? [], ...(maintenance && { maintenance }) };
    });
  });
  const lostBackends = routing.backends
    .flatMap(({ lostTasks }) => lostTasks?.tasks ?? [])
    .filter(({ nodeId }) => meshIndexes.has(nodeId))
    .flatMap((task) => task.meshPorts.flatMap((meshPort) => toBackend(task, meshPort)));
  const { trustedProxies, accessLog, acmeThumbprint, dashboard, proxyProtocolFrom, leaving } = routing.proxy;
  return {
    routes: dashboard === undefined ? routes : [...routes, planDashboard(dashboard)],
    ...(lostBackends.length > 0 && { lostBackends }),
    ...(closedIds.length > 0 && { closedIds }),
    trustedProxies,
    ...(proxyProtocolFrom && { proxyProtocolFrom: proxyProtocolFrom.items }),
    ...(leaving === true && { isLeaving: true }),
    hasAccessLog: accessLog,
    ...(acmeThumbprint === undefined ? {} : { acmeThumbprint }),
    ...(credentials === undefined ? {} : { credentials }),
  };
}

export function toProxyCredentials({ certificates, passwordFiles }: RoutingCredentials): ProxyCredentials {
  return {
    certificates: new Map(certificates.map((certificate) => [certificate.host, certificate])),
    passwordFiles: new Map(
      passwordFiles.map(({ secretId, data }) => [secretId, Buffer.from(data, 'base64').toString()]),
    ),
  };
}

/** If only tasks of weight 0 remain, they share the requests, as they do behind a virtual IP. */
function withSomeWeight(backends: readonly PlannedBackend[]): readonly PlannedBackend[] {
  return backends.some(({ weight }) => weight > 0) ? backends : backends.map((one) => ({ ...one, weight: 1 }));
}

function planDashboard({ route, backends, rootsPem }: DashboardRoute): PlannedRoute {
  const port = route.port ?? ROUTE_DEFAULTS.port;
  const managers = backends.map(({ nodeId, address }) => ({ id: nodeId, address, port, weight: 1 }));
  return { route, serviceName: '', backends: managers, backendRootsPem: rootsPem };
}
