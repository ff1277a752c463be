// A hop passes a request, as it came, to the frontend "local" of the current process. It has a connection of its own
// for each request, with the client's address in a PROXY header.
import type { CheckedPlan } from '../checked-plan.ts';
import { fromVersion, requestRules, section } from './render-common.ts';
import { IS_REPEATABLE } from './render-reuse.ts';

export const HOP_SOCKET = 'handover.sock';

/** The backend that leads straight to that frontend. */
export const DIRECT_HOP = 'hop';

export const IS_HOP = '{ var(txn.hop) -m found }';

/** Whether the client speaks HTTP/2. It is a whole condition, which holds behind a hop only with `http2Lines`. */
export const IS_HTTP2 = '{ fc_http_major 2 } || { var(txn.http2) -m found }';

/** Lines that carry IS_HTTP2 across a hop. Only compression before version 3.0 needs it. */
export function http2Lines({ routes }: CheckedPlan): Record<'sending' | 'resuming', string[]> {
  const isNeeded = routes.some(({ kind }) => kind.responses?.compress === true);
  const lines = (rule: string): string[] => (isNeeded ? fromVersion('3.0', [], requestRules([rule])) : []);
  return {
    sending: lines(`set-header skep-http2 1 if ${IS_HTTP2}`),
    resuming: lines('set-var(txn.http2) req.hdr(skep-http2)'),
  };
}

/** Lines for a request from outside, which note what a hop would hide. */
export const ARRIVAL_LINES = [
  ...requestRules(['set-var(txn.scheme) ssl_fc,iif(https,http)']),
  // Before version 3, HAProxy answers 502 only to the first request of an HTTP/1 connection. If a task fails to answer
  // any other, it tells the client to repeat the request, and logs nothing.
  ...fromVersion(
    '3.0',
    [],
    requestRules([`set-var(txn.hop) str(${DIRECT_HOP}) if !${IS_REPEATABLE} !{ http_first_req }`]),
  ),
];

/** Rules for a request from a hop. */
export const RESUMING_RULES = [
  'set-var(txn.scheme) req.hdr(skep-scheme)',
  'del-header skep-http2',
  'set-var(txn.checked) req.hdr(skep-checked)',
  'set-var(txn.passed) req.hdr(skep-passed)',
];

/** Rules for every request, before routing. After a reload, an old process passes further requests to the new one. */
export const HOP_RULES = [
  ...['scheme', 'checked', 'passed'].map((name) => `del-header skep-${name}`),
  `set-var(txn.hop) str(${DIRECT_HOP}) if { stopping }`,
  `set-log-level silent if ${IS_HOP}`,
  `allow if ${IS_HOP}`,
];

/** A backend that passes requests from a frontend to a socket in the jail. */
export function renderHop(name: string, socket: string, plan: CheckedPlan): string {
  return section(`backend ${name}`, [
    'http-request set-header skep-scheme %[var(txn.scheme)]',
    ...http2Lines(plan).sending,
    ...hopLines(socket),
  ]);
}

export function hopLines(socket: string): string[] {
  // The frontend "local" applies the route's limits.
  return ['timeout server 24d', 'timeout tunnel 24d', `server next unix@/${socket} send-proxy-v2`];
}
