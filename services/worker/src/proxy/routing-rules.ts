import { PROXY_HTTPS_PORT } from '@skep/objects';
import type { CheckedPlan, CheckedRoute } from './checked-plan.ts';
import { NONE, ROUTE_FIELDS, strippedSegmentsOf, TRUSTED_LIST } from './render-maps.ts';

/** The most trusted proxies in a row behind which the client is found. */
const TRUSTED_HOPS_MAX = 4;

/** There are always rules to strip this many segments, so that a usual prefix needs no reload. */
const STRIPPED_SEGMENTS_MIN = 4;

const IS_PROXIED = '{ var(txn.proxied) -m found }';
export const IS_GRPC = '{ req.hdr(content-type) -m beg application/grpc }';

/** The "http-request" rules that find a request's route in the maps, and set the variables that its pool reads. */
export function routingRules({ routes, trustedProxies }: CheckedPlan): string[] {
  const hasProxies = trustedProxies.length > 0;
  return [
    'set-var(txn.client) src',
    ...(hasProxies ? proxyRules() : []),
    ...HOST,
    ...ROUTE,
    ...headerRules(hasProxies),
    // Every rule costs time, and most requests need no more of them.
    `allow if { var(txn.route) -m end ,plain } { var(txn.scheme) -m str https } !${IS_GRPC}`,
    ...GUARD,
    ...OPTIONS,
    ...stripRules(routes),
  ];
}

function refuse(status: number, text: string, condition: string): string {
  return `return status ${status} content-type text/plain string "${text}\\n" ${condition}`;
}

/** Sets txn.address to the client's address, in the form in which ranges.map has it. */
function addressRules(condition: string): string[] {
  return [
    `set-var(txn.hex) var(txn.client),hex ${condition}`,
    `set-var(txn.address) var(txn.hex),length,concat(:,txn.hex) ${condition}`,
  ];
}

/** The client is the last address of the chain that is not a trusted proxy. */
function proxyRules(): string[] {
  const isTrusted = `{ str(${TRUSTED_LIST}),concat(:,txn.address),map_beg(ranges.map) -m found }`;
  return [
    ...addressRules(''),
    `set-var(txn.proxied) bool(1) if ${isTrusted}`,
    ...Array.from({ length: TRUSTED_HOPS_MAX }, (_, hop) => [
      `set-var(txn.client) req.hdr_ip(x-forwarded-for,-${hop + 1}) if ${IS_PROXIED} ${isTrusted}`,
      ...addressRules(`if ${IS_PROXIED}`),
    ]).flat(),
    `set-var(txn.scheme) req.hdr(x-forwarded-proto,1),lower if ${IS_PROXIED} ` +
      '{ req.hdr(x-forwarded-proto,1) -i http https }',
  ];
}

const NO_ROUTE = 'There is no route for this host and path.';

const HOST = [
  "set-var(txn.host) req.fhdr(host),lower,field(1,:),rtrim('.')",
  'set-var(txn.site) var(txn.host),map(hosts.map)',
  'set-var(txn.site) \'var(txn.host),regsub("^[a-z0-9_-]+",*),map(hosts.map)\' unless { var(txn.site) -m found }',
  refuse(404, NO_ROUTE, 'unless { var(txn.site) -m found }'),
  'set-var(txn.domain) \'var(txn.site),field(1,",")\'',
  'return status 200 content-type text/plain lf-string %[path,field(4,/)].%[str(thumbprint),map(settings.map)] ' +
    "if { path_beg /.well-known/acme-challenge/ } { path_reg '^/[.]well-known/acme-challenge/[A-Za-z0-9_-]+$' } " +
    '{ var(txn.site) -m sub ,acme, } { str(thumbprint),map(settings.map) -m found }',
];

type Field = (typeof ROUTE_FIELDS)[number];

export function fieldOf(field: Field): string {
  return `var(txn.route),field(${ROUTE_FIELDS.indexOf(field) + 1},",")`;
}

function readFields(...fields: Field[]): string[] {
  return fields.map((field) => `set-var(txn.${field}) '${fieldOf(field)}'`);
}

/** A path is passed on as it came, and applications differ in how they read it. So no dot segment is let through. */
const ROUTE = [
  'set-var(txn.path) path',
  'set-var(txn.decoded) path,url_dec',
  refuse(400, 'The path is invalid.', 'if !{ var(txn.decoded) -m beg / } || { path_sub %00 }'),
  refuse(400, 'The path has a dot segment.', "if { var(txn.decoded) -m reg '[/\\x5c][.][.]?([/\\x5c;]|$)' }"),
  'set-var(txn.route) var(txn.domain),concat(,txn.path,/),map_beg(routes.map)',
  refuse(404, NO_ROUTE, 'unless { var(txn.route) -m found }'),
  ...readFields('pool', 'response_ms', 'idle_ms'),
];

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

const IS_GUARDED = '{ var(txn.site) -m end ,guarded }';

/** On a host with a restricted route, refuses a path that the most lenient reading would give to another route. */
const GUARD = [
  `set-var(txn.lenient) 'var(txn.decoded),lower,regsub("[;?#][^/]*",,g),regsub("[/\\x5c]+",/,g)' if ${IS_GUARDED}`,
  `set-var(txn.guard) var(txn.domain),concat(,txn.lenient,/),map_beg(guards.map) if ${IS_GUARDED}`,
  refuse(400, 'The path is ambiguous.', `if ${IS_GUARDED} !{ '${fieldOf('name')},lower,strcmp(txn.guard)' eq 0 }`),
];

/** The pool's rules deny and redirect, because there a request is counted for its route. */
const OPTIONS = [
  ...readFields('prefix', 'stripped', 'allowlist', 'redirect'),
  ...addressRules(`unless { var(txn.allowlist) -m str -- ${NONE} }`),
  `set-var(txn.denied) bool(1) if !{ var(txn.allowlist) -m str -- ${NONE} } ` +
    '!{ var(txn.allowlist),concat(:,txn.address),map_beg(ranges.map) -m found }',
  'set-var(txn.insecure) bool(1) if { var(txn.scheme) -m str http } !{ var(txn.site) -m sub ,off, }',
  'set-var(txn.target) pathq',
  'set-var(txn.location) str(https://),concat(,txn.host),concat(,txn.target) if { var(txn.insecure) -m found }',
  'set-var(txn.location) var(txn.scheme),concat(://,txn.redirect),concat(,txn.target) ' +
    `if !{ var(txn.redirect) -m str -- ${NONE} } !{ var(txn.insecure) -m found }`,
  `set-var(txn.response_ms) var(txn.idle_ms) if ${IS_GRPC}`,
  'set-header x-forwarded-prefix %[var(txn.prefix)] unless { var(txn.stripped) -m str 0 }',
];

function stripRules(routes: readonly CheckedRoute[]): string[] {
  const length = routes.reduce((most, route) => Math.max(most, strippedSegmentsOf(route)), STRIPPED_SEGMENTS_MIN);
  return Array.from(
    { length },
    (_, index) => `replace-path '^(?:/[^/]+){${index + 1}}/?(.*)' '/\\1' if { var(txn.stripped) -m str ${index + 1} }`,
  );
}
