import type { Route, Routes } from '@skep/contracts';
import { BACKEND_PROTOCOLS } from '@skep/objects';
import type { DocumentTrace } from './document-path.ts';
import { choice, flag, integer, list, mapping, type Schema, scalars, text } from './schema.ts';
import { parseRoute, ROUTE_TLS_MODES, toRoute } from './values/route.ts';

/** The long form of a route. Its keys are the options of `--route`, with underscores. */
export interface RouteDocument {
  readonly host: string;
  readonly [key: string]: Scalar | readonly string[] | Readonly<Record<string, Scalar>>;
}

type Scalar = string | number | boolean;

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
      compress: ['Compress text responses with gzip', flag],
      set_header: ['Response headers to set, by name', scalars('a mapping of header names to values')],
      remove_header: ['Response headers to remove', list('a list of header names')],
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
    const route = trace.accept<Route | undefined>(path, isShort ? given : given.host, parsed, undefined);
    if (route === undefined) continue;
    const specPath = `routes.items[${items.push(route) - 1}]`;
    trace.setOrigin(specPath, path);
    for (const [field, key] of Object.entries(ORIGINS)) {
      if (!isShort && key in given) trace.setOrigin(`${specPath}.${field}`, [...path, key]);
    }
    for (const [at, { name, value }] of (isShort ? [] : (route.responses?.headers ?? [])).entries()) {
      const keys = value === undefined ? ['remove_header'] : ['set_header', name];
      trace.setOrigin(`${specPath}.responses.headers[${at}]`, [...path, ...keys]);
    }
  }
  return items.length === 0 ? undefined : { items };
}

function optionsOf(document: RouteDocument): readonly (readonly [string, string])[] {
  return Object.entries(document).flatMap(([key, given]) =>
    textsOf(key, given).map((one) => [key.replaceAll('_', '-'), one] as const),
  );
}

function textsOf(key: string, given: RouteDocument[string]): readonly string[] {
  if (typeof given !== 'object') return [String(given)];
  // The rest of a name with a colon would be read as the value.
  if (key === 'set_header')
    return Object.entries(given).map(([name, one]) => (name.includes(':') ? '' : `${name}:${one}`));
  const texts = Object.values(given).map(String);
  // Without an address the route would be open to everybody, so an empty list is an invalid value.
  return key === 'allow' && texts.length === 0 ? [''] : texts;
}
