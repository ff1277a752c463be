import { PROXY_HTTP_PORT, PROXY_HTTPS_PORT, ROUTE_DEFAULTS } from '@skep/objects';
import type { CheckedRoute } from './checked-plan.ts';
import { NONE, ROUTE_FIELDS, strippedSegmentsOf, TRUSTED_LIST } from './render-maps.ts';

export const CERTIFICATE_LIST = 'certificates.list';

/** The empty directory to which the processes that carry traffic are confined. */
export const JAIL = 'jail';

/** The stick table that counts responses by "POOL:MILLISECONDS". */
export const LATENCY_TABLE = 'latency';

/** Up to each limit, a response's time is rounded up to a multiple of the step, which keeps the table small. */
export const LATENCY_STEPS = [
  { aboveMs: 10, stepMs: 5 },
  { aboveMs: 100, stepMs: 50 },
  { aboveMs: 1_000, stepMs: 500 },
  { aboveMs: 10_000, stepMs: 10_000 },
] as const;

/** The most trusted proxies in a row behind which the client is found. */
const TRUSTED_HOPS_MAX = 4;

/** There are always rules to strip this many segments, so that a usual prefix needs no reload. */
const STRIPPED_SEGMENTS_MIN = 4;

const LOG_FORMAT = [
  '%[var(txn.client)] [%tr] %[var(txn.name)] %[var(txn.scheme)] %[var(txn.host),json(utf8s)]',
  '%{+Q,+E}r %ST %B %Ta %si:%sp %ts',
].join(' ');

const IS_GRPC = '{ req.hdr(content-type) -m beg application/grpc }';

const HANDOVER_SOCKET = 'handover.sock';

/** The sections that take requests and choose their pool. They hold no user's text. */
export function renderFrontend(routes: readonly CheckedRoute[], hasIpv6: boolean): string {
  const tls = `ssl crt-list ${CERTIFICATE_LIST} strict-sni alpn h2,http/1.1`;
  const addresses = (port: number): string[] => [`0.0.0.0:${port}`, ...(hasIpv6 ? [`:::${port} v6only`] : [])];
  // HAProxy 2.4 cannot set this for one request, and a silent stream must not reach it before its route's limit.
  const clientMs = routes.reduce(
    (longest, route) => Math.max(longest, route.idleTimeoutMs, route.responseTimeoutMs),
    Number(ROUTE_DEFAULTS.idleTimeoutMs),
  );
  const lines = [
    ...addresses(PROXY_HTTP_PORT).map((address) => `bind ${address}`),
    ...addresses(PROXY_HTTPS_PORT).map((address) => `bind ${address} ${tls}`),
    `bind unix@${JAIL}/${HANDOVER_SOCKET} name handover mode 666 accept-proxy`,
    `timeout client ${clientMs}`,
    'timeout client-fin 30s',
    'timeout http-request 30s',
    'timeout http-keep-alive 2m',
    'option clitcpka',
    'option idle-close-on-response',
    'option dontlognull',
    'log stdout len 4096 format raw local0',
    `log-format '${LOG_FORMAT}'`,
    ...requestRules([...HANDOVER, ...clientRules(), ...HOST, ...PATH, ...ROUTE, ...stripRules(routes), ...HEADERS]),
    // From version 2.8, only the client's timeout applies until a request has ended.
    '.if version_atleast(2.9)',
    `http-request set-timeout client var(txn.idle_ms) if ${IS_GRPC}`,
    '.endif',
    'use_backend handover_h2 if { var(txn.handover) -m found } { fc_http_major 2 } !{ req.hdr(upgrade) -m found }',
    'use_backend handover_h1 if { var(txn.handover) -m found }',
    'use_backend %[var(txn.pool)]',
    ...latencyRules(),
  ];
  return [
    section('frontend public', lines),
    handoverSection('handover_h1', ''),
    handoverSection('handover_h2', ' proto h2'),
    section(`backend ${LATENCY_TABLE}`, ['stick-table type string len 24 size 200k store http_req_cnt']),
  ].join('');
}

