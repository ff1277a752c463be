// A hop passes a request, as it came, to the frontend "local" of the current process. It has a connection of its own
// for each request, with the client's address in a PROXY header.
import { section } from './render-common.ts';

export const HOP_SOCKET = 'handover.sock';

/** The backend that leads straight to that frontend. */
export const DIRECT_HOP = 'hop';

export const IS_HOP = '{ var(txn.hop) -m found }';
export const IS_HTTP2 = '{ var(txn.http2) -m found }';
export const IS_BEFORE_3 = '{ var(proc.before3) -m found }';

/** Rules for a request from outside, which note what a hop would hide. */
export const ARRIVAL_RULES = [
  'set-var(txn.scheme) str(http)',
  'set-var(txn.scheme) str(https) if { ssl_fc }',
  'set-var(txn.http2) bool(1) if { fc_http_major 2 }',
  // Before version 3, HAProxy answers 502 only to the first request of an HTTP/1 connection. If a task fails to answer
  // any other, it tells the client to repeat the request, and logs nothing.
  `set-var(txn.hop) str(${DIRECT_HOP}) if ${IS_BEFORE_3} !{ http_first_req }`,
];

/** Rules for a request from a hop. */
export const RESUMING_RULES = [
  'set-var(txn.scheme) req.hdr(skep-scheme)',
  'set-var(txn.http2) bool(1) if { req.hdr(skep-http2) -m found }',
  'set-var(txn.checked) req.hdr(skep-checked)',
  'set-var(txn.passed) req.hdr(skep-passed)',
];

/** Rules for both, before routing. After a reload, an old process passes each further request to the new one. */
export const HOP_RULES = [
  ...['scheme', 'http2', 'checked', 'passed'].map((name) => `del-header skep-${name}`),
  `set-var(txn.hop) str(${DIRECT_HOP}) if { stopping }`,
  `set-log-level silent if ${IS_HOP} || !{ str(log),map(settings.map) -m found }`,
  `allow if ${IS_HOP}`,
];

/** A backend that passes requests from a frontend to a socket in the jail. */
export function renderHop(name: string, socket: string): string {
  return section(`backend ${name}`, [
    'http-request set-header skep-scheme %[var(txn.scheme)]',
    `http-request set-header skep-http2 1 if ${IS_HTTP2}`,
    ...hopLines(socket),
  ]);
}

export function hopLines(socket: string): string[] {
  // The frontend "local" applies the route's limits.
  return ['timeout server 24d', 'timeout tunnel 24d', `server next unix@/${socket} send-proxy-v2`];
}
