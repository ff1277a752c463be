import type { GetProxyResponse, Route, RouteStatus } from '@skep/contracts';
import { findRouteObstacle, routeUrl } from '@skep/objects';

/** The route's HTTP or HTTPS URL. Undefined if a browser cannot open it, as with a wildcard. */
export function linkOfRoute(route: Route): string | undefined {
  const url = routeUrl(route);
  const isPlain = /^[a-z0-9.-]+$/.test(route.host) && (route.path === '' || route.path.startsWith('/'));
  return isPlain ? url : undefined;
}

/** Why the route does not serve, in a few words. Undefined if the cluster knows of no reason. */
export function troubleOfRoute(
  status: RouteStatus,
  { settings, nodes }: Pick<GetProxyResponse, 'settings' | 'nodes'>,
): string | undefined {
  const obstacle = findRouteObstacle(status, settings?.enabled === true, nodes);
  const texts = {
    'proxy-disabled': 'proxy disabled',
    'no-proxy': 'no proxy is serving',
    'no-certificate': 'no certificate yet',
    'certificate-expired': 'certificate expired',
    maintenance: 'in maintenance',
    'no-task': status.desiredBackends === 0 ? 'service stopped' : 'no healthy task',
  };
  return obstacle && texts[obstacle];
}
