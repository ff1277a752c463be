import { createHash } from 'node:crypto';
import { isIP } from 'node:net';
import { compareText } from '@skep/base';
import type { Maintenance, RouteResponses, RouteTls } from '@skep/contracts';
import {
  type BackendProtocol,
  type IpRange,
  MAINTENANCE_PAGE_BYTES_MAX,
  parseIpRange,
  parsePasswordFile,
  protocolOf,
  ROUTE_DEFAULTS,
  routeNameOf,
  tlsOf,
  validateRouteHeaders,
} from '@skep/objects';
import type { PlannedBackend, PlannedRoute, ProxyCredentials, ProxyPlan } from './proxy-plan.ts';

/** A plan whose every text is safe in HAProxy's files and commands. */
export interface CheckedPlan {
  readonly routes: readonly CheckedRoute[];
  /** The ADDRESS:PORT of each lost backend that no route lists. */
  readonly lostEndpoints: readonly string[];
  readonly trustedProxies: readonly IpRange[];
  readonly proxyProtocolFrom: readonly IpRange[];
  readonly isLeaving: boolean;
  readonly hasAccessLog: boolean;
  readonly acmeThumbprint: string | undefined;
  /** The chain and the key in PEM, by host. */
  readonly certificates: ReadonlyMap<string, string>;
  /** What was left out, and why. */
  readonly problems: readonly string[];
}

export interface CheckedRoute {
  readonly name: string;
  readonly serviceName: string;
  readonly host: string;
  readonly path: string;
  readonly isExact: boolean;
  readonly tls: RouteTls;
  readonly hasHsts: boolean;
  /** It has an invalid option, and serves nobody. */
  readonly isClosed: boolean;
  readonly stripsPrefix: boolean;
  readonly redirectTo: string | undefined;
  readonly allowed: readonly IpRange[];
  readonly passwords: PasswordList | undefined;
  readonly maintenance: CheckedMaintenance | undefined;
  readonly responseTimeoutMs: number;
  readonly idleTimeoutMs: number;
  readonly kind: PoolKind;
  /** With weights from 0 to HAProxy's maximum. */
  readonly backends: readonly PlannedBackend[];
}

interface CheckedMaintenance {
  /** Empty for the default page. It may appear only in a file of its own. */
  readonly page: string;
  readonly pageDigest: string;
  readonly allowed: readonly IpRange[];
}

export interface PasswordList {
  /** The same for lists with the same users. */
  readonly digest: string;
  readonly users: readonly { readonly user: string; readonly hash: string }[];
}

/** The options of a route that HAProxy cannot change without a reload. */
export interface PoolKind {
  readonly protocol: BackendProtocol;
  readonly stickyCookie?: string;
  readonly rootsPem?: string;
  /** A header's value may appear in a file only with escapes. */
  readonly responses?: RouteResponses;
}

/** HAProxy's limits. */
const WEIGHT_MAX = 256;
const TIMEOUT_MAX_MS = 2 ** 31 - 1;
export const ROUTE_BACKENDS_MAX = 4_000;

const HOST = /^(?=.{1,253}$)(\*\.)?[a-z0-9_-]+(\.[a-z0-9_-]+)*$/;
const PATH = /^(?=.{0,1024}$)(\/(?!\.\.?(\/|$))[\w.~-]+)*$/;
const COOKIE_NAME = /^[\w.-]{1,128}$/;
const THUMBPRINT = /^[\w-]{1,128}$/;
const CERTIFICATE_BLOCK = /-----BEGIN CERTIFICATE-----[A-Za-z0-9+/=\s]+-----END CERTIFICATE-----/g;
const KEY_BLOCK = /-----BEGIN ((?:RSA |EC )?PRIVATE KEY)-----[A-Za-z0-9+/=\s]+-----END \1-----/g;

class InvalidRoute extends Error {}

