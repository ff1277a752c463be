import type { Route, RouteHeader, RouteTls } from '@skep/contracts';
import { BACKEND_PROTOCOLS, formatDuration, protocolOf, UNCHANGED_RESPONSES } from '@skep/objects';
import { formatCsvFields, parseCsvFields } from './csv.ts';
import { parseDuration } from './duration.ts';
import { type Parsed, problem, value } from './parsed.ts';

export const ROUTE_TLS_MODES: readonly RouteTls[] = ['acme', 'internal', 'secret', 'off'];

const EMPTY_ROUTE: Route = { host: '', path: '', stripPrefix: false, allowedAddresses: [] };

const SHORT_EXPECTED = 'HOST[/PATH][:PORT], such as app.example.com/api:8080, or host=HOST,path=/PATH,port=PORT';

type Option = (given: string, route: Route) => Parsed<Partial<Route>>;

const text =
  (toFields: (given: string, route: Route) => Partial<Route>): Option =>
  (given, route) =>
    given === '' ? problem('a value') : value(toFields(given, route));

const choice =
  (field: 'tls' | 'protocol', choices: readonly string[]): Option =>
  (given) =>
    choices.includes(given) ? value({ [field]: given }) : problem(`one of ${choices.join(', ')}`);

const toggle =
  (toFields: (isOn: boolean, route: Route) => Partial<Route>): Option =>
  (given, route) =>
    /^(true|false|)$/.test(given) ? value(toFields(given !== 'false', route)) : problem('true or false');

const duration =
  (field: 'responseTimeoutMs' | 'idleTimeoutMs'): Option =>
  (given) => {
    const parsed = parseDuration(given);
    return parsed.kind === 'value' ? value({ [field]: parsed.value }) : parsed;
  };

function withHeader({ responses = UNCHANGED_RESPONSES }: Route, header: RouteHeader): Partial<Route> {
  return { responses: { ...responses, headers: [...responses.headers, header] } };
}

const REPEATABLE = new Set(['allow', 'set-header', 'remove-header']);

/** The options of the long form. Whether their values make sense is checked with the whole spec. */
const OPTIONS: ReadonlyMap<string, Option> = new Map(
  Object.entries<Option>({
    host: text((given) => ({ host: toHost(given) })),
    // A final "$" is how the name of an exact route is shown.
    path: text((given) => (given.endsWith('$') ? { path: given.slice(0, -1), exact: true } : { path: given })),
    exact: toggle((exact) => (exact ? { exact } : {})),
    port: (given) => (/^\d{1,5}$/.test(given) ? value({ port: Number(given) }) : problem('a port')),
    tls: choice('tls', ROUTE_TLS_MODES),
    cert: text((source) => ({ certificate: { source, name: '' } })),
    key: text((source) => ({ key: { source, name: '' } })),
    protocol: (given, route) =>
      given === 'https' ? value({ backendTls: true }) : choice('protocol', BACKEND_PROTOCOLS)(given, route),
    hsts: toggle((hsts) => (hsts ? { hsts } : {})),
    'strip-prefix': toggle((stripPrefix) => ({ stripPrefix })),
    redirect: text((given) => ({ redirectTo: toHost(given) })),
    allow: text((given, { allowedAddresses }) => ({ allowedAddresses: [...allowedAddresses, given] })),
    'basic-auth': text((source) => ({ basicAuth: { source, name: '' } })),
    'sticky-cookie': text((stickyCookie) => ({ stickyCookie })),
    timeout: duration('responseTimeoutMs'),
    'idle-timeout': duration('idleTimeoutMs'),
    check: text((checkPath) => ({ checkPath })),
    compress: toggle((compress, { responses = UNCHANGED_RESPONSES }) =>
      compress ? { responses: { ...responses, compress } } : {},
    ),
    'set-header': (given, route) => {
      const [name = '', ...parts] = given.split(':');
      if (parts.length === 0) return problem('NAME:VALUE');
      return value(withHeader(route, { name: name.trim(), value: parts.join(':').trim() }));
    },
    'remove-header': text((name, route) => withHeader(route, { name })),
  }),
);

