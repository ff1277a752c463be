import type { DnsSettings, Maintenance, ProxySettings, Route, ServiceSpec } from '@skep/contracts';
import { parseConstraint } from '../services/constraint.ts';
import { isJob } from '../specs/defaults.ts';
import { parseIpRange } from '../ip/ip-range.ts';
import { predefinedNetworkOf } from '../networks/predefined-network.ts';
import {
  hasSameTls,
  isProxyPort,
  ROUTE_DEFAULTS,
  protocolOf,
  routeNameOf,
  routesOf,
  tlsOf,
} from '../networks/routes.ts';
import { PORT_MAX } from './endpoint-check.ts';
import { checkRouteHeaders } from './header-check.ts';
import { ProblemList, type SpecProblem } from './spec-problem.ts';

const ROUTES_PER_SERVICE_MAX = 100;
const ADDRESSES_MAX = 100;
const DNS_ZONES_MAX = 50;
const HOST_LENGTH_MAX = 253;
const PATH_LENGTH_MAX = 256;
const CA_LENGTH_MAX = 64 * 1024;
const DAY_MS = 24 * 3_600_000;
const DRAIN_TIMEOUT_MAX_MS = 3_600_000;

const HOST_LABEL = /^[a-z0-9]([a-z0-9-]{0,61}[a-z0-9])?$/;
/** Unreserved characters only, so that a path has one spelling and needs no quoting. */
const PATH = /^(\/(?!\.\.?(\/|$))[A-Za-z0-9._~-]+)*$/;
const HOST_EXPECTED = 'a DNS name in lower case, such as app.example.com (Punycode for other alphabets)';

export function checkRoutes(list: ProblemList, spec: ServiceSpec): void {
  const routes = routesOf(spec);
  if (routes.length === 0) return;
  if (routes.length > ROUTES_PER_SERVICE_MAX) {
    return list.add('routes', routes.length, `at most ${ROUTES_PER_SERVICE_MAX} routes`);
  }
  list.check(!isJob(spec.mode), 'routes', spec.mode.kind, 'a service, because a job serves no requests');
  const network = predefinedNetworkOf(spec.task);
  const isReachable = network === undefined || network === 'host';
  list.check(isReachable, 'routes', network, "a service on the cluster's networks or on the host's");
  routes.forEach((route, index) => {
    const at = `routes.items[${index}]`;
    checkRoute(list, at, route);
    const { port: publishedPort = ROUTE_DEFAULTS.port } = route;
    const loops = network === 'host' && route.redirectTo === undefined && isProxyPort({ publishedPort });
    list.check(!loops, `${at}.port`, publishedPort, "another port, because on the host's network it is the proxy's");
    const siblings = routes.slice(0, index).filter(({ host }) => host === route.host);
    const isNew = siblings.every((other) => routeNameOf(other) !== routeNameOf(route));
    list.check(isNew, at, routeNameOf(route), 'each host and path only once');
    const agrees = siblings.every((other) => hasSameTls(other, route));
    list.check(agrees, `${at}.tls`, tlsOf(route), `the same tls, cert and key for all routes of ${route.host}`);
  });
}

