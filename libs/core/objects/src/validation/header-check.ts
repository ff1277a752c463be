import type { Route } from '@skep/contracts';
import { ProblemList, type SpecProblem } from './spec-problem.ts';

const HEADERS_MAX = 20;

/** HAProxy keeps 4 KiB of its buffer free for added headers, and its own need the rest. */
const HEADER_BYTES_MAX = 3_072;

const NAME = /^[A-Za-z0-9][\w.-]{0,99}$/;
const VALUE = /^[!-~]([ -~]*[!-~])?$/;

/** These say where a body ends, how it is encoded, or what becomes of the connection. */
const FRAMING = new Set([
  ...['content-length', 'content-encoding', 'content-range', 'transfer-encoding', 'te', 'trailer'],
  ...['connection', 'proxy-connection', 'keep-alive', 'upgrade', 'sec-websocket-accept', 'sec-websocket-extensions'],
]);

/** Everything that is wrong with the headers that a route sets and removes. */
export function validateRouteHeaders(route: Route): readonly SpecProblem[] {
  const list = new ProblemList();
  checkRouteHeaders(list, 'route', route);
  return list.problems;
}

export function checkRouteHeaders(list: ProblemList, at: string, { responses, stickyCookie }: Route): void {
  const headers = responses?.headers ?? [];
  const path = `${at}.responses.headers`;
  list.check(headers.length <= HEADERS_MAX, path, headers.length, `at most ${HEADERS_MAX} headers to set or remove`);
  const bytes = headers.reduce((sum, { name, value = '' }) => sum + name.length + value.length, 0);
  list.check(
    bytes <= HEADER_BYTES_MAX,
    path,
    `${bytes} bytes`,
    `at most ${HEADER_BYTES_MAX} bytes of names and values`,
  );
  const seen = new Set<string>();
  for (const [index, { name, value }] of headers.slice(0, HEADERS_MAX).entries()) {
    const check = (condition: boolean, expected: string, given = name): void =>
      list.check(condition, `${path}[${index}]`, given, expected);
    const key = name.toLowerCase();
    check(NAME.test(name), 'a header name such as X-Frame-Options, of at most 100 letters, digits and ._-');
    check(!FRAMING.has(key), 'another header, because this one frames the response');
    check(!seen.has(key), 'each header only once. Join several values with commas');
    seen.add(key);
    if (value === undefined) {
      check(key !== 'set-cookie' || stickyCookie === undefined, 'another header, because sticky-cookie needs this one');
      continue;
    }
    check(key !== 'set-cookie', "another header, because this one would replace all of the application's cookies");
    const remedy = value === '' ? 'To remove the header, use remove-header' : 'Percent-encode other characters';
    check(VALUE.test(value), `printable ASCII for ${name}, with no space at either end. ${remedy}`, value);
  }
}
