import type { ProxySettings, UpdateProxyRequest, UpdateProxyResponse } from '@skep/contracts';
import {
  deepEqual,
  isProxyPort,
  type ResolvedPort,
  resolvePort,
  routeNameOf,
  routesOf,
  secretsOfRoute,
  validateProxySettings,
} from '@skep/objects';
import { RpcError } from '@skep/ports';
import { type StoreView, updateOf, versionOf } from '@skep/store';
import { refuseProblems, versionMismatch } from '../base/errors.ts';
import type { WritePlan } from '../base/store-access.ts';
import { mustHaveCluster } from '../cluster/cluster.ts';
import { dnsWarningsOf, withKnownDnsSecret } from './dns-settings.ts';
import { hasIdleHsts, withKeptSettings } from './extended-options.ts';
import { refuseBadSecrets, withKnownSecrets } from './route-draft.ts';
import { listProxyNodes } from './route-status.ts';

/** What the leader knows besides the store. */
interface Facts {
  readonly nowMs: number;
  /** The port of this manager's dashboard. Undefined if it is off. */
  readonly dashboardPort: number | undefined;
}

/** Whether a published port and the proxy exclude each other. A host port can be on a node that runs no proxy. */
export function clashesWithProxy(
  settings: ProxySettings | undefined,
  port: Pick<ResolvedPort, 'publishedPort'> & Partial<Pick<ResolvedPort, 'publishMode'>> & { protocol?: string },
): boolean {
  if (settings?.enabled !== true || !isProxyPort(port)) return false;
  return port.publishMode !== 'host' || settings.constraints.length === 0;
}

/** The settings after the request. Throws RpcError if it is refused. */
export function computeProxySettings(view: StoreView, request: UpdateProxyRequest, facts: Facts): ProxySettings {
  const cluster = mustHaveCluster(view);
  const { id, meta } = cluster;
  if (meta.versionIndex !== request.versionIndex) {
    throw versionMismatch({ objectKind: 'cluster', id, wanted: request.versionIndex, found: meta.versionIndex });
  }
  refuseProblems(validateProxySettings(request.settings));
  const given = withKeptSettings(request.settings, cluster.proxy);
  const proxy = withKnownDnsSecret(view, withDashboardRoute(view, given, facts));
  refusePublishedPorts(view, proxy);
  return proxy;
}

export function planProxyUpdate(view: StoreView, proxy: ProxySettings): WritePlan<UpdateProxyResponse> {
  const cluster = mustHaveCluster(view);
  const result = {
    warnings: [...warningsOf(view, proxy), ...hstsWarningsOf(view, proxy), ...dnsWarningsOf(view, proxy)],
  };
  if (deepEqual(proxy, cluster.proxy)) return { kind: 'unchanged', result };
  const secrets = [...(proxy.dashboard ? secretsOfRoute(proxy.dashboard) : []), proxy.dns?.secret].flatMap(
    (secret) => view.get('secret', secret?.source ?? '') ?? [],
  );
  return {
    kind: 'change',
    change: updateOf(
      'cluster',
      { ...cluster, proxy },
      secrets.map((one) => versionOf('secret', one)),
    ),
    result: () => result,
  };
}

function withDashboardRoute(view: StoreView, settings: ProxySettings, facts: Facts): ProxySettings {
  if (settings.dashboard === undefined) return settings;
  const { host, port = facts.dashboardPort } = settings.dashboard;
  if (port === undefined) {
    throw new RpcError(
      'failed-precondition',
      `The leader's dashboard is off. Set its --dashboard-address, or give the other managers' port as ${host}:PORT.`,
    );
  }
  const holder = view.list('service').find(({ spec }) => routesOf(spec).some((route) => route.host === host));
  if (holder !== undefined) {
    const { name } = holder.spec.annotations;
    throw new RpcError('failed-precondition', `The host ${host} is already used by service "${name}". Choose another.`);
  }
  const dashboard = withKnownSecrets(view, { ...settings.dashboard, port }, 'dashboard');
  const former = view.cluster()?.proxy?.dashboard;
  refuseBadSecrets(view, dashboard, former ? [former] : [], facts.nowMs);
  return { ...settings, dashboard };
}

function refusePublishedPorts(view: StoreView, settings: ProxySettings): void {
  const holders = [
    ...view.list('service').map(({ spec }) => {
      return { holder: `service "${spec.annotations.name}"`, ports: (spec.endpoint?.ports ?? []).map(resolvePort) };
    }),
    ...view.list('container').map(({ name, state, spec }) => {
      return { holder: `container "${name}"`, ports: state === 'running' ? spec.ports : [] };
    }),
  ];
  for (const { holder, ports } of holders) {
    const port = ports.find((one) => clashesWithProxy(settings, one));
    if (port === undefined) continue;
    throw new RpcError(
      'failed-precondition',
      `Port ${port.publishedPort}/tcp is already published by ${holder}, and the proxy needs it. ` +
        'Publish another port there, or give it a route instead.',
    );
  }
}

function warningsOf(view: StoreView, settings: ProxySettings): readonly string[] {
  if (!settings.enabled || listProxyNodes(view, settings).length > 0) return [];
  if (settings.constraints.length === 0) return ['No node is ready yet. Routes are served as soon as one is.'];
  return ['No node meets the constraints, so no route is served. Label a node, or change the constraints.'];
}

function hstsWarningsOf(view: StoreView, settings: ProxySettings): readonly string[] {
  const routes = view.list('service').flatMap(({ spec }) => routesOf(spec));
  const idle = routes.find((route) => hasIdleHsts(route, settings));
  if (idle === undefined) return [];
  return [`The route ${routeNameOf(idle)} has tls=off, so its hsts has no effect without --trusted-proxy.`];
}
