import { PROXY_HTTP_PORT, PROXY_HTTPS_PORT } from '@skep/objects';
import { type CheckedPlan, type CheckedRoute, passwordListsOf } from '../checked-plan.ts';
import { READ_HOST } from './render-common.ts';
import { deflectionRules } from './render-counters.ts';
import { LACKS_LOGIN, LOGIN_RULES } from './render-logins.ts';
import { fieldOf, NONE, PATH_END, readFields, strippedSegmentsOf, TRUSTED_LIST } from './render-maps.ts';
import { pageRules } from './render-pages.ts';

/** The most trusted proxies in a row behind which the client is found. */
const TRUSTED_HOPS_MAX = 4;

/** There are always rules to strip this many segments, so that a usual prefix needs no reload. */
const STRIPPED_SEGMENTS_MIN = 4;

const IF_HEALTH_CHECK = 'if { path /.well-known/skep/health }';

const IS_PROXIED = '{ var(txn.proxied) -m found }';
export const IS_GRPC = '{ req.hdr(content-type) -m beg application/grpc }';
const IS_PLAIN = `{ var(txn.route) -m end ,plain } !${IS_GRPC}`;

/** The "http-request" rules that find a request's route in the maps, and set the variables that its pool reads. */
export function routingRules(plan: CheckedPlan): string[] {
  const hasProxies = plan.trustedProxies.length > 0;
  // These rules need the allowlist's verdict. Without them it can come later, since a plain route has no allowlist.
  const barriers = [...maintenanceRules(plan), ...(passwordListsOf(plan).length > 0 ? LOGIN_RULES : [])];
  return [
    'set-var(txn.client) src',
    ...(hasProxies ? proxyRules() : []),
    `set-log-level silent ${IF_HEALTH_CHECK}`,
    plan.isLeaving
      ? answer(503, 'The node drains or shuts down.', IF_HEALTH_CHECK)
      : answer(200, 'OK', IF_HEALTH_CHECK),
    ...HOST,
    ...ROUTE,
    ...(barriers.length > 0 ? [...ALLOWLIST, ...barriers] : []),
    ...headerRules(hasProxies),
    // Every rule costs time, and most requests need no more of them.
    `allow if ${IS_PLAIN} { var(txn.scheme) -m str https } || ${IS_PLAIN} { var(txn.site) -m sub ,off, }`,
    ...(barriers.length > 0 ? [] : ALLOWLIST),
    ...GUARD,
    ...OPTIONS,
    ...deflectionRules('{ var(txn.location) -m found }', `{ var(txn.denied) -m found } || ${LACKS_LOGIN}`),
    ...stripRules(plan.routes),
  ];
}

/** The same for a probe, which meets no restriction. It names its route, so its path cannot lead to another service. */
export function probeRules(routes: readonly CheckedRoute[]): string[] {
  return [
    'set-src ipv4(127.0.0.1)',
    'set-var(txn.client) src',
    ...HOST,
    'set-var(txn.route) req.hdr(skep-route),map(ids.map),map_beg(routes.map)',
    'reject unless { var(txn.route) -m found }',
    'del-header skep-route',
    ...readFields('pool', 'response_ms', 'idle_ms'),
    'set-var(txn.scheme) str(https)',
    'set-var(txn.scheme) str(http) if { var(txn.site) -m sub ,off, }',
    ...headerRules(false),
    `set-header x-forwarded-port ${PROXY_HTTP_PORT}`,
    `set-header x-forwarded-port ${PROXY_HTTPS_PORT} if { var(txn.scheme) -m str https }`,
    ...OPTIONS,
    ...stripRules(routes),
  ];
}

function answer(status: number, text: string, condition: string): string {
  return `return status ${status} content-type text/plain string "${text}\\n" ${condition}`;
}

/** Sets a variable to the address in `source`, in the format of ranges.map. A non-address matches no range. */
export function addressRules(variable: string, source: string, condition = ''): string[] {
  return [
    `set-var(${variable}) str(${NONE}) ${condition}`,
    // An IPv4 address may be written as an IPv6 one.
    `set-var(${variable}) ${source},hex,regsub(^0{20}FFFF,) ${condition}`,
    `set-var(${variable}) var(${variable}),length,concat(:,${variable}) ${condition}`,
  ];
}

export function isInList(list: string, variable: string): string {
  return `{ str(${list}),concat(:,${variable}),map_beg(ranges.map) -m found }`;
}

