import type {
  Cluster,
  DnsSettings,
  ProxySettings,
  Route,
  RouteResponses,
  RouteSecret,
  Routes,
  RouteTls,
  ServiceSpec,
} from '@skep/contracts';

/** The service label that declares routes where a client has no field for them, as in "docker stack deploy". */
export const ROUTES_LABEL = 'com.skep.routes';

export const PROXY_HTTP_PORT = 80;
export const PROXY_HTTPS_PORT = 443;

/** The version that Ubuntu 22.04 first shipped. Earlier releases of 2.4 close idle connections at a reload. */
export const HAPROXY_VERSION_MIN = '2.4.14';
export const HAPROXY_REMEDY = `Install the package haproxy, version ${HAPROXY_VERSION_MIN} or later.`;

export const ROUTE_DEFAULTS = { port: 80, responseTimeoutMs: 60_000, idleTimeoutMs: 3_600_000 } as const;

const DRAIN_TIMEOUT_DEFAULT_MS = 30_000;

export function routesOf(spec: ServiceSpec): readonly Route[] {
  return spec.routes?.items ?? [];
}

/** The container's port that a route leads to. Undefined for a redirect. */
export function targetPortOf({ port = ROUTE_DEFAULTS.port, redirectTo }: Route): number | undefined {
  return redirectTo === undefined ? port : undefined;
}

export function tlsOf(route: Route): RouteTls {
  return route.tls ?? (route.certificate === undefined ? 'acme' : 'secret');
}

/** The values of a route's option "protocol". */
export const BACKEND_PROTOCOLS = ['http', 'h2c', 'https'] as const;

export type BackendProtocol = (typeof BACKEND_PROTOCOLS)[number];

/** Undefined if the route leaves it to the default, which is http. */
export function protocolOf({ backendTls, protocol }: Route): BackendProtocol | undefined {
  return backendTls === true ? 'https' : protocol;
}

/** What identifies a route in the cluster, such as "app.example.com/api". An exact path ends in "$". */
export function routeNameOf({ host, path, exact }: Pick<Route, 'host' | 'path' | 'exact'>): string {
  return exact === true ? `${host}${path || '/'}$` : host + path;
}

/** Where clients reach the route, on the proxy's fixed ports. With a wildcard host, it is only a pattern. */
export function routeUrl(route: Route): string {
  return `${tlsOf(route) === 'off' ? 'http' : 'https'}://${route.host}${route.path}`;
}

export const UNCHANGED_RESPONSES: RouteResponses = { compress: false, headers: [] };

/** Route fields that were added later, in groups, each with the value that turns it off. */
const LATER_FIELDS: readonly Partial<Route>[] = [
  { exact: false, hsts: false, backendTls: false },
  { responses: UNCHANGED_RESPONSES },
];

/** The groups of later fields that `before` uses and that no route of `items` mentions, turned off. */
function omittedFieldsOf(items: readonly Route[], before: readonly Route[]): Partial<Route> {
  const mentions = (routes: readonly Route[], group: Partial<Route>): boolean =>
    routes.some((route) => Object.keys(group).some((field) => route[field as keyof Route] !== undefined));
  const omitted = LATER_FIELDS.filter((group) => mentions(before, group) && !mentions(items, group));
  return omitted.reduce((all, group) => ({ ...all, ...group }), {});
}

/** The routes as an update of `before` must send them. Managers of 0.5.0 keep the later fields that it omits. */
export function asRoutesUpdate(items: readonly Route[], before: Routes | undefined): Routes {
  const omitted = omittedFieldsOf(items, before?.items ?? []);
  return { items: items.map((route) => ({ ...route, ...omitted })) };
}

export function secretsOfRoute({ certificate, key, basicAuth }: Route): readonly RouteSecret[] {
  return [certificate, key, basicAuth].filter((secret) => secret !== undefined);
}

export function drainTimeoutOf(settings: ProxySettings): number {
  return settings.drainTimeoutMs ?? DRAIN_TIMEOUT_DEFAULT_MS;
}

/** The route with each of its secrets replaced. `field` names the secret's place in the route. */
export function mapRouteSecrets(route: Route, map: (secret: RouteSecret, field: string) => RouteSecret): Route {
  const mapped = (['certificate', 'key', 'basicAuth'] as const).flatMap((field) => {
    const secret = route[field];
    return secret === undefined ? [] : [[field, map(secret, field)] as const];
  });
  return { ...route, ...Object.fromEntries(mapped) };
}

/** The spec with the secrets of its routes replaced. */
export function withRouteSecrets(spec: ServiceSpec, map: (secret: RouteSecret) => RouteSecret): ServiceSpec {
  if (spec.routes === undefined) return spec;
  return { ...spec, routes: { items: spec.routes.items.map((route) => mapRouteSecrets(route, map)) } };
}

/** Whether two routes of a host ask for the same certificate. */
export function hasSameTls(a: Route, b: Route): boolean {
  return tlsOf(a) === tlsOf(b) && a.certificate?.source === b.certificate?.source && a.key?.source === b.key?.source;
}

/** The wildcard that matches a host. */
export function wildcardOf(host: string): string {
  return host.replace(/^[^.]+/, '*');
}

/** Whether some name matches both hosts, of which either can be a wildcard. */
export function hostsOverlap(a: string, b: string): boolean {
  return a === b || a === wildcardOf(b) || b === wildcardOf(a);
}

export function isProxyPort({
  protocol = 'tcp',
  publishedPort,
}: {
  protocol?: string;
  publishedPort: number;
}): boolean {
  return protocol === 'tcp' && (publishedPort === PROXY_HTTP_PORT || publishedPort === PROXY_HTTPS_PORT);
}

export function isDashboardSecret(cluster: Cluster | undefined, id: string): boolean {
  const route = cluster?.proxy?.dashboard;
  return route !== undefined && secretsOfRoute(route).some(({ source }) => source === id);
}

export function isDnsSecret(cluster: Cluster | undefined, id: string): boolean {
  return cluster?.proxy?.dns?.secret?.source === id;
}

/** The longest zone that contains the name. A host that has one is validated by DNS-01. */
export function dnsZoneOf(name: string, dns: DnsSettings | undefined): string | undefined {
  return dns?.zones.filter((zone) => `.${name}`.endsWith(`.${zone}`)).sort((a, b) => b.length - a.length)[0];
}

/** Whether the route asks ACME for a wildcard that cannot be validated. */
export function lacksDnsZone(route: Route, dns: DnsSettings | undefined): boolean {
  return tlsOf(route) === 'acme' && route.host.startsWith('*.') && dnsZoneOf(route.host, dns) === undefined;
}
