// A request that may be repeated goes to its pool's twin, which has the same slots and reuses connections. If that one
// attempt fails, the frontend "repeat" passes the request to the pool itself, which opens a new connection and repeats
// nothing. Decision 35 says why HAProxy's plain retries are not enough.
import type { PoolKind } from '../checked-plan.ts';
import { TWIN_SUFFIX } from '../pools.ts';
import { JAIL, READ_HOST, REPEAT_SERVER, requestRules, section } from './render-common.ts';
import { countingLines } from './render-counters.ts';
import { fieldOf, readFields } from './render-maps.ts';
import { TURN_SHARES } from './turns.ts';

const REPEAT_SOCKET = 'repeat.sock';

/** The golden section of TURN_SHARES. Steps of this size reach every share, and are evenly spread at any time. */
const SHARE_STEP = 40_503;

export const IS_STICKY = '{ var(txn.sticky) -m found }';
export const IS_REPEATABLE = '{ var(txn.twin) -m found }';

/**
 * HAProxy may not have kept a body for a second attempt, and an upgraded connection cannot be reused. Windows
 * authentication logs in the whole connection, so the next client on it would inherit the login.
 */
export const REPEATABLE_RULE =
  `set-var(txn.twin) str(${TWIN_SUFFIX}) if { method GET HEAD OPTIONS } !{ req.hdr_val(content-length) gt 0 } ` +
  '!{ req.fhdr(transfer-encoding) -m found } !{ req.fhdr(upgrade) -m found } ' +
  '!{ req.fhdr(authorization) -m beg -i nego ntlm kerberos }';

/** For a frontend, after routing. */
export const POOL_CHOICE = [
  // A repeat's PROXY header names its route. After a reload, the name of its pool could mean another route.
  `unique-id-format '%[${fieldOf('id')}]'`,
  'use_backend %[var(txn.pool),concat(,txn.twin)]',
];

/**
 * A twin's settings. `use-server` rules choose the task. A retry ignores them and asks the balancer, which always takes
 * the first server, REPEAT_SERVER.
 */
export function twinLines(pool: string, { protocol, stickyCookie }: PoolKind): string[] {
  const share = `var(txn.count),div(txn.turns),mul(${SHARE_STEP}),mod(${TURN_SHARES})`;
  return [
    'option http-keep-alive',
    // Clients that shared an HTTP/2 connection could block each other.
    `http-reuse ${protocol === 'h2c' ? 'safe' : 'always'}`,
    'retries 1',
    'retry-on conn-failure empty-response',
    'balance first',
    ...requestRules([
      `set-var(txn.turns) str(${pool}),map(turns.map)`,
      `set-var(txn.turn) sc2_inc_gpc0,set-var(txn.count),mod(txn.turns),concat(:${pool}),map(turns.map)` +
        (stickyCookie === undefined ? '' : ` unless ${IS_STICKY}`),
      `set-var(txn.shares) 'var(txn.turn),field(3,",")' if { var(txn.turn) -m sub , }`,
    ]),
    `use-server '%[var(txn.turn),field(2,",")]' if { var(txn.shares) -m found } { ${share},sub(txn.shares) ge 0 }`,
    `use-server '%[var(txn.turn),field(1,",")]' if { var(txn.turn) -m found }`,
    `server ${REPEAT_SERVER} unix@/${REPEAT_SOCKET} send-proxy-v2 proxy-v2-options unique-id pool-max-conn 0`,
  ];
}

/**
 * The frontend for second attempts. Such a request has passed its route's restrictions and has been rewritten. The
 * first frontend logs and times it. This one knows its task, and counts it.
 */
export function renderRepeats(connectionsMax: number): string {
  return section('frontend repeat', [
    `bind unix@${JAIL}/${REPEAT_SOCKET} mode 666 accept-proxy`,
    `maxconn ${connectionsMax}`,
    'timeout client 24d',
    ...requestRules([
      'set-var(txn.route) fc_pp_unique_id,map(ids.map),map_beg(routes.map)',
      'set-var(txn.scheme) req.hdr(x-forwarded-proto)',
      READ_HOST,
      'set-var(txn.path) path',
      ...readFields('pool', 'prefix', 'response_ms', 'idle_ms'),
    ]),
    'use_backend %[var(txn.pool)]',
    ...countingLines(),
  ]);
}
