// Each password list has an HAProxy process of its own, because hashes are slow: HAProxy computes one for each user
// when it starts, and one for each login. A request with an unknown login takes a hop through that process, which adds
// its verdict as headers.
import { type CheckedPlan, type PasswordList, passwordListsOf } from '../checked-plan.ts';
import { requestRules, section } from './render-common.ts';
import { HOP_SOCKET, hopLines, IS_HOP, renderHop } from './render-hops.ts';
import { fieldOf, NONE } from './render-maps.ts';

/** The stick table of logins that have succeeded, so that a password is not hashed for each request. */
const LOGIN_TABLE = 'logins';

const IS_LOCKED = '{ var(txn.locked) -m found }';
const HAS_LOGIN = '{ var(txn.login) -m found }';
const isAboutList = (verdict: string): string => `{ var(txn.${verdict}),strcmp(txn.locked) eq 0 }`;

/** Leaves txn.locked set if the request needs a password and has no valid one. */
export const LOGIN_RULES = [
  `set-var(txn.locked) '${fieldOf('passwords')}' unless { '${fieldOf('passwords')}' -m str -- ${NONE} }`,
  `set-var(txn.login) req.fhdr(authorization),concat(:,txn.locked),sha2(256) ` +
    `if ${IS_LOCKED} !{ var(txn.denied) -m found }`,
  `unset-var(txn.login) if !${isAboutList('passed')} ${isAboutList('checked')}`,
  `set-var(txn.hop) str(login-),concat(,txn.locked) if ${HAS_LOGIN} !${isAboutList('passed')} ` +
    `!{ var(txn.login),in_table(${LOGIN_TABLE}) -m bool }`,
  `set-log-level silent if ${IS_HOP}`,
  `allow if ${IS_HOP}`,
  `track-sc1 var(txn.login) table ${LOGIN_TABLE} if ${HAS_LOGIN}`,
  `unset-var(txn.locked) if ${HAS_LOGIN}`,
];

/** No password is asked for over plain HTTP if the route has HTTPS. */
export const LACKS_LOGIN = `${IS_LOCKED} !{ var(txn.insecure) -m found }`;

/** Names the backend of a list's hop, and the files of its process. */
export function loginNameOf({ digest }: PasswordList): string {
  return `login-${digest}`;
}

/** The main process's sections. */
export function renderLoginHops(plan: CheckedPlan): string {
  return [
    section(`backend ${LOGIN_TABLE}`, ['stick-table type binary len 32 size 10k expire 10m']),
    ...passwordListsOf(plan)
      .map(loginNameOf)
      .map((name) => renderHop(name, `${name}.sock`, plan)),
  ].join('');
}

/** The sections of a list's own process, which inherits its socket. */
export function renderLoginProcess(list: PasswordList): string {
  const users = list.users.map(({ user, hash }) => `user ${user} password '${hash}'`);
  return (
    section('userlist users', users) +
    section('listen login', [
      'bind fd@3 accept-proxy',
      'timeout client 24d',
      ...requestRules([
        `set-header skep-checked ${list.digest}`,
        `set-header skep-passed ${list.digest} if { http_auth(users) }`,
      ]),
      ...hopLines(HOP_SOCKET),
    ])
  );
}
