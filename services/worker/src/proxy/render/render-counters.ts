// HAProxy counts its answers in stick tables, and writes the failed ones to a ring buffer. The worker reads both, so it
// does nothing for a single request, and HAProxy never waits for it. See decision 50.
import { TRAFFIC_LIMITS } from '@skep/objects';
import { REPEAT_SERVER, section } from './render-common.ts';

/**
 * Counts answers by "SLOT:CLASS:POOL:MILLISECONDS", and has the second of the latest in gpt0. A redirect or refusal has
 * no slot and no time. A repeated request has two entries: its task's without a time, and REPEAT_SERVER's for the time.
 */
export const ANSWERS_TABLE = 'counters/answers';

/** By pool. gpc0 counts the turns of its twin, and gpc1 the 5xx that HAProxy gave for want of a task's response. */
export const POOLS_TABLE = 'counters/pools';

/**
 * By a hash of method, host and path: the second of the latest answer below 500, in gpt0.
 * Each failure's line has its entry, which tells a path that has stopped working from one that never worked.
 */
export const PATHS_TABLE = 'counters/paths';
/** The key of PATHS_TABLE. It leaves out the pool, because a reload can give a route another one. */
const PATH_KEY = 'capture.req.method,concat(,txn.host),concat(,txn.path),xxh32';

export const FAILURES_RING = 'failures';
/** Enough for FAILURE_FORMAT with the longest path. */
const LINE_BYTES_MAX = 640;

/** Above each limit, a response's time is rounded up to a multiple of the step, which keeps the table small. */
export const LATENCY_STEPS = [
  { aboveMs: 10, stepMs: 5 },
  { aboveMs: 100, stepMs: 50 },
  { aboveMs: 1_000, stepMs: 500 },
  { aboveMs: 10_000, stepMs: 10_000 },
] as const;

export const COUNTER_SECTIONS = [
  // A reload would empty a backend's table before its last counts are read. No peer exists, and nothing is shared.
  section('peers counters', [
    'disabled',
    'table answers type string len 32 size 200k store gpt0,http_req_cnt',
    'table pools type string len 8 size 100k store gpc0,gpc1',
    'table paths type integer size 50k expire 1h store gpt0',
  ]),
  // About 800 lines. The newest overwrite the oldest.
  section(`ring ${FAILURES_RING}`, ['format rfc5424', `maxlen ${LINE_BYTES_MAX}`, 'size 131072']),
].join('');

/** The rule that tracks a request in POOLS_TABLE. A pool and its twin share one entry. */
export function poolCountRule(pool: string): string {
  return `track-sc2 str(${pool}) table ${POOLS_TABLE}`;
}

/** Request rules that count an answer which the pool is about to give itself. */
export function deflectionRules(isRedirected: string, isRefused: string): string[] {
  const track = (statusClass: number): string =>
    `track-sc0 str(:${statusClass}),concat(:,txn.pool,:) table ${ANSWERS_TABLE}`;
  // Only the first that matches has an effect.
  return [`${track(4)} if ${isRefused}`, `${track(3)} if ${isRedirected}`, 'sc-set-gpt0(0) date'];
}

const COUNT_RULES = [
  'set-var(txn.answer) status,div(100),concat(:,txn.pool),concat(:,txn.ms)',
  `track-sc0 srv_name,concat(:,txn.answer) table ${ANSWERS_TABLE}`,
  'sc-set-gpt0(0) date',
  `track-sc1 ${PATH_KEY} table ${PATHS_TABLE} if { status lt 500 }`,
  'sc-set-gpt0(1) date',
];

/** For a frontend that has set txn.start, before its `countingLines`. */
export const TIMING_LINES = [
  'set-var(txn.ms) date(0,ms),sub(txn.start)',
  ...LATENCY_STEPS.map(
    ({ aboveMs, stepMs }) =>
      `set-var(txn.ms) var(txn.ms),add(${stepMs - 1}),div(${stepMs}),mul(${stepMs}) ` +
      `if { var(txn.ms) -m int gt ${aboveMs} }`,
  ),
].map((rule) => `http-response ${rule}`);

/** `parseFailures` reads it. The method comes last, because it can be of any length. */
const FAILURE_FORMAT = [
  'failed %rt %f %b %s %ST %[var(txn.answer)] %[var(txn.unanswered)]',
  '%[var(txn.response_ms)] %[var(txn.grpc_ms)]',
  `%[${PATH_KEY},table_gpt0(${PATHS_TABLE})]`,
  `%[var(txn.path),bytes(0,${TRAFFIC_LIMITS.pathLength}),hex] %HM`,
].join(' ');

/** For a frontend that chooses pools. With a format, it also writes the access log. */
export function countingLines(accessLogFormat?: string): string[] {
  return [
    ...COUNT_RULES.map((rule) => `http-response ${rule}`),
    // HAProxy's own errors skip the rules above, and no rule can add an entry to a table this late.
    'http-after-response set-var(txn.unanswered) sc2_inc_gpc1 ' +
      `if !{ sc0_tracked } { status ge 500 } !{ srv_name -m str ${REPEAT_SERVER} }`,
    'option dontlognull',
    'option log-separate-errors',
    `log ring@${FAILURES_RING} len ${LINE_BYTES_MAX} format rfc5424 local0 err`,
    // A frontend has one format for all its logs, but only the ring's lines have this structured data.
    `log-format-sd '${FAILURE_FORMAT}'`,
    `log-format '${accessLogFormat ?? '%ST'}'`,
    accessLogFormat === undefined ? 'option dontlog-normal' : 'log stdout len 4096 format raw local0',
  ];
}
