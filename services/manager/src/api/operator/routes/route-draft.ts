// A service's routes, from what a client sent to what is stored.
import { isProxyNode, maintenanceStackOf } from '@skep/assignments';
import { type Principal, routesDenial } from '@skep/access';
import { parseRouteList } from '@skep/compose/values';
import type { Route, RouteSecret, Secret, Service, ServiceSpec } from '@skep/contracts';
import {
  deepEqual,
  describeProblems,
  hasSameTls,
  hostnameOf,
  lacksDnsZone,
  mapRouteSecrets,
  parsePasswordFile,
  routeNameOf,
  ROUTES_LABEL,
  routesOf,
  STACK_LABEL,
  VERSION_OF_LABEL,
} from '@skep/objects';
import { runningOperationOf } from '@skep/orchestration';
import { RpcError } from '@skep/ports';
import type { StoreView } from '@skep/store';
import { findCertificateProblem } from '../../../routes/user-certificate.ts';
import { deny, refuseProblems } from '../base/errors.ts';
import { resolveSecret } from '../../../state/references.ts';
import { protectedBy } from '../files/secret-users.ts';
import { findObject } from '../pipeline/request-target.ts';

const ROUTES_PER_CLUSTER_MAX = 5_000;

/**
 * The spec with the routes that it asks for. The label, if there is one, decides. Otherwise a spec without the field
 * keeps the stored routes, because a client that does not know them cannot send them back.
 */
export function withRequestedRoutes(view: StoreView, given: ServiceSpec, stored: ServiceSpec | undefined): ServiceSpec {
  const { routes: _, ...rest } = given;
  const isUntouched = given.routes === undefined || deepEqual(given.routes, stored?.routes);
  const label = given.annotations.labels[ROUTES_LABEL];
  let items = (given.routes ?? stored?.routes)?.items ?? [];
  if (label !== undefined) {
    if (!isUntouched && items.length > 0) {
      throw new RpcError(
        'invalid-argument',
        `routes: this service's routes come from its label ${ROUTES_LABEL}. Change the label, or remove it.`,
      );
    }
    items = routesOfLabel(view, label, given.annotations.labels[STACK_LABEL]);
  } else if (isUntouched && stored?.annotations.labels[ROUTES_LABEL] !== undefined) items = [];
  return items.length === 0 ? rest : { ...rest, routes: { items } };
}

function routesOfLabel(view: StoreView, label: string, stack: string | undefined): readonly Route[] {
  const parsed = parseRouteList(label);
  if (parsed.kind === 'problem') {
    refuseProblems([{ path: `annotations.labels.${ROUTES_LABEL}`, given: label.slice(0, 120), ...parsed }]);
    return [];
  }
  // A Compose file knows its secrets without the stack's name, and without their version.
  const inStack = ({ source }: RouteSecret): RouteSecret => {
    const found = (stack === undefined ? undefined : newestVersion(view, `${stack}_${source}`))?.id;
    return { source: found ?? newestVersion(view, source)?.id ?? source, name: '' };
  };
  return parsed.value.map((route) => mapRouteSecrets(route, inStack));
}

function newestVersion(view: StoreView, name: string): Secret | undefined {
  const versions = view.list('secret').filter(({ spec }) => spec.annotations.labels[VERSION_OF_LABEL] === name);
  return versions.sort((a, b) => b.meta.createdAtMs - a.meta.createdAtMs)[0] ?? view.byName('secret', name);
}

/** Throws RpcError if the caller may not use the host or a secret of a route. */
export function authoriseRoutes(
  view: StoreView,
  principal: Principal,
  spec: ServiceSpec,
  stored: ServiceSpec | undefined,
): void {
  const byId = ({ source }: RouteSecret): RouteSecret => ({
    source: findObject(view, 'secret', source)?.object.id ?? '',
    name: '',
  });
  const routes = routesOf(spec).map((route) => mapRouteSecrets(route, byId));
  deny(routesDenial(view, principal, routes, stored));
}

/** The route with its secrets by ID and name. Throws RpcError for one that does not exist or must not be used. */
export function withKnownSecrets(view: StoreView, route: Route, at: string): Route {
  return mapRouteSecrets(route, ({ source }, field) => {
    const refusal = (text: string): RpcError => new RpcError('invalid-argument', `${at}.${field}: ${text}`);
    let secret: Secret;
    try {
      secret = resolveSecret(view, source);
    } catch (error) {
      throw error instanceof RpcError ? refusal(error.message) : error;
    }
    const { name } = secret.spec.annotations;
    const asset = protectedBy(view, secret.id);
    if (asset !== undefined) {
      throw refusal(`the secret "${name}" protects ${asset}. Create another one for the route.`);
    }
    if (secret.spec.templateDriver !== undefined) {
      throw refusal(`the secret "${name}" is a template, which only a task can render. Use a plain secret.`);
    }
    return { source: secret.id, name };
  });
}

/**
 * Throws RpcError if a secret does not hold what the route needs. What a `former` route already had is not checked
 * again, so that a certificate that has expired blocks no other change.
 */