export function section(head: string, lines: readonly string[]): string {
  return `${head}\n${lines.map((line) => `  ${line}\n`).join('')}\n`;
}

export function requestRules(rules: readonly string[]): string[] {
  return rules.map((rule) => `http-request ${rule}`);
}

function refuse(status: number, text: string, condition: string): string {
  return `return status ${status} content-type text/plain string "${text}\\n" ${condition}`;
}

/** After a reload, an old process passes the last request of each idle connection to the new one. */
const HANDOVER = [
  'set-var(txn.scheme) str(http)',
  'set-var(txn.scheme) str(https) if { ssl_fc }',
  'set-var(txn.scheme) req.hdr(skep-scheme) if { so_name handover }',
  'del-header skep-scheme',
  'set-var(txn.handover) bool(1) if { stopping }',
  'set-log-level silent if { var(txn.handover) -m found } || !{ str(log),map(settings.map) -m found }',
  'allow if { var(txn.handover) -m found }',
  'set-var(txn.start) date(0,ms)',
];

function handoverSection(name: string, protocol: string): string {
  return section(`backend ${name}`, [
    'http-request set-header skep-scheme %[var(txn.scheme)]',
    'http-reuse never',
    // The new process applies the route's limits.
    'timeout server 24d',
    `server current unix@/${HANDOVER_SOCKET} send-proxy-v2${protocol}`,
  ]);
}

/** Sets txn.client, and txn.address to the form in which ranges.map has it. */
function setClient(sample: string, condition: string): string[] {
  return [
    `set-var(txn.client) ${sample} ${condition}`,
    `set-var(txn.hex) var(txn.client),hex ${condition}`,
    `set-var(txn.address) var(txn.hex),length,concat(:,txn.hex) ${condition}`,
  ].map((rule) => rule.trimEnd());
}

