import type { ProxyMethods } from '@skep/contracts';
import type { Clock, RpcHandlers } from '@skep/ports';
import type { StoreAccess } from '../base/store-access.ts';
import { mustHaveCluster } from '../cluster/cluster.ts';
import { planProxyUpdate } from './proxy-plan.ts';
import { listProxyNodes, listRouteStatuses } from './route-status.ts';

export interface ProxyDependencies {
  readonly clock: Clock;
  /** The port of this manager's dashboard. Undefined if it is off. */
  readonly dashboardPort: number | undefined;
}

export function proxyHandlers(
  access: StoreAccess,
  { clock, dashboardPort }: ProxyDependencies,
): RpcHandlers<ProxyMethods> {
  return {
    updateProxy: (request, context) =>
      access.write(context, (view) => planProxyUpdate(view, request, { nowMs: clock.wallTimeMs(), dashboardPort })),

    getProxy: async (_request, context) => {
      const view = await access.read(context);
      const { proxy: settings, proxyKeys, meta } = mustHaveCluster(view);
      return {
        ...(settings && { settings }),
        versionIndex: meta.versionIndex,
        nodes: listProxyNodes(view, settings),
        internalCa: proxyKeys?.internalCaPem ?? '',
      };
    },

    listRoutes: async (_request, context) => {
      const view = await access.read(context);
      const proxyEnabled = view.cluster()?.proxy?.enabled === true;
      return { routes: listRouteStatuses(view, clock.wallTimeMs()), proxyEnabled };
    },
  };
}