export function refuseBadSecrets(view: StoreView, route: Route, former: readonly Route[], nowMs: number): void {
  // The secrets of a dry run have no content.
  const read = (secret: RouteSecret | undefined): string =>
    Buffer.from(view.get('secret', secret?.source ?? '')?.spec.data ?? '', 'base64').toString();
  const refusal = (text: string): RpcError => new RpcError('invalid-argument', `Route ${routeNameOf(route)}: ${text}`);
  const { host, certificate, key = certificate, basicAuth } = route;
  const [certificatePem, keyPem, passwords] = [read(certificate), read(key), read(basicAuth)];
  if (certificatePem && keyPem && !former.some((old) => old.host === host && hasSameTls(old, route))) {
    const problem = findCertificateProblem({ host, certificatePem, keyPem, nowMs });
    if (problem !== undefined) throw refusal(`cannot use the secret "${certificate?.name}". ${problem}`);
  }
  const parsed = passwords === '' ? undefined : parsePasswordFile(passwords);
  if (parsed !== undefined && 'problem' in parsed) {
    throw refusal(
      `cannot read users from the secret "${basicAuth?.name}": ${parsed.problem}. Create it with "htpasswd -nB USER".`,
    );
  }
}

/** Throws RpcError if the cluster cannot have routes, or if one of them is taken. A retiring service yields. */
export function refuseTakenRoutes(view: StoreView, spec: ServiceSpec, serviceId: string): void {
  const routes = routesOf(spec);
  if (routes.length === 0) return;
  const refusal = (text: string): RpcError => new RpcError('failed-precondition', text);
  const hosts = new Set(routes.map(({ host }) => host));
  const names = new Set(routes.map(routeNameOf));
  const own = view.get('service', serviceId);
  if (own?.retiring === true) for (const route of routesOf(own.spec)) names.delete(routeNameOf(route));
  const dashboardHost = view.cluster()?.proxy?.dashboard?.host ?? '';
  if (hosts.has(dashboardHost)) throw refusal(`The host ${dashboardHost} is the dashboard's. Choose another host.`);
  let count = routes.length;
  for (const other of view.list('service')) {
    if (other.id === serviceId) continue;
    const { name, labels } = other.spec.annotations;
    count += routesOf(other.spec).length;
    for (const held of routesOf(other.spec).filter(({ host }) => hosts.has(host))) {
      if (labels[STACK_LABEL] !== spec.annotations.labels[STACK_LABEL]) {
        throw refusal(
          `The host ${held.host} is already used by service "${name}", and a host belongs to one stack. ` +
            'Choose another host, or remove that route first.',
        );
      }
      if (other.retiring === true || !names.has(routeNameOf(held))) continue;
      throw refusal(`The route ${routeNameOf(held)} already leads to service "${name}". Remove it there first.`);
    }
  }
  if (count <= ROUTES_PER_CLUSTER_MAX) return;
  throw refusal(`A cluster can have ${ROUTES_PER_CLUSTER_MAX} routes. Remove some, or use a wildcard host.`);
}

/** Throws RpcError for a new wildcard that ACME cannot validate. One that has lost its zone blocks no change. */
export function refuseWildcardsWithoutZone(view: StoreView, spec: ServiceSpec, serviceId: string): void {
  const lacksZone = (route: Route): boolean => lacksDnsZone(route, view.cluster()?.proxy?.dns);
  const stored = view.get('service', serviceId)?.spec.routes?.items.filter(lacksZone) ?? [];
  const expected =
    'no wildcard outside the zones of "swarmctl proxy enable --dns-zone", because ACME needs DNS-01 for it. ' +
    'Add its zone, or use tls=internal, tls=off, or your own certificate with cert=SECRET';
  const problems = routesOf(spec).flatMap((route, index) => {
    const isRefused = lacksZone(route) && !stored.some(({ host }) => host === route.host);
    return isRefused ? [{ path: `routes.items[${index}].host`, given: route.host, expected }] : [];
  });
  // Scripts expect the exit code of any other invalid route. Clients validate routes, but not the label.
  const isUsageError = !(ROUTES_LABEL in spec.annotations.labels);
  if (problems.length > 0) throw new RpcError('invalid-argument', describeProblems(problems), { isUsageError });
}

/** The service that has taken over one of a retiring service's routes. */
export function findSuccessor(view: StoreView, spec: ServiceSpec): Service | undefined {
  const names = new Set(routesOf(spec).map(routeNameOf));
  return view
    .list('service')
    .find((other) => !other.retiring && routesOf(other.spec).some((route) => names.has(routeNameOf(route))));
}

/** What will keep the routes of a stored spec from working as their author expects. */
export function routeWarnings(view: StoreView, spec: ServiceSpec): readonly string[] {
  const routes = routesOf(spec);
  if (routes.length === 0) return [];
  const settings = view.cluster()?.proxy;
  const isOff = settings?.enabled !== true;
  const warnings = isOff ? ['Its routes are not served until an admin runs "swarmctl proxy enable".'] : [];
  const stack = maintenanceStackOf(view, spec);
  // An operation that has closed the routes opens them itself.
  if (stack !== undefined && runningOperationOf(view, stack)?.ownsMaintenance !== true)
    warnings.push(`Its routes answer 503 until "swarmctl stack maintenance off ${stack}".`);
  for (const node of view.list('node')) {
    const isStale = node.status.state !== 'down' && node.status.proxyBehind === true;
    if (!isStale || !isProxyNode(settings, node)) continue;
    warnings.push(
      `The proxy on ${hostnameOf(node)} is behind, and keeps its earlier routes. See "swarmctl proxy status".`,
    );
  }
  // Not an error, because a deploy that changes a host's TLS updates its services one after another.
  for (const { spec: other, retiring } of view.list('service')) {
    const { name } = other.annotations;
    if (retiring === true || name === spec.annotations.name) continue;
    const differing = routesOf(other).find((held) =>
      routes.some((route) => route.host === held.host && !hasSameTls(route, held)),
    );
    if (differing === undefined) continue;
    warnings.push(`The host ${differing.host} has other TLS options in service "${name}". Give both the same.`);
  }
  return warnings;
}
