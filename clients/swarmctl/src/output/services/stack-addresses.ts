import type { GetProxyResponse, ListRoutesResponse, Node, PortConfig, RouteStatus } from '@skep/contracts';
import { findRouteObstacle, routeUrl } from '@skep/objects';
import type { ListedService } from '../../client/listing.ts';

/** A stack's services and routes, with what decides whether they are served. */
export interface StackAddresses extends ListRoutesResponse {
  readonly services: readonly ListedService[];
  readonly proxyNodes: GetProxyResponse['nodes'];
  readonly nodes: readonly Node[];
}

/** A row for each route and each published port: the address, its service, and a remark. */
export function addressRows(stack: StackAddresses): readonly (readonly string[])[] {
  return [
    ...stack.routes.map((status) => [routeUrl(status.route), status.serviceName, remarkOnRoute(status, stack)]),
    ...stack.services.flatMap((listed) =>
      (listed.service.endpoint?.ports ?? []).map((port) => [
        `port ${port.publishedPort || '(chosen by each node)'}/${port.protocol ?? 'tcp'}`,
        listed.service.spec.annotations.name,
        remarkOnPort(port, listed, stack.nodes),
      ]),
    ),
  ];
}

function remarkOnRoute(status: RouteStatus, { proxyEnabled, proxyNodes }: StackAddresses): string {
  const { route, certificate } = status;
  const obstacle = findRouteObstacle(status, proxyEnabled, proxyNodes);
  if (obstacle === undefined) return route.redirectTo === undefined ? '' : `redirects to ${route.redirectTo}`;
  const pending = certificate.error === '' ? 'is pending' : 'could not be obtained';
  const texts = {
    'proxy-disabled': 'the proxy is disabled. Run "swarmctl proxy enable".',
    'no-proxy': 'no proxy node is ready. See "swarmctl proxy status".',
    'no-certificate': `its certificate ${pending}. See "swarmctl route ls".`,
    'certificate-expired': 'its certificate has expired. See "swarmctl route ls".',
    maintenance: `in maintenance. End it with "swarmctl stack maintenance off ${status.stack}".`,
    'no-task': 'no task is ready.',
  };
  return `not served: ${texts[obstacle]}`;
}

function remarkOnPort(port: PortConfig, { service, status }: ListedService, nodes: readonly Node[]): string {
  if (status?.runningTasks === 0) return 'not served: no task is running.';
  const limit = port.hostAddress ?? port.hostInterface;
  const only = limit === undefined ? '' : `, only on ${limit}`;
  if (port.publishMode === 'host') return `on the nodes of its tasks${only}`;
  const isClear = ({ description }: Node): boolean =>
    !description?.publishFindings?.findings.some(
      ({ serviceId, publishedPort }) => serviceId === service.id && publishedPort === port.publishedPort,
    );
  const ready = nodes.filter((node) => node.status.state === 'ready' && node.description !== undefined);
  const inspect = `swarmctl service inspect --pretty ${service.spec.annotations.name}`;
  if (!ready.every(isClear)) return `may not be served on every node. See "${inspect}".`;
  const address = limit === undefined ? ready[0]?.status.address : undefined;
  if (!address) return `on every node${only}`;
  return `on every node, such as ${address.includes(':') ? `[${address}]` : address}:${port.publishedPort}`;
}
