import { isProxyNode } from '@skep/assignments';
import type { Problem, Service, ServiceState } from '@skep/contracts';
import { describeFailingRoutes, routeNameOf, routesOf, STACK_LABEL } from '@skep/objects';
import type { StoreView } from '@skep/store';
import { toProblem } from './problem.ts';
import { OUTAGE_MS } from './service-problems.ts';

/** Routes that serve nobody, or mostly errors, although their service is as desired. */
export function routeProblems(
  view: StoreView,
  service: Service,
  state: ServiceState,
  nowMs: number,
): readonly Problem[] {
  const { id, meta, spec, retiring, failingRoutes } = service;
  const { name, labels } = spec.annotations;
  const routes = routesOf(spec);
  if (routes.length === 0 || retiring === true) return [];
  const about = { subject: 'service', subjectId: id, stack: labels[STACK_LABEL] ?? '' } as const;
  const report = (reason: string, command: string): readonly Problem[] => {
    const title = `Nothing serves ${routes.slice(0, 3).map(routeNameOf).join(', ')}`;
    return [toProblem({ ...about, kind: 'route', severity: 'warning', title, reason, command })];
  };
  const proxy = view.cluster()?.proxy;
  if (proxy?.enabled !== true) return report('The proxy is not enabled.', 'swarmctl proxy enable');
  if (!view.list('node').some((node) => node.status.state !== 'down' && isProxyNode(proxy, node))) {
    return report('No node runs the proxy.', 'swarmctl proxy status');
  }
  if (failingRoutes !== undefined && state.servingCount > 0) {
    const host = routes.find((route) => failingRoutes.names.includes(routeNameOf(route)))?.host ?? '';
    const ofVisitors = `swarmctl route errors ${host.includes('*') ? `'${host}'` : host}`;
    const command = failingRoutes.probeStatus === undefined ? ofVisitors : `swarmctl service logs ${name}`;
    const texts = describeFailingRoutes(name, failingRoutes);
    return [toProblem({ ...about, ...texts, kind: 'route', key: 'answers', severity: 'error', command })];
  }
  const needsTasks = routes.some(({ redirectTo }) => redirectTo === undefined);
  if (!needsTasks || state.desiredCount > state.completedCount || nowMs - meta.updatedAtMs < OUTAGE_MS) return [];
  return report(`Service ${name} is to run no task. Start it, or remove its routes.`, `swarmctl why ${name}`);
}