/** The client is the last address of the chain that is not a trusted proxy. */
function clientRules(): string[] {
  const isTrusted = `{ str(${TRUSTED_LIST}),concat(:,txn.address),map_beg(ranges.map) -m found }`;
  const isProxied = '{ var(txn.proxied) -m found }';
  return [
    ...setClient('src', ''),
    `set-var(txn.proxied) bool(1) if ${isTrusted}`,
    ...Array.from({ length: TRUSTED_HOPS_MAX }, (_, hop) =>
      setClient(`req.hdr_ip(x-forwarded-for,-${hop + 1})`, `if ${isProxied} ${isTrusted}`),
    ).flat(),
    `set-var(txn.scheme) req.hdr(x-forwarded-proto,1),lower if ${isProxied} ` +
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

/**
 * A path is passed on as it came, and applications differ in how they read it. So dot segments are refused in every
 * spelling, and on a guarded host so is a path that the most lenient reading would give to another route.
 */
const PATH = [
  'set-var(txn.path) path',
  'set-var(txn.decoded) path,url_dec',
  refuse(400, 'The path is invalid.', 'if !{ var(txn.decoded) -m beg / } || { path_sub %00 }'),
  refuse(400, 'The path has a dot segment.', "if { var(txn.decoded) -m reg '[/\\x5c][.][.]?([/\\x5c;]|$)' }"),
  'set-var(txn.route) var(txn.domain),concat(,txn.path,/),map_beg(routes.map)',
  refuse(404, NO_ROUTE, 'unless { var(txn.route) -m found }'),
  ...ROUTE_FIELDS.map((field, index) => `set-var(txn.${field}) 'var(txn.route),field(${index + 1},",")'`),
  ...[
    'set-var(txn.lenient) \'var(txn.decoded),lower,regsub("[;?#][^/]*",,g),regsub("[/\\x5c]+",/,g)\'',
    'set-var(txn.guard) var(txn.domain),concat(,txn.lenient,/),map_beg(guards.map)',
  ].map((rule) => `${rule} if { var(txn.site) -m end ,guarded }`),
  refuse(
    400,
    'The path is ambiguous.',
    'if { var(txn.site) -m end ,guarded } !{ var(txn.name),lower,strcmp(txn.guard) eq 0 }',
  ),
];

/** Decides what the pool's rules carry out. There, it is counted for the route. */
const ROUTE = [
  `set-var(txn.denied) bool(1) if !{ var(txn.allowlist) -m str -- ${NONE} } ` +
    '!{ var(txn.allowlist),concat(:,txn.address),map_beg(ranges.map) -m found }',
  'set-var(txn.insecure) bool(1) if { var(txn.scheme) -m str http } !{ var(txn.site) -m sub ,off, }',
  'set-var(txn.target) pathq',
  'set-var(txn.location) str(https://),concat(,txn.host),concat(,txn.target) if { var(txn.insecure) -m found }',
  'set-var(txn.location) var(txn.scheme),concat(://,txn.redirect),concat(,txn.target) ' +
    `if !{ var(txn.redirect) -m str -- ${NONE} } !{ var(txn.insecure) -m found }`,
  `set-var(txn.response_ms) var(txn.idle_ms) if ${IS_GRPC}`,
];

function stripRules(routes: readonly CheckedRoute[]): string[] {
  const length = routes.reduce((most, route) => Math.max(most, strippedSegmentsOf(route)), STRIPPED_SEGMENTS_MIN);
  return Array.from(
    { length },
    (_, index) => `replace-path '^(?:/[^/]+){${index + 1}}/?(.*)' '/\\1' if { var(txn.stripped) -m str ${index + 1} }`,
  );
}

const HEADERS = [
  // Some servers read an underscore as a hyphen.
  "del-header '^(x[-_]forwarded[-_].*|x[-_]real[-_]ip|forwarded)$' -m reg unless { var(txn.proxied) -m found }",
  'set-header x-forwarded-for "%[req.fhdr(x-forwarded-for)], %[src]" if { req.fhdr_cnt(x-forwarded-for) eq 1 }',
  'add-header x-forwarded-for %[src] unless { req.fhdr_cnt(x-forwarded-for) eq 1 }',
  'set-header x-forwarded-proto %[var(txn.scheme)]',
  'set-header x-forwarded-host %[req.fhdr(host)] unless { req.fhdr(x-forwarded-host) -m found }',
  `set-header x-forwarded-port ${PROXY_HTTPS_PORT} ` +
    'if { var(txn.scheme) -m str https } !{ req.fhdr(x-forwarded-port) -m found }',
  `set-header x-forwarded-port ${PROXY_HTTP_PORT} unless { req.fhdr(x-forwarded-port) -m found }`,
  'set-header x-forwarded-prefix %[var(txn.prefix)] unless { var(txn.stripped) -m str 0 }',
  'set-header x-real-ip %[var(txn.client)]',
  "set-header forwarded 'for=%[var(txn.client)];host=%[var(txn.host)];proto=%[var(txn.scheme)]' " +
    'if { var(txn.address) -m beg 8: }',
  'set-header forwarded \'for="[%[var(txn.client)]]";host=%[var(txn.host)];proto=%[var(txn.scheme)]\' ' +
    'unless { var(txn.address) -m beg 8: }',
];

function latencyRules(): string[] {
  return [
    'set-var(txn.ms) date(0,ms),sub(txn.start)',
    ...LATENCY_STEPS.map(
      ({ aboveMs, stepMs }) =>
        `set-var(txn.ms) var(txn.ms),add(${stepMs - 1}),div(${stepMs}),mul(${stepMs}) ` +
        `if { var(txn.ms) -m int gt ${aboveMs} }`,
    ),
    `track-sc0 var(txn.pool),concat(:,txn.ms) table ${LATENCY_TABLE}`,
  ].map((rule) => `http-response ${rule}`);
}
