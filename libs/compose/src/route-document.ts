import type { Route, Routes } from '@skep/contracts';
import { BACKEND_PROTOCOLS } from '@skep/objects';
import type { DocumentTrace } from './document-path.ts';
import { choice, flag, integer, list, mapping, type Schema, text } from './schema.ts';
import { parseRoute, ROUTE_TLS_MODES, toRoute } from './values/route.ts';

/** The long form of a route. Its keys are the options of `--route`, with underscores. */
export type RouteDocument = Readonly<Record<string, string | number | boolean | readonly string[]>>;

export const ROUTES_KEY = 'x-routes';

export const routeSchema: Schema = {
  ...mapping(
    {
      host: ['Domain name', text('a DNS name')],
      path: ['Path prefix (default: all paths)', text('a path such as /api')],
      exact: ['Match the path alone, and nothing below it', flag],
      port: ['Port inside the container (default 80)', integer('a port from 1 to 65535')],
      tls: ['Where the certificate comes from (default acme, or secret with cert)', choice(...ROUTE_TLS_MODES)],
      cert: ['Secret with your own certificate chain', text('a secret')],
      key: ['Secret with its private key (default: the same secret)', text('a secret')],
      protocol: ['Protocol of the container; h2c for gRPC, https for TLS (default http)', choice(...BACKEND_PROTOCOLS)],
      hsts: ['Tell browsers to use only HTTPS for the host, for a year', flag],
      strip_prefix: ['Remove the path prefix from requests', flag],
      redirect: ['Redirect permanently to this host', text('a DNS name')],
      allow: ['Client addresses that may use the route (default: all)', list('a list of addresses or CIDRs')],
      basic_auth: ['Secret with the users who may log in, as "htpasswd -B" writes them', text('a secret')],
      sticky_cookie: ['Cookie that keeps a client with one task', text('a cookie name')],
      timeout: ['How long a task may be silent in a response (default 60s)', text('a duration such as 5m')],
      idle_timeout: ['How long a WebSocket or gRPC stream may be silent (default 1h)', text('a duration such as 5m')],
      check: ["Path that is requested to judge a release (default: the route's own)", text('a path such as /health')],
    },
    ['host'],
  ),
  type: ['object', 'string'],
  expected: 'HOST[/PATH][:PORT] or a mapping with host',
};

/** The keys that a route's fields come from. */
const ORIGINS: Readonly<Record<string, string>> = {
  ...Object.fromEntries(['host', 'path', 'port', 'tls'].map((key) => [key, key])),
  stripPrefix: 'strip_prefix',
  redirectTo: 'redirect',
  allowedAddresses: 'allow',
  stickyCookie: 'sticky_cookie',
  responseTimeoutMs: 'timeout',
  idleTimeoutMs: 'idle_timeout',
  checkPath: 'check',
};

export function toRoutes(
  documents: readonly (RouteDocument | string)[] | undefined,
  trace: DocumentTrace,
): Routes | undefined {
  const items: Route[] = [];
  trace.setOrigin('routes', [ROUTES_KEY]);
  for (const [index, given] of (documents ?? []).entries()) {
    const path = [ROUTES_KEY, index];
    const isShort = typeof given === 'string';
    const parsed = isShort ? parseRoute(given) : toRoute(optionsOf(given));
    const route = trace.accept<Route | undefined>(path, isShort ? given : String(given['host']), parsed, undefined);
    if (route === undefined) continue;
    const specPath = `routes.items[${items.push(route) - 1}]`;
    trace.setOrigin(specPath, path);
    for (const [field, key] of Object.entries(ORIGINS)) {
      if (!isShort && key in given) trace.setOrigin(`${specPath}.${field}`, [...path, key]);
    }
  }
  return items.length === 0 ? undefined : { items };
}

function optionsOf(document: RouteDocument): readonly (readonly [string, string])[] {
  return Object.entries(document).flatMap(([key, given]) => {
    // Without an address the route would be open to everybody, so an empty list is an invalid value.
    const texts = typeof given === 'object' ? (given.length === 0 ? [''] : given) : [String(given)];
    return texts.map((one) => [key.replaceAll('_', '-'), one] as const);
  });
}
