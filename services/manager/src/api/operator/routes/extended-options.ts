// The optional switches of routes and of the proxy: how they are stored, and when they would have no effect.
import type { ProxySettings, Route, ServiceSpec } from '@skep/contracts';
import { deepEqual, routeNameOf, routesOf, tlsOf, UNCHANGED_RESPONSES } from '@skep/objects';
import { RpcError } from '@skep/ports';
import type { StoreView } from '@skep/store';

/** The spec with its routes as they are stored, so that a switch that is sent as off is no change. */
export function withTidiedRoutes(given: ServiceSpec): ServiceSpec {
  return given.routes === undefined ? given : { ...given, routes: { items: given.routes.items.map(tidied) } };
}

/** The settings with the stored ones that the update leaves out. An empty list and false remove it. */
export function withKeptSettings(given: ProxySettings, stored: ProxySettings | undefined): ProxySettings {
  const { proxyProtocolFrom = stored?.proxyProtocolFrom, dns = stored?.dns, dashboard, ...rest } = given;
  const hsts = dashboard?.host === stored?.dashboard?.host && stored?.dashboard?.hsts === true;
  return {
    ...rest,
    ...(dashboard && { dashboard: tidied({ hsts, ...dashboard }) }),
    ...(proxyProtocolFrom !== undefined && proxyProtocolFrom.items.length > 0 && { proxyProtocolFrom }),
    ...(dns !== undefined && dns.zones.length > 0 && { dns }),
  };
}

/** Throws RpcError if a route gains an option that would have no effect. What it has already blocks no change. */
export function refuseIneffectiveOptions(view: StoreView, spec: ServiceSpec, serviceId: string): void {
  const settings = view.cluster()?.proxy;
  const stored = view.get('service', serviceId)?.spec.routes?.items ?? [];
  for (const route of routesOf(spec)) {
    const name = routeNameOf(route);
    const before = stored.find((one) => routeNameOf(one) === name);
    if (!hasIdleHsts(route, settings) || (before !== undefined && hasIdleHsts(before, settings))) continue;
    throw new RpcError(
      'failed-precondition',
      `Route ${name}: hsts has no effect with tls=off, unless a trusted proxy ends TLS. ` +
        'Remove one of the two options, or run "swarmctl proxy enable --trusted-proxy CIDR".',
    );
  }
}

/** Whether the route asks for HSTS although no request can reach it over HTTPS. */
export function hasIdleHsts(route: Route, settings: ProxySettings | undefined): boolean {
  return route.hsts === true && tlsOf(route) === 'off' && (settings?.trustedProxies.length ?? 0) === 0;
}

/** A switch that is off is stored as absent. */
function tidied({ exact, hsts, backendTls, responses, ...route }: Route): Route {
  return {
    ...route,
    ...(exact === true && { exact }),
    ...(hsts === true && { hsts }),
    ...(backendTls === true && { backendTls }),
    ...(responses !== undefined && !deepEqual(responses, UNCHANGED_RESPONSES) && { responses }),
  };
}
