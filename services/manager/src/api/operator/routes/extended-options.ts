// Options of routes and of the proxy that clients, managers and workers of earlier releases do not know.
import { isProxyNode, lacksExtendedOptions } from '@skep/assignments';
import type { Node, ProxySettings, Route, ServiceSpec } from '@skep/contracts';
import {
  deepEqual,
  extendedOptionsOf,
  hostnameOf,
  mentionsSwitches,
  routeNameOf,
  routesOf,
  tlsOf,
} from '@skep/objects';
import { RpcError } from '@skep/ports';
import { LEVEL_OF_EXTENDED_OPTIONS, type StoreView } from '@skep/store';
import { refuseBelowLevel } from '../base/errors.ts';

const NODES_SHOWN_MAX = 3;

/**
 * An older client reads routes without these options, and writes them back so. If it has left them alone, the
 * stored ones stay. Throws RpcError if it has changed them, since it cannot say which route it means.
 */
export function withKeptSwitches(given: ServiceSpec, stored: ServiceSpec | undefined): ServiceSpec {
  const [items, before] = [routesOf(given), stored?.routes?.items ?? []];
  if (items.length === 0) return given;
  if (mentionsSwitches(items) || !mentionsSwitches(before)) return { ...given, routes: { items: items.map(tidied) } };
  const asRead = before.map((route) => tidied({ ...route, exact: false, hsts: false, backendTls: false }));
  if (deepEqual(items, asRead)) return { ...given, routes: { items: before } };
  throw new RpcError(
    'failed-precondition',
    "routes: this client is too old to change the service's routes, which use exact, hsts or protocol=https. " +
      'Upgrade the client.',
  );
}

/** The settings with what an older client cannot send back. An empty list and false remove it. */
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
    const had = before === undefined ? [] : extendedOptionsOf(before);
    const added = extendedOptionsOf(route).filter((option) => !had.includes(option));
    if (added.length > 0) refuseUnsupported(view, settings, `use ${added.join(' and ')} on the route ${name}`);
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

/** Throws RpcError unless every manager and every live proxy knows these options. `action` completes "Cannot". */
export function refuseUnsupported(view: StoreView, settings: ProxySettings | undefined, action: string): void {
  refuseBelowLevel(view, LEVEL_OF_EXTENDED_OPTIONS, action);
  refuseOldProxies(view, settings, lacksExtendedOptions, action);
}

/** Throws RpcError if a proxy node that is not down is too old. `action` completes "Cannot". */
export function refuseOldProxies(
  view: StoreView,
  settings: ProxySettings | undefined,
  isOld: (node: Node) => boolean,
  action: string,
): void {
  const names = view
    .list('node')
    .filter((node) => node.status.state !== 'down' && isOld(node) && isProxyNode(settings, node))
    .map(hostnameOf);
  if (names.length === 0) return;
  const more = names.length > NODES_SHOWN_MAX ? ` and ${names.length - NODES_SHOWN_MAX} more nodes` : '';
  throw new RpcError(
    'failed-precondition',
    `Cannot ${action}: the proxy on ${names.slice(0, NODES_SHOWN_MAX).join(', ')}${more} is too old. ` +
      'Upgrade Skep there, or choose other nodes with "swarmctl proxy enable --constraint".',
  );
}

/** A switch that is off is stored as absent. */
function tidied({ exact, hsts, backendTls, ...route }: Route): Route {
  return {
    ...route,
    ...(exact === true && { exact }),
    ...(hsts === true && { hsts }),
    ...(backendTls === true && { backendTls }),
  };
}