const WITH_PORT = '^(?:\\[(.*)\\]|([0-9.]+))(?::[0-9]+)?$';
const ADDRESS = '^([0-9]+([.][0-9]+){3}|[0-9a-f]*:[0-9a-f]*:[0-9a-f:.]*)$';

/** The client is the last entry of the chain that is not a trusted proxy. */
function proxyRules(): string[] {
  const isTrusted = isInList(TRUSTED_LIST, 'txn.address');

  const scheme = (name: string, values: string): string =>
    `set-var(txn.scheme) str(${name}) if ${IS_PROXIED} { req.hdr(x-forwarded-proto,1) -i ${values} }`;
  return [
    ...addressRules('txn.address', 'src'),
    `set-var(txn.proxied) bool(1) if ${isTrusted}`,
    ...Array.from({ length: TRUSTED_HOPS_MAX }, (_, hop) => {
      const hasHop = `if ${IS_PROXIED} ${isTrusted} { req.hdr_cnt(x-forwarded-for) gt ${hop} }`;
      return [
        `set-var(txn.client) str(unknown) ${hasHop}`,
        `set-header skep-client %[req.hdr(x-forwarded-for,-${hop + 1})] ${hasHop}`,
        `replace-header skep-client '${WITH_PORT}' '\\1\\2' ${hasHop}`,
        // HAProxy alone would read an IPv4 address and ignore what follows it.
        `set-var(txn.client) req.hdr_ip(skep-client) ${hasHop} { req.fhdr(skep-client) -m reg -i '${ADDRESS}' }`,
        ...addressRules('txn.address', 'var(txn.client)', `if ${IS_PROXIED}`),
      ];
    }).flat(),
    'del-header skep-client',
    scheme('http', 'http ws'),
    scheme('https', 'https wss'),
  ];
}

const NO_ROUTE = 'There is no route for this host and path.';

const HOST = [
  READ_HOST,
  'set-var(txn.site) var(txn.host),map(hosts.map)',
  'set-var(txn.site) \'var(txn.host),regsub("^[a-z0-9_-]+",*),map(hosts.map)\' unless { var(txn.site) -m found }',
  answer(404, NO_ROUTE, 'unless { var(txn.site) -m found }'),
  'set-var(txn.domain) \'var(txn.site),field(1,",")\'',
  'return status 200 content-type text/plain lf-string %[path,field(4,/)].%[str(thumbprint),map(settings.map)] ' +
    "if { path_beg /.well-known/acme-challenge/ } { path_reg '^/[.]well-known/acme-challenge/[A-Za-z0-9_-]+$' } " +
    '{ var(txn.site) -m sub ,acme, } { str(thumbprint),map(settings.map) -m found }',
];

/** Finds the route. Refuses dot segments, because the path is passed on as is and applications read it differently. */
const ROUTE = [
  'set-var(txn.path) path',
  'set-var(txn.decoded) path,url_dec',
  answer(400, 'The path is invalid.', 'if !{ var(txn.decoded) -m beg / } || { path_sub %00 }'),
  answer(400, 'The path has a dot segment.', "if { var(txn.decoded) -m reg '[/\\x5c][.][.]?([/\\x5c;]|$)' }"),
  `set-var(txn.route) var(txn.domain),concat(,txn.path,/${PATH_END}),map_beg(routes.map)`,
  answer(404, NO_ROUTE, 'unless { var(txn.route) -m found }'),
  ...readFields('pool', 'response_ms', 'idle_ms'),
];

/** Whether txn.address is in the list that a field of the route names. */
function isListedIn(field: 'allowlist' | 'exempt'): string {
  return `{ '${fieldOf(field)},concat(:,txn.address),map_beg(ranges.map)' -m found }`;
}

const HAS_ALLOWLIST = `!{ '${fieldOf('allowlist')}' -m str -- ${NONE} }`;

const ALLOWLIST = [
  ...addressRules('txn.address', 'var(txn.client)', `if ${HAS_ALLOWLIST}`),
  `set-var(txn.denied) bool(1) if ${HAS_ALLOWLIST} !${isListedIn('allowlist')}`,
];

/** Serves maintenance pages from the frontend, so a route's metrics count no errors. Denied clients still get 403. */
function maintenanceRules(plan: CheckedPlan): string[] {
  const answers = pageRules(plan);
  if (answers.length === 0) return [];
  const ifInMaintenance = `if !{ '${fieldOf('page')}' -m str -- ${NONE} }`;
  return [
    ...addressRules('txn.address', 'var(txn.client)', ifInMaintenance),
    `set-var(txn.page) '${fieldOf('page')}' ${ifInMaintenance} !{ var(txn.denied) -m found } !${isListedIn('exempt')}`,
    ...answers,
  ];
}