/** `HOST[/PATH][:PORT]` or `host=HOST`, followed by options such as `,tls=internal`. */
export function parseRoute(given: string): Parsed<Route> {
  const fields = parseCsvFields(given);
  if (fields.kind === 'problem') return fields;
  const [first = '', ...rest] = fields.value;
  const short = first.includes('=') ? undefined : /^([^/:]+)(\/[^:]*)?(?::(\d+))?$/.exec(first);
  if (short === null) return problem(SHORT_EXPECTED);
  const [, host, path, port] = short ?? [];
  const spelledOut = Object.entries({ host, path, port }).flatMap(([key, part]) => (part ? [`${key}=${part}`] : []));
  const options = (short === undefined ? fields.value : [...spelledOut, ...rest]).map((field) => {
    const [key = '', ...parts] = field.split('=');
    return [key.trim().toLowerCase(), parts.join('=')] as const;
  });
  return toRoute(options);
}

/** A route from the options of the long form. */
export function toRoute(options: readonly (readonly [name: string, given: string])[]): Parsed<Route> {
  let route = EMPTY_ROUTE;
  const seen = new Set<string>();
  for (const [name, given] of options) {
    const parsed = OPTIONS.get(name)?.(given, route);
    if (parsed === undefined) {
      const hint = seen.has('set-header') ? '. Quote a header with commas, as in "set-header=Vary: A, B"' : '';
      return problem(`one of the options ${[...OPTIONS.keys()].join(', ')}, not "${name}"${hint}`);
    }
    if (parsed.kind === 'problem') return problem(`${parsed.expected} for ${name}`);
    if (seen.has(name) && !REPEATABLE.has(name)) return problem(`${name} only once`);
    seen.add(name);
    route = { ...route, ...parsed.value };
  }
  if (!seen.has('host')) return problem(SHORT_EXPECTED);
  // Without its final slash, an exact path would be another one.
  if (route.exact === true && /.\/$/.test(route.path)) return problem('a path without a final slash for exact');
  return value({ ...route, path: route.path.replace(/\/$/, '') });
}

/** The routes of a service's label, which are separated by white space outside quoted options. */
export function parseRouteList(given: string): Parsed<readonly Route[]> {
  const routes: Route[] = [];
  for (const word of given.match(/(?:(?<=,)"(?:[^"]|"")*"|\S)+/g) ?? []) {
    const parsed = parseRoute(word);
    if (parsed.kind === 'problem') return parsed;
    routes.push(parsed.value);
  }
  return value(routes);
}

/** As parseRoute reads it. */
export function formatRoute(route: Route): string {
  const { host, path, port, responseTimeoutMs, idleTimeoutMs } = route;
  const secret = (key: 'certificate' | 'key' | 'basicAuth'): string | undefined =>
    route[key]?.name || route[key]?.source;
  const options = [
    ['exact', route.exact === true ? 'true' : undefined],
    ['tls', route.tls],
    ['cert', secret('certificate')],
    ['key', secret('key')],
    ['protocol', protocolOf(route)],
    ['hsts', route.hsts === true ? 'true' : undefined],
    ['strip-prefix', route.stripPrefix ? 'true' : undefined],
    ['redirect', route.redirectTo],
    ...route.allowedAddresses.map((address) => ['allow', address]),
    ['basic-auth', secret('basicAuth')],
    ['sticky-cookie', route.stickyCookie],
    ['timeout', responseTimeoutMs === undefined ? undefined : formatDuration(responseTimeoutMs)],
    ['idle-timeout', idleTimeoutMs === undefined ? undefined : formatDuration(idleTimeoutMs)],
    ['check', route.checkPath],
    ['compress', route.responses?.compress === true ? 'true' : undefined],
    ...(route.responses?.headers ?? []).map(({ name, value: given }) =>
      given === undefined ? ['remove-header', name] : ['set-header', `${name}:${given}`],
    ),
  ];
  const written = options.flatMap(([name, given]) => (given === undefined ? [] : [`${name}=${given}`]));
  return formatCsvFields([`${host}${path}${port === undefined ? '' : `:${port}`}`, ...written]);
}

function toHost(given: string): string {
  return given.toLowerCase().replace(/\.$/, '');
}