/** Checks a plan again, whatever the managers have checked. One bad route or certificate blocks no other. */
export function checkPlan(plan: ProxyPlan, credentials: ProxyCredentials): CheckedPlan {
  const problems: string[] = [];
  const routes = new Map<string, CheckedRoute>();
  for (const planned of plan.routes) {
    const name = routeNameOf(planned.route);
    if (!HOST.test(planned.route.host) || !PATH.test(planned.route.path) || routes.has(name)) {
      problems.push(`Route ${JSON.stringify(name)} is skipped: it is invalid or repeated. Change or remove it.`);
      continue;
    }
    try {
      routes.set(name, checkRoute(planned, credentials));
    } catch (error) {
      if (!(error instanceof InvalidRoute)) throw error;
      problems.push(`Route ${name} answers 503: ${error.message}.`);
      // Keep the route, closed. Otherwise its requests would go to a shorter path's route, which may be open to all.
      routes.set(name, closedRoute(planned));
    }
  }
  const certificates = new Map<string, string>();
  for (const host of new Set([...routes.values()].filter(({ tls }) => tls !== 'off').map((route) => route.host))) {
    const found = credentials.certificates.get(host);
    if (found === undefined) continue;
    const [chain, key] = [pemBlocks(found.chainPem, CERTIFICATE_BLOCK), pemBlocks(found.keyPem, KEY_BLOCK)];
    if (chain !== '' && key !== '') certificates.set(host, chain + key);
    else problems.push(`The certificate of ${host} is skipped: it needs a chain and an unencrypted key in PEM.`);
  }
  const checkRanges = (what: string, texts: readonly string[] = []): IpRange[] => {
    const ranges = texts.flatMap((text) => parseIpRange(text) ?? []);
    if (ranges.length < texts.length) {
      problems.push(`A ${what} is skipped: it is not an address or a CIDR. Change the settings of the proxy.`);
    }
    return ranges;
  };
  return {
    routes: [...routes.values()],
    lostEndpoints: lostEndpointsOf(plan),
    trustedProxies: checkRanges('trusted proxy', plan.trustedProxies),
    proxyProtocolFrom: checkRanges('source of the PROXY protocol', plan.proxyProtocolFrom),
    isLeaving: plan.isLeaving === true,
    hasAccessLog: plan.hasAccessLog,
    acmeThumbprint: THUMBPRINT.test(plan.acmeThumbprint ?? '') ? plan.acmeThumbprint : undefined,
    certificates,
    problems,
  };
}

function lostEndpointsOf({ lostBackends = [], routes }: ProxyPlan): string[] {
  const endpointOf = ({ address, port }: PlannedBackend): string => `${address}:${port}`;
  const lost = new Set(lostBackends.filter(({ address }) => isIP(address) === 4).map(endpointOf));
  if (lost.size > 0)
    for (const { backends } of routes) for (const backend of backends) lost.delete(endpointOf(backend));
  return [...lost];
}

/** The password lists that routes use, each once, ordered by digest. */
export function passwordListsOf({ routes }: CheckedPlan): readonly PasswordList[] {
  const lists = new Map(routes.flatMap(({ passwords }) => (passwords ? [[passwords.digest, passwords]] : [])));
  return [...lists.values()].sort((a, b) => compareText(a.digest, b.digest));
}

/** A short name for a text that may not appear in a file itself. */
export function digestOf(text: string): string {
  return createHash('sha256').update(text).digest('hex').slice(0, 24);
}

function closedRoute({ route, serviceName, maintenance }: PlannedRoute): CheckedRoute {
  return {
    name: routeNameOf(route),
    serviceName,
    host: route.host,
    path: route.path,
    isExact: route.exact === true,
    tls: tlsOf(route),
    hasHsts: route.hsts === true,
    isClosed: true,
    stripsPrefix: false,
    redirectTo: undefined,
    allowed: [],
    passwords: undefined,
    maintenance: maintenance && checkMaintenance(maintenance),
    responseTimeoutMs: ROUTE_DEFAULTS.responseTimeoutMs,
    idleTimeoutMs: ROUTE_DEFAULTS.idleTimeoutMs,
    kind: { protocol: 'http' },
    backends: [],
  };
}

