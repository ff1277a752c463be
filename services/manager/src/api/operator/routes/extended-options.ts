// Options of routes and of the proxy that an update keeps unless it mentions them.
import type { ProxySettings, Route, ServiceSpec } from '@skep/contracts';
import {
  deepEqual,
  hostnameOf,
  omittedFieldsOf,
  routeNameOf,
  routesOf,
  tlsOf,
  UNCHANGED_RESPONSES,
} from '@skep/objects';
import { RpcError } from '@skep/ports';
import { isUpgraded, type StoreView } from '@skep/store';
import { requireUpgraded } from '../base/errors.ts';
import { findOldProxies, RESPONSE_OPTIONS } from './route-status.ts';

/**
 * Routes that omit fields which an older client does not know keep the stored ones if they are otherwise equal.
 * Throws RpcError if they are not, since it is then unknown which route is meant.
 */
export function withKeptSwitches(given: ServiceSpec, stored: ServiceSpec | undefined): ServiceSpec {
  const [items, before] = [routesOf(given), stored?.routes?.items ?? []];
  if (items.length === 0) return given;
  const omitted = omittedFieldsOf(items, before);
  if (deepEqual(omitted, {})) return { ...given, routes: { items: items.map(tidied) } };
  const asRead = before.map((route) => tidied({ ...route, ...omitted }));
  if (deepEqual(items, asRead)) return { ...given, routes: { items: before } };
  const options = omitted.responses === undefined ? 'exact, hsts or protocol=https' : RESPONSE_OPTIONS;
  throw new RpcError(
    'failed-precondition',
    `routes: the service's routes use ${options}, and the update leaves these fields out. ` +
      'Upgrade swarmctl, or send them, if only as false or empty.',
  );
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
    if (route.checkPath !== undefined && !isUpgraded(view.cluster())) {
      throw new RpcError('failed-precondition', `Route ${name}: check needs an upgrade of every manager first.`);
    }
    const before = stored.find((one) => routeNameOf(one) === name);
    if (route.responses !== undefined && !deepEqual(route.responses, before?.responses)) {
      const subject = `Route ${name}: ${RESPONSE_OPTIONS}`;
      const [old] = findOldProxies(requireUpgraded(view, subject));
      if (old !== undefined) {
        const problem = `${subject} would be ignored by the older worker on ${hostnameOf(old)}`;
        throw new RpcError('failed-precondition', `${problem}. Upgrade it first.`);
      }
    }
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
