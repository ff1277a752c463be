import type { IpRange } from '@skep/objects';
import { type CheckedPlan, type CheckedRoute, digestOf } from './checked-plan.ts';
import { type Pool, slotNameOf } from './pools.ts';

/** Entries are added in this order and deleted in reverse, so that nothing refers to an entry that is not there. */
export const MAP_NAMES = ['settings', 'ranges', 'sticky', 'guards', 'routes', 'hosts'] as const;

export type Maps = Readonly<Record<(typeof MAP_NAMES)[number], ReadonlyMap<string, string>>>;

/** The fields of a value in routes.map, which are joined by commas. The last says which rules the route needs. */
export const ROUTE_FIELDS = [
  'pool',
  'name',
  'prefix',
  'stripped',
  'allowlist',
  'redirect',
  'response_ms',
  'idle_ms',
  'extent',
] as const;

/** Stands for a field that is not set. */
export const NONE = '-';

export const TRUSTED_LIST = 'trusted';

/**
 * The tables in which HAProxy looks up each request.
 *
 *   settings  "thumbprint" and "log"
 *   ranges    LIST:ADDRESS-PREFIX, for allowlists and trusted proxies
 *   sticky    POOL:COOKIE to a slot, and POOL:SLOT to a cookie
 *   guards    the keys of `routes` in lower case, for hosts that restrict some route
 *   routes    HOST/PATH/ to ROUTE_FIELDS
 *   hosts     HOST to "HOST,TLS,guarded|open"
 */
export function renderMaps(plan: CheckedPlan, pools: readonly Pool[]): Maps {
  const settings = new Map<string, string>();
  if (plan.acmeThumbprint !== undefined) settings.set('thumbprint', plan.acmeThumbprint);
  if (plan.hasAccessLog) settings.set('log', 'on');
  const ranges = new Map(rangeEntries(TRUSTED_LIST, plan.trustedProxies));
  const guardedHosts = new Set(plan.routes.filter(isRestricted).map(({ host }) => host));
  const table = (): Map<string, string> => new Map();
  const maps = { settings, ranges, sticky: table(), guards: table(), routes: table(), hosts: table() };
  for (const { name: pool, route, slots } of pools) {
    if (route === undefined) continue;
    const { name, host, path } = route;
    const allowlist = route.allowed.length === 0 ? NONE : digestOf(route.allowed.flatMap(prefixesOf).join());
    for (const [key, value] of rangeEntries(allowlist, route.allowed)) ranges.set(key, value);
    const fields: Record<(typeof ROUTE_FIELDS)[number], string | number> = {
      pool,
      name,
      prefix: path || '/',
      stripped: strippedSegmentsOf(route),
      allowlist,
      redirect: route.redirectTo ?? NONE,
      response_ms: route.responseTimeoutMs,
      idle_ms: route.idleTimeoutMs,
      extent: guardedHosts.has(host) || hasOptions(route) ? 'full' : 'plain',
    };
    maps.routes.set(`${name}/`, ROUTE_FIELDS.map((field) => fields[field]).join());
    maps.hosts.set(host, [host, route.tls, guardedHosts.has(host) ? 'guarded' : 'open'].join());
    if (guardedHosts.has(host)) maps.guards.set(`${name.toLowerCase()}/`, name.toLowerCase());
    if (route.kind.stickyCookie === undefined) continue;
    for (const [index, slot] of slots.entries()) {
      if (slot === undefined || slot.isRetired) continue;
      // The same on every node.
      const cookie = digestOf(slot.backend.id);
      maps.sticky.set(`${pool}:${cookie}`, slotNameOf(index)).set(`${pool}:${slotNameOf(index)}`, cookie);
    }
  }
  return maps;
}

export function strippedSegmentsOf({ stripsPrefix, path }: CheckedRoute): number {
  return stripsPrefix ? path.split('/').length - 1 : 0;
}

function hasOptions({ stripsPrefix, redirectTo, kind }: CheckedRoute): boolean {
  return stripsPrefix || redirectTo !== undefined || kind.stickyCookie !== undefined;
}

/** A closed route may be one whose restriction is invalid. */
function isRestricted({ allowed, kind, isClosed }: CheckedRoute): boolean {
  return allowed.length > 0 || kind.users !== undefined || isClosed;
}

function rangeEntries(list: string, ranges: readonly IpRange[]): [string, string][] {
  return ranges.flatMap(prefixesOf).map((prefix) => [`${list}:${prefix}`, 'in']);
}

/**
 * A range as prefixes of "DIGIT-COUNT:HEX-ADDRESS", at most eight. HAProxy's own address lists cannot be chosen by a
 * variable, so each route would need a rule.
 */
function prefixesOf({ bits, first, prefixLength }: IpRange): string[] {
  const digits = Math.ceil(prefixLength / 4);
  const spareBits = 4 * digits - prefixLength;
  const lowest = (first >> BigInt(bits - prefixLength)) << BigInt(spareBits);
  return Array.from({ length: 2 ** spareBits }, (_, offset) => {
    const hex = (lowest + BigInt(offset)).toString(16).toUpperCase().padStart(digits, '0');
    return `${bits / 4}:${hex.slice(0, digits)}`;
  });
}
