import type { ProxyNode, RouteStatus } from '@skep/contracts';

export type RouteObstacle =
  | 'proxy-disabled'
  | 'no-proxy'
  | 'no-certificate'
  | 'certificate-expired'
  | 'maintenance'
  | 'no-task';

/** The first thing that keeps a visitor's request from being answered. Undefined if the cluster knows of none. */
export function findRouteObstacle(
  { route, certificate, healthyBackends, maintenance }: RouteStatus,
  isProxyEnabled: boolean,
  proxyNodes: readonly ProxyNode[],
): RouteObstacle | undefined {
  if (!isProxyEnabled) return 'proxy-disabled';
  if (proxyNodes.every(({ problem }) => problem !== '')) return 'no-proxy';
  if (certificate.state === 'pending') return 'no-certificate';
  if (certificate.state === 'expired') return 'certificate-expired';
  if (maintenance === true) return 'maintenance';
  return route.redirectTo === undefined && healthyBackends === 0 ? 'no-task' : undefined;
}
