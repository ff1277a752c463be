import type { IpRange } from '@skep/objects';
import { type CheckedPlan, type CheckedRoute, digestOf } from '../checked-plan.ts';
import { type Pool, slotNameOf } from '../pools.ts';
import { computeTurns } from './turns.ts';

/** Entries are added in this order and deleted in reverse, so that nothing refers to an entry that is not there. */
export const MAP_NAMES = ['settings', 'ranges', 'sticky', 'turns', 'ids', 'guards', 'routes', 'hosts'] as const;

export type Maps = Readonly<Record<(typeof MAP_NAMES)[number], ReadonlyMap<string, string>>>;

/** The fields of a value in routes.map, which are joined by commas. The last says which rules the route needs. */
const ROUTE_FIELDS = [
  'pool',
  'response_ms',
  'idle_ms',
  'name',
  'prefix',
  'stripped',
  'allowlist',
  'redirect',
  'passwords',
  'hsts',
  'id',
  'page',
  'exempt',
  'extent',
] as const;

type Field = (typeof ROUTE_FIELDS)[number];

/** How a rule reads a field of the request's route. */
export function fieldOf(field: Field): string {
  return `var(txn.route),field(${ROUTE_FIELDS.indexOf(field) + 1},",")`;
}

export function readFields(...fields: Field[]): string[] {
  return fields.map((field) => `set-var(txn.${field}) '${fieldOf(field)}'`);
}

/** Stands for a field that is not set. */
export const NONE = '-';

export const TRUSTED_LIST = 'trusted';
export const PROXY_PROTOCOL_LIST = 'balancers';

/** Ends the key of an exact route, and of every lookup. No path has it. */
export const PATH_END = '?';

/**
 * The tables in which HAProxy looks up each request.
 *
 *   settings  "thumbprint"
 *   ranges    LIST:ADDRESS-PREFIX, for allowlists, exemptions from maintenance, trusted proxies and balancers
 *   sticky    POOL:COOKIE to a slot, and POOL:SLOT to a cookie
 *   turns     NUMBER:POOL to a turn of its tasks, and POOL to the number of turns
 *   ids       a route's ID, which is short enough for a PROXY header, to its key in `routes`
 *   guards    the keys of `routes` in lower case, for hosts that restrict some route
 *   routes    HOST/PATH/ to ROUTE_FIELDS, with PATH_END for an exact route
 *   hosts     HOST to "HOST,TLS,guarded|open"
 */
export function renderMaps(plan: CheckedPlan, pools: readonly Pool[]): Maps {
  const settings = new Map<string, string>();
  if (plan.acmeThumbprint !== undefined) settings.set('thumbprint', plan.acmeThumbprint);
  const ranges = new Map([
    ...rangeEntries(TRUSTED_LIST, plan.trustedProxies),
    ...rangeEntries(PROXY_PROTOCOL_LIST, plan.proxyProtocolFrom),
  ]);
  const addList = (members: readonly IpRange[]): string => {
    const list = members.length === 0 ? NONE : digestOf(members.flatMap(prefixesOf).join());
    for (const [key, value] of rangeEntries(list, members)) ranges.set(key, value);
    return list;
  };
  const guardedHosts = new Set(plan.routes.filter(isRestricted).map(({ host }) => host));
  const table = (): Map<string, string> => new Map();
  const maps = {
    settings,
    ranges,
    sticky: table(),
    turns: table(),
    ids: table(),
    guards: table(),
    routes: table(),
    hosts: table(),
  };
  for (const { name: pool, route, slots } of pools) {
    if (route === undefined) continue;
    const { name, host, path, isExact } = route;
    const id = routeIdOf(route);
    const fields: Record<Field, string | number> = {
      pool,
      name,
      prefix: path || '/',
      stripped: strippedSegmentsOf(route),
      allowlist: addList(route.allowed),
      redirect: route.redirectTo ?? NONE,
      passwords: route.passwords?.digest ?? NONE,
      hsts: route.hasHsts ? 'on' : NONE,
      id,
      response_ms: route.responseTimeoutMs,
      idle_ms: route.idleTimeoutMs,
      page: route.maintenance?.pageDigest ?? NONE,
      exempt: addList(route.maintenance?.allowed ?? []),
      extent: guardedHosts.has(host) || hasOptions(route) ? 'full' : 'plain',
    };
    const keyOf = (exactPath: string): string => (isExact ? `${host}${exactPath}/${PATH_END}` : `${name}/`);
    maps.routes.set(keyOf(path || '/'), ROUTE_FIELDS.map((field) => fields[field]).join());
    maps.ids.set(id, keyOf(path || '/'));
    const turns = computeTurns(slots);
    for (const [index, turn] of turns.entries()) maps.turns.set(`${index}:${pool}`, turn);
    maps.turns.set(pool, String(turns.length));
    maps.hosts.set(host, [host, route.tls, guardedHosts.has(host) ? 'guarded' : 'open'].join());
    // Other spellings of an open exact path belong to the route around it.
    if (isExact ? isRestricted(route) : guardedHosts.has(host)) {
      maps.guards.set(keyOf(path).toLowerCase(), name.toLowerCase());
    }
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

export function routeIdOf({ name, serviceName }: CheckedRoute): string {
  return digestOf(`${name} ${serviceName}`);
}

export function strippedSegmentsOf({ stripsPrefix, path }: CheckedRoute): number {
  return stripsPrefix ? path.split('/').length - 1 : 0;
}

function hasOptions({ stripsPrefix, redirectTo, hasHsts, kind }: CheckedRoute): boolean {
  return stripsPrefix || hasHsts || redirectTo !== undefined || kind.stickyCookie !== undefined;
}

/** Whether the route limits who may use it. A closed route counts, because its restriction may be what is invalid. */
function isRestricted({ allowed, passwords, isClosed }: CheckedRoute): boolean {
  return allowed.length > 0 || passwords !== undefined || isClosed;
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