function checkRoute(planned: PlannedRoute, credentials: ProxyCredentials): CheckedRoute {
  const { route, backendRootsPem } = planned;
  const { redirectTo, stickyCookie, basicAuth, responses } = route;
  if (redirectTo !== undefined && (!HOST.test(redirectTo) || redirectTo.startsWith('*'))) invalid('redirect');
  if (stickyCookie !== undefined && !COOKIE_NAME.test(stickyCookie)) invalid('sticky cookie');
  if (validateRouteHeaders(route).length > 0) invalid('list of response headers');
  return {
    ...closedRoute(planned),
    isClosed: false,
    stripsPrefix: route.stripPrefix && route.path !== '',
    redirectTo,
    allowed: route.allowedAddresses.map((text) => parseIpRange(text) ?? invalid('list of allowed addresses')),
    passwords: basicAuth && checkPasswords(credentials.passwordFiles.get(basicAuth.source)),
    responseTimeoutMs: checkTimeout(route.responseTimeoutMs ?? ROUTE_DEFAULTS.responseTimeoutMs),
    idleTimeoutMs: checkTimeout(route.idleTimeoutMs ?? ROUTE_DEFAULTS.idleTimeoutMs),
    kind: {
      protocol: protocolOf(route) ?? 'http',
      ...(stickyCookie !== undefined && { stickyCookie }),
      ...(responses !== undefined && { responses }),
      ...(backendRootsPem !== undefined && {
        rootsPem: pemBlocks(backendRootsPem, CERTIFICATE_BLOCK) || invalid('root certificate'),
      }),
    },
    backends: checkBackends(planned.backends),
  };
}

/** Leaves out what is invalid. A page that is too large would make HAProxy reject the configuration of all routes. */
function checkMaintenance({ page: given, allowedAddresses }: Maintenance): CheckedMaintenance {
  const page = Buffer.byteLength(given) > MAINTENANCE_PAGE_BYTES_MAX ? '' : given;
  return { page, pageDigest: digestOf(page), allowed: allowedAddresses.flatMap((text) => parseIpRange(text) ?? []) };
}

function invalid(what: string): never {
  throw new InvalidRoute(`its ${what} is invalid. Change the route`);
}

function checkTimeout(timeoutMs: number): number {
  return Number.isInteger(timeoutMs) && timeoutMs > 0 ? Math.min(timeoutMs, TIMEOUT_MAX_MS) : invalid('timeout');
}

function checkPasswords(text: string | undefined): PasswordList {
  if (text === undefined) throw new InvalidRoute('the node has not received its password file from the managers');
  const file = parsePasswordFile(text);
  if ('problem' in file) throw new InvalidRoute(`its password file is invalid: ${file.problem}. Replace the secret`);
  return { digest: digestOf(JSON.stringify(file.entries)), users: file.entries };
}

function checkBackends(all: readonly PlannedBackend[]): readonly PlannedBackend[] {
  const backends = all.slice(0, ROUTE_BACKENDS_MAX);
  const heaviest = Math.max(...backends.map(({ weight }) => weight));
  return backends.map(({ id, address, port, weight }) => {
    const isAddress = isIP(address) !== 0 && !address.includes('%');
    if (!isAddress || !Number.isInteger(port) || port < 1 || port > 65_535) invalid('port or address');
    return { id, address, port, weight: weight > 0 ? Math.max(1, Math.round((weight / heaviest) * WEIGHT_MAX)) : 0 };
  });
}

/** Only the blocks, and no empty line, which would end the payload of a runtime command. */
function pemBlocks(text: string, block: RegExp): string {
  return (text.match(block) ?? []).map((found) => `${found.replace(/\s*[\r\n]\s*/g, '\n')}\n`).join('');
}
