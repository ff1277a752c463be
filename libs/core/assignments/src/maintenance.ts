import type { Node, ServiceBackends, ServiceRoutes, ServiceSpec } from '@skep/contracts';
import { stackOfSpec } from '@skep/objects';
import type { StoreView } from '@skep/store';

/** The service's stack, if that is in maintenance. */
export function maintenanceStackOf(view: StoreView, spec: ServiceSpec): string | undefined {
  return view.get('maintenance', stackOfSpec(spec) ?? '')?.id;
}

/** Whether the node's worker can run a proxy, but would ignore a maintenance. */
export function lacksMaintenancePages({ description }: Node): boolean {
  return description?.proxy !== undefined && description.proxy.maintenancePages !== true;
}

/** The backends for a proxy that would ignore a maintenance. Without tasks, it answers 503 by itself. */
export function withoutTasksInMaintenance(
  backends: readonly ServiceBackends[],
  routes: readonly ServiceRoutes[],
): readonly ServiceBackends[] {
  const ids = new Set(routes.flatMap((one) => (one.maintenanceStack === undefined ? [] : one.serviceId)));
  return ids.size === 0 ? backends : backends.map((one) => (ids.has(one.serviceId) ? { ...one, tasks: [] } : one));
}