function headerRules(hasProxies: boolean): string[] {
  const ifProxies = (...rules: string[]): string[] => (hasProxies ? rules : []);
  const add = (name: string, value: string): string =>
    [`add-header ${name} ${value}`, ...ifProxies(`unless { req.fhdr(${name}) -m found }`)].join(' ');
  const forwarded = (client: string): string =>
    `set-header forwarded 'for=${client};host=%[var(txn.host)];proto=%[var(txn.scheme)]'`;
  return [
    // Some servers read an underscore as a hyphen.
    `del-header '^x[-_](forwarded[-_].*|real[-_]ip)$' -m reg unless ${IS_PROXIED}`,
    ...ifProxies(
      'add-header x-forwarded-for %[src] if { req.fhdr_cnt(x-forwarded-for) gt 1 }',
      'set-header x-forwarded-for "%[req.fhdr(x-forwarded-for)], %[src]" if { req.fhdr_cnt(x-forwarded-for) eq 1 }',
      `add-header x-forwarded-port ${PROXY_HTTPS_PORT} ` +
        'if { var(txn.scheme) -m str https } !{ req.fhdr(x-forwarded-port) -m found }',
    ),
    add('x-forwarded-for', '%[src]'),
    add('x-forwarded-host', '%[req.fhdr(host)]'),
    add('x-forwarded-port', '%[dst_port]'),
    'set-header x-forwarded-proto %[var(txn.scheme)]',
    'set-header x-real-ip %[var(txn.client)]',
    forwarded('%[var(txn.client)]'),
    `${forwarded('"[%[var(txn.client)]]"')} if { var(txn.client) -m sub : }`,
  ];
}

const IS_GUARDED = `{ var(txn.site) -m end ,guarded } !{ '${fieldOf('name')}' -m end '$' }`;
const LENIENT_PATH = 'var(txn.decoded),lower,regsub("[;?#][^/]*",,g),regsub("[/\\x5c]+",/,g),rtrim(/)';

/**
 * On a host with a restricted route, refuses a path that the most lenient reading would give to another route. A path
 * that has matched an exact route is spelled as that says.
 */
const GUARD = [
  `set-var(txn.lenient) '${LENIENT_PATH}' if ${IS_GUARDED}`,
  `set-var(txn.guard) var(txn.domain),concat(,txn.lenient,/${PATH_END}),map_beg(guards.map) if ${IS_GUARDED}`,
  answer(400, 'The path is ambiguous.', `if ${IS_GUARDED} !{ '${fieldOf('name')},lower,strcmp(txn.guard)' eq 0 }`),
];

/** Applies the route's options. The pool denies and redirects, because there a request is counted for its route. */
const OPTIONS = [
  ...readFields('prefix', 'stripped', 'redirect'),
  'set-var(txn.insecure) bool(1) if { var(txn.scheme) -m str http } !{ var(txn.site) -m sub ,off, }',
  `set-var(txn.hsts) bool(1) if { var(txn.scheme) -m str https } { '${fieldOf('hsts')}' -m str on }`,
  'set-var(txn.target) pathq',
  'set-var(txn.location) str(https://),concat(,txn.host),concat(,txn.target) if { var(txn.insecure) -m found }',
  'set-var(txn.location) var(txn.scheme),concat(://,txn.redirect),concat(,txn.target) ' +
    `if !{ var(txn.redirect) -m str -- ${NONE} } !{ var(txn.insecure) -m found }`,
  `set-var(txn.response_ms) var(txn.idle_ms),set-var(txn.grpc_ms) if ${IS_GRPC}`,
  'set-header x-forwarded-prefix %[var(txn.prefix)] unless { var(txn.stripped) -m str 0 }',
];

function stripRules(routes: readonly CheckedRoute[]): string[] {
  const length = routes.reduce((most, route) => Math.max(most, strippedSegmentsOf(route)), STRIPPED_SEGMENTS_MIN);
  return Array.from(
    { length },
    (_, index) => `replace-path '^(?:/[^/]+){${index + 1}}/?(.*)' '/\\1' if { var(txn.stripped) -m str ${index + 1} }`,
  );
}