/** Everything that is wrong with the proxy's settings on their own. */
export function validateProxySettings(settings: ProxySettings): readonly SpecProblem[] {
  const list = new ProblemList();
  const { email, acmeDirectory, acmeCa, constraints, drainTimeoutMs, dashboard } = settings;
  const isEmail = email.length <= HOST_LENGTH_MAX && /^[\w.+'-]+@[A-Za-z0-9.-]+$/.test(email);
  list.check(email === '' || isEmail, 'email', email, 'an address of the form NAME@DOMAIN');
  if (acmeDirectory !== undefined) {
    const isUrl = /^https:\/\/[\w.:[\]-]+(\/[!-~]{0,1000})?$/.test(acmeDirectory);
    list.check(isUrl, 'acmeDirectory', acmeDirectory, 'an https:// URL without a user name');
  }
  if (acmeCa !== undefined) {
    const isPem = acmeCa.includes('-----BEGIN CERTIFICATE-----') && !acmeCa.includes('PRIVATE KEY');
    const expected = `certificates in PEM without a private key, of at most ${CA_LENGTH_MAX} bytes`;
    list.check(isPem && acmeCa.length <= CA_LENGTH_MAX, 'acmeCa', `${acmeCa.length} bytes`, expected);
  }
  constraints.forEach((text, index) => {
    const parsed = parseConstraint(text);
    if (parsed.kind === 'problem') list.add(`constraints[${index}]`, text, parsed.wanted);
  });
  checkAddresses(list, 'trustedProxies', settings.trustedProxies);
  checkAddresses(list, 'proxyProtocolFrom.items', settings.proxyProtocolFrom?.items ?? []);
  if (drainTimeoutMs !== undefined) {
    list.integer('drainTimeoutMs', drainTimeoutMs, { low: 0, high: DRAIN_TIMEOUT_MAX_MS });
  }
  if (dashboard !== undefined) checkDashboardRoute(list, dashboard);
  if (settings.dns !== undefined && settings.dns.zones.length > 0) checkDns(list, settings.dns);
  return list.problems;
}

function checkDns(list: ProblemList, { zones, provider, secret }: DnsSettings): void {
  list.check(zones.length <= DNS_ZONES_MAX, 'dns.zones', zones.length, `at most ${DNS_ZONES_MAX} zones`);
  zones.slice(0, DNS_ZONES_MAX).forEach((zone, index) => {
    list.check(isHostName(zone), `dns.zones[${index}]`, zone, 'a DNS name in lower case, such as example.com');
  });
  list.check(
    provider === 'cloudflare' || /^https?:\/\/[\w.:[\]-]+(\/[\w./~%-]{0,1000})?$/.test(provider),
    'dns.provider',
    /[@?]/.test(provider) ? '(not shown)' : provider,
    'cloudflare, or an https:// or http:// URL without credentials or a query (--dns-provider)',
  );
  list.check(Boolean(secret?.source), 'dns.secret', '', "a secret with the provider's credentials (--dns-secret)");
}

function checkDashboardRoute(list: ProblemList, route: Route): void {
  const { host, path, redirectTo } = route;
  const protocol = protocolOf(route) ?? 'http';
  checkRoute(list, 'dashboard', route);
  list.check(!host.startsWith('*'), 'dashboard.host', host, 'a host without a wildcard');
  list.check(path === '', 'dashboard.path', path, 'no path, because the dashboard needs a host of its own');
  list.check(route.exact !== true, 'dashboard.exact', 'true', 'no exact path, because the dashboard has many paths');
  list.check(tlsOf(route) !== 'off', 'dashboard.tls', 'off', 'TLS, because the page sends its session token');
  list.check(redirectTo === undefined, 'dashboard.redirectTo', redirectTo, 'no redirect');
  list.check(!route.checkPath, 'dashboard.checkPath', route.checkPath, 'no check, because it has no releases');
  const own = 'no compress, set-header or remove-header, because the dashboard decides on its own responses';
  list.check(route.responses === undefined, 'dashboard.responses', host, own);
  list.check(protocol === 'http', 'dashboard.protocol', protocol, 'http');
}

function checkRoute(list: ProblemList, at: string, route: Route): void {
  list.check(route.backendTls !== true || route.protocol !== 'h2c', `${at}.protocol`, 'h2c', 'http with backendTls');
  const { host, path, port, redirectTo, stickyCookie } = route;
  list.check(isHostName(host.replace(/^\*\./, '')), `${at}.host`, host, HOST_EXPECTED);
  const isPath = path.length <= PATH_LENGTH_MAX && PATH.test(path);
  list.check(isPath, `${at}.path`, path, 'a path such as /api, of letters, digits and ._~- without a final slash');
  if (port !== undefined) list.integer(`${at}.port`, port, { low: 1, high: PORT_MAX });
  checkTls(list, at, route);
  list.check(!route.stripPrefix || path !== '', `${at}.stripPrefix`, 'true', 'a route with a path to strip');
  if (redirectTo !== undefined) {
    list.check(isHostName(redirectTo), `${at}.redirectTo`, redirectTo, HOST_EXPECTED);
    list.check(redirectTo !== host, `${at}.redirectTo`, redirectTo, "another host than the route's own");
  }
  checkAddresses(list, `${at}.allowedAddresses`, route.allowedAddresses);
  if (stickyCookie !== undefined) {
    const expected = 'a cookie name of at most 64 letters, digits, _ and -';
    list.check(/^[\w-]{1,64}$/.test(stickyCookie), `${at}.stickyCookie`, stickyCookie, expected);
  }
  if (route.checkPath !== undefined) checkProbedPath(list, `${at}.checkPath`, route, route.checkPath);
  checkRouteHeaders(list, at, route);
  for (const key of ['responseTimeoutMs', 'idleTimeoutMs'] as const) {
    const given = route[key];
    const isInRange = given === undefined || (Number.isInteger(given) && given >= 1_000 && given <= 7 * DAY_MS);
    list.check(isInRange, `${at}.${key}`, `${given}ms`, 'a duration from 1 second to 7 days');
  }
}

function checkProbedPath(list: ProblemList, at: string, { path, stripPrefix, redirectTo }: Route, given: string): void {
  const isPath = given.length <= PATH_LENGTH_MAX && /^\/[\w./~%?=&:+-]*$/.test(given);
  list.check(isPath, at, given, 'a path such as /health, of letters, digits and ._~-/%?=&:+');
  const hasPrefix = !stripPrefix || `${given.split('?')[0]}/`.startsWith(`${path}/`);
  list.check(hasPrefix, at, given, `a path that starts with ${path}, which the route strips`);
  list.check(redirectTo === undefined, at, given, 'no check, because a redirect reaches no service');
}

function checkTls(list: ProblemList, at: string, route: Route): void {
  const { host, certificate, key } = route;
  const tls = tlsOf(route);
  if (tls === 'secret') list.check(certificate !== undefined, `${at}.certificate`, '', 'a secret with a certificate');
  else list.check((certificate ?? key) === undefined, `${at}.tls`, tls, 'tls=secret with cert, or no cert and key');
  if (tls !== 'acme') return;
  const remedy = 'Use tls=internal, tls=off, or your own certificate with cert=SECRET';
  list.check(host.includes('.'), `${at}.host`, host, `a name with a domain, for a certificate from ACME. ${remedy}`);
}

/** With its headers, a page must fit into the 28 KiB that HAProxy's buffer has for a response. */
export const MAINTENANCE_PAGE_BYTES_MAX = 24 * 1024;

/** `pageBytes` is the page's size in UTF-8. */
export function validateMaintenance({ allowedAddresses }: Maintenance, pageBytes: number): readonly SpecProblem[] {
  const list = new ProblemList();
  const expected = `at most ${MAINTENANCE_PAGE_BYTES_MAX} bytes`;
  list.check(pageBytes <= MAINTENANCE_PAGE_BYTES_MAX, 'page', `${pageBytes} bytes`, expected);
  checkAddresses(list, 'allowedAddresses', allowedAddresses);
  return list.problems;
}

function checkAddresses(list: ProblemList, at: string, addresses: readonly string[]): void {
  list.check(addresses.length <= ADDRESSES_MAX, at, addresses.length, `at most ${ADDRESSES_MAX} addresses`);
  addresses.slice(0, ADDRESSES_MAX).forEach((text, index) => {
    list.check(parseIpRange(text) !== undefined, `${at}[${index}]`, text, 'an IP address or a CIDR');
  });
}

/** The last label is not a number, so that an IPv4 address is no name. */
function isHostName(text: string): boolean {
  const labels = text.split('.');
  return text.length <= HOST_LENGTH_MAX && labels.every((label) => HOST_LABEL.test(label)) && !/(^|\.)\d+$/.test(text);
}
