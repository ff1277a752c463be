import { PROXY_HTTP_PORT, PROXY_HTTPS_PORT, ROUTE_DEFAULTS } from '@skep/objects';
import type { CheckedPlan } from '../checked-plan.ts';
import { DEFAULTS, fromVersion, JAIL, REPEAT_SERVER, requestRules, section } from './render-common.ts';
import { COUNTER_SECTIONS, countingLines, TIMING_LINES } from './render-counters.ts';
import { CERTIFICATE_LIST } from './render-certificates.ts';
import {
  ARRIVAL_LINES,
  DIRECT_HOP,
  HOP_RULES,
  HOP_SOCKET,
  http2Lines,
  IS_HOP,
  RESUMING_RULES,
  renderHop,
} from './render-hops.ts';
import { renderLoginHops } from './render-logins.ts';
import { fieldOf, PROXY_PROTOCOL_LIST } from './render-maps.ts';
import { POOL_CHOICE, REPEATABLE_RULE, renderRepeats } from './render-reuse.ts';
import { renderProbeFrontend } from '../route-probe.ts';
import { addressRules, IS_GRPC, isInList, routingRules } from './routing-rules.ts';

const LOG_FORMAT = [
  `%[var(txn.client)] [%tr] %[${fieldOf('name')}] %[var(txn.scheme)] %[var(txn.host),json(utf8s)]`,
  '%{+Q,+E}r %ST %B %Ta %si:%sp %ts',
].join(' ');

/** The most connections of clients. Hops may have as many again. */
export const CONNECTIONS_MAX = 30_000;

const HSTS = 'max-age=31536000';

/** The first bytes of the PROXY protocol's versions 1 and 2. */
const PROXY_SIGNATURES = '50524F585920 0D0A0D0A000D';

/** The sections that take requests and choose their pool. They hold no user's text. */
export function renderFrontends(plan: CheckedPlan, hasIpv6: boolean): string {
  const hasGates = plan.proxyProtocolFrom.length > 0;
  const addresses = (port: number): string[] => [`0.0.0.0:${port}`, ...(hasIpv6 ? [`:::${port} v6only`] : [])];
  const bind = (port: number, options = ''): string[] =>
    (hasGates ? [`unix@${JAIL}/port${port}.sock mode 666 accept-proxy`] : addresses(port)).map(
      (address) => `bind ${address}${options}`,
    );
  const bindTls = (protocols: string): string[] =>
    bind(PROXY_HTTPS_PORT, ` ssl crt-list ${CERTIFICATE_LIST} alpn ${protocols}`);
  const serving = servingLines(plan);
  return [
    COUNTER_SECTIONS,
    // Pools with abortonclose need the next frontend to have it too, so that it notices when a hop's connection closes.
    // The frontend can get the option only by inheriting it from a defaults section.
    section('defaults', ['mode http', 'option abortonclose']),
    section('frontend local', [
      `bind unix@${JAIL}/${HOP_SOCKET} mode 666 accept-proxy`,
      ...http2Lines(plan).resuming,
      ...requestRules([REPEATABLE_RULE, ...RESUMING_RULES]),
      ...serving,
    ]),
    renderRepeats(CONNECTIONS_MAX),
    DEFAULTS,
    ...(hasGates ? [PROXY_HTTP_PORT, PROXY_HTTPS_PORT].map((port) => renderGate(port, addresses(port))) : []),
    section('frontend public', [
      ...bind(PROXY_HTTP_PORT),
      // An earlier version cannot report a cut response over HTTP/2, so only clients without a choice get that.
      ...fromVersion('3.0', bindTls('h2,http/1.1'), bindTls('http/1.1,h2')),
      'option clitcpka',
      // The default would close the connections of twins too.
      'option http-keep-alive',
      ...requestRules([REPEATABLE_RULE]),
      ...ARRIVAL_LINES,
      ...serving,
      // A load balancer moves only new connections.
      ...(plan.isLeaving ? ['http-after-response set-header connection close unless { status 101 }'] : []),
    ]),
    renderProbeFrontend(plan.routes),
    renderHop(DIRECT_HOP, HOP_SOCKET, plan),
    renderLoginHops(plan),
  ].join('');
}

function servingLines(plan: CheckedPlan): string[] {
  // HAProxy 2.4 cannot set this for one request, and a silent stream must not reach it before its route's limit.
  const clientMs = plan.routes.reduce(
    (longest, route) => Math.max(longest, route.idleTimeoutMs, route.responseTimeoutMs),
    Number(ROUTE_DEFAULTS.idleTimeoutMs),
  );
  return [
    `maxconn ${CONNECTIONS_MAX}`,
    `timeout client ${clientMs}`,
    'timeout client-fin 30s',
    'timeout http-request 30s',
    'timeout http-keep-alive 2m',
    'option idle-close-on-response',
    ...requestRules([...HOP_RULES, 'set-var(txn.start) date(0,ms)', ...routingRules(plan)]),
    // From version 2.8, only the client's timeout applies until a request has ended.
    ...fromVersion('2.9', [`http-request set-timeout client var(txn.idle_ms) if ${IS_GRPC} !${IS_HOP}`]),
    `use_backend %[var(txn.hop)] if ${IS_HOP}`,
    ...POOL_CHOICE,
    // Only tasks' responses are timed. The proxy's own error for a failed repeat arrives like one.
    `http-response allow if ${IS_HOP} || { status 502:504 } { srv_name -m str ${REPEAT_SERVER} }`,
    ...TIMING_LINES,
    ...countingLines(plan.hasAccessLog ? LOG_FORMAT : undefined),
    `http-after-response set-header strict-transport-security ${HSTS} ` +
      'if { var(txn.hsts) -m found } !{ res.hdr(strict-transport-security) -m found }',
  ];
}

/**
 * Takes a port's connections, and gives each a PROXY header unless a listed balancer has. HAProxy's own option would
 * require the header of such a balancer, but many send their health checks without it.
 */
function renderGate(port: number, addresses: readonly string[]): string {
  const isListed = isInList(PROXY_PROTOCOL_LIST, 'sess.address');
  const hasHeader = `{ req.payload(0,6) -m bin ${PROXY_SIGNATURES} }`;
  return section(`listen port${port}`, [
    'mode tcp',
    ...addresses.map((address) => `bind ${address}`),
    `maxconn ${CONNECTIONS_MAX}`,
    'option clitcpka',
    ...['client', 'server', 'tunnel'].map((side) => `timeout ${side} 24d`),
    'timeout client-fin 30s',
    'tcp-request inspect-delay 30s',
    ...addressRules('sess.address', 'src').map((rule) => `tcp-request content ${rule}`),
    `tcp-request content set-var(sess.announced) bool(1) if ${isListed} ${hasHeader}`,
    'use-server announced if { var(sess.announced) -m found }',
    `server announced unix@/port${port}.sock weight 0`,
    `server direct unix@/port${port}.sock send-proxy-v2`,
  ]);
}
