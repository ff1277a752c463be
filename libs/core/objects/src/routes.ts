import type { ProxySettings, Route, RouteSecret, RouteTls, ServiceSpec } from '@skep/contracts';

export const PROXY_HTTP_PORT = 80;
export const PROXY_HTTPS_PORT = 443;

export const ROUTE_DEFAULTS = { port: 80, responseTimeoutMs: 60_000, idleTimeoutMs: 3_600_000 } as const;

const DRAIN_TIMEOUT_DEFAULT_MS = 30_000;

export function routesOf(spec: ServiceSpec): readonly Route[] {
  return spec.routes?.items ?? [];
}

export function tlsOf(route: Route): RouteTls {
  return route.tls ?? (route.certificate === undefined ? 'acme' : 'secret');
}

/** What identifies a route in the cluster, such as "app.example.com/api". */
export function routeNameOf({ host, path }: Pick<Route, 'host' | 'path'>): string {
  return host + path;
}

export function secretsOfRoute({ certificate, key, basicAuth }: Route): readonly RouteSecret[] {
  return [certificate, key, basicAuth].filter((secret) => secret !== undefined);
}

export function drainTimeoutOf(settings: ProxySettings): number {
  return settings.drainTimeoutMs ?? DRAIN_TIMEOUT_DEFAULT_MS;
}
