/** The empty directory to which the processes that carry traffic are confined. It has the sockets between them. */
export const JAIL = 'jail';

/** The first server of each twin, which leads to the frontend "repeat" of the current process. */
export const REPEAT_SERVER = 'repeat';

export function section(head: string, lines: readonly string[]): string {
  return `${head}\n${lines.map((line) => `  ${line}\n`).join('')}\n`;
}

export function requestRules(rules: readonly string[]): string[] {
  return rules.map((rule) => `http-request ${rule}`);
}

/** Lines that only HAProxy from this version on reads, and those that an earlier one reads instead. */
export function fromVersion(version: string, lines: readonly string[], earlier: readonly string[] = []): string[] {
  return [`.if version_atleast(${version})`, ...lines, '.else', ...earlier, '.endif'];
}

export const READ_HOST = "set-var(txn.host) req.fhdr(host),lower,field(1,:),rtrim('.')";

/** How long a task's node may take to acknowledge a new connection, or a request on a reused one. */
export const CONNECT_TIMEOUT = '2s';

export const DEFAULTS = section('defaults', [
  'mode http',
  'balance roundrobin',
  `timeout connect ${CONNECT_TIMEOUT}`,
  'timeout server 1m',
  'timeout tunnel 1h',
  // A retry avoids only the task that has just failed, and a lost node may have several.
  'retries 6',
  'retry-on conn-failure',
  'option redispatch 1',
  // Only twins reuse connections. If a reused one ends without an answer, nobody can tell whether the task
  // closed it as idle, or died after it had acted on the request.
  'http-reuse never',
  'option http-server-close',
  // Some servers would otherwise end a response only by closing, which makes a cut one look complete.
  'option http-pretend-keepalive',
  // From version 3.3, HAProxy would name the route's host to the managers, whose certificates do not have it.
  ...fromVersion('3.3', ['default-server no-sni-auto']),
]);
