import { computeServedRoutes, isProxyNode, maintenanceStackOf, NO_EXPOSURES, proxyProblemOf } from '@skep/assignments';
import { compareText } from '@skep/base';
import type { Node, ProxyNode, ProxySettings, RouteStatus } from '@skep/contracts';
import { hostnameOf, routeNameOf, STACK_LABEL } from '@skep/objects';
import type { StoreView } from '@skep/store';
import { certificateStatusOf } from '../../../routes/certificate-status.ts';
import { taskCounts } from '../../../state/service-status.ts';

const STARTING = 'The proxy is starting.';

/** Every route of the cluster, ordered by host and path. */
export function listRouteStatuses(view: StoreView, nowMs: number): readonly RouteStatus[] {
  const groups = computeServedRoutes(view, view.list('service'), NO_EXPOSURES);
  const statuses = groups.flatMap(({ service, routes, backends }): RouteStatus[] => {
    const { name, labels } = service.spec.annotations;
    const shared = {
      serviceId: service.id,
      serviceName: name,
      stack: labels[STACK_LABEL] ?? '',
      healthyBackends: backends.length,
      desiredBackends: taskCounts(view, service).desiredTasks,
      ...(maintenanceStackOf(view, service.spec) !== undefined && { maintenance: true }),
    };
    return routes.map((route) => ({ route, ...shared, certificate: certificateStatusOf(view, route, nowMs) }));
  });
  const route = view.cluster()?.proxy?.dashboard;
  if (route !== undefined) {
    const managers = view.list('node').filter(({ manager }) => manager !== undefined);
    statuses.push({
      route,
      serviceId: '',
      serviceName: '',
      stack: '',
      healthyBackends: managers.filter(({ status }) => status.state !== 'down').length,
      desiredBackends: managers.length,
      certificate: certificateStatusOf(view, route, nowMs),
    });
  }
  return statuses.sort(
    (a, b) => compareText(a.route.host, b.route.host) || compareText(routeNameOf(a.route), routeNameOf(b.route)),
  );
}

/** The nodes that should run a proxy, ordered by host name. A manager without a worker runs none. */
export function listProxyNodes(view: StoreView, settings: ProxySettings | undefined): readonly ProxyNode[] {
  return view
    .list('node')
    .filter((node) => node.status.address !== '' && isProxyNode(settings, node))
    .map((node) => ({
      nodeId: node.id,
      hostname: hostnameOf(node),
      address: node.status.address,
      problem: problemOf(node),
      starting: problemOf(node) === STARTING,
    }))
    .sort((a, b) => compareText(a.hostname, b.hostname));
}

function problemOf(node: Node): string {
  const { status, description } = node;
  if (status.state === 'down') return 'The node is down.';
  return proxyProblemOf(node) || (description?.proxy?.serving === true ? '' : STARTING);
}
