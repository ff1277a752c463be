import { PROXY_HTTP_PORT, PROXY_HTTPS_PORT, ROUTE_DEFAULTS } from '@skep/objects';
import type { CheckedPlan } from './checked-plan.ts';
import { fieldOf, IS_GRPC, routingRules } from './routing-rules.ts';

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

const LOG_FORMAT = [
  `%[var(txn.client)] [%tr] %[${fieldOf('name')}] %[var(txn.scheme)] %[var(txn.host),json(utf8s)]`,
  '%{+Q,+E}r %ST %B %Ta %si:%sp %ts',
].join(' ');

const HANDOVER_SOCKET = 'handover.sock';

/** The sections that take requests and choose their pool. They hold no user's text. */
export function renderFrontend(plan: CheckedPlan, hasIpv6: boolean): string {
  const tls = `ssl crt-list ${CERTIFICATE_LIST} strict-sni alpn h2,http/1.1`;
  const addresses = (port: number): string[] => [`0.0.0.0:${port}`, ...(hasIpv6 ? [`:::${port} v6only`] : [])];
  // HAProxy 2.4 cannot set this for one request, and a silent stream must not reach it before its route's limit.
  const clientMs = plan.routes.reduce(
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
    ...requestRules([...HANDOVER, ...routingRules(plan)]),
    // From version 2.8, only the client's timeout applies until a request has ended.
    '.if version_atleast(2.9)',
    `http-request set-timeout client var(txn.idle_ms) if ${IS_GRPC}`,
    '.endif',
    'use_backend %[var(txn.pool)] unless { var(txn.handover) -m found }',
    'use_backend handover_h2 if { fc_http_major 2 } !{ req.hdr(upgrade) -m found }',
    'default_backend handover_h1',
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
