import type { StoreView } from './types.ts';

/** A view that returns each object as `map` changes it. `map` must keep whatever objects are looked up by. */
export function mapView(view: StoreView, map: <T extends { readonly id: string }>(object: T) => T): StoreView {
  const mapFound = <T extends { readonly id: string }>(object: T | undefined): T | undefined => object && map(object);
  return {
    versionIndex: view.versionIndex,
    changes: view.changes,
    get: (kind, id) => mapFound(view.get(kind, id)),
    list: (kind) => view.list(kind).map(map),
    capture: (kind) => Array.from(view.capture(kind), map),
    count: (kind) => view.count(kind),
    byName: (kind, name) => mapFound(view.byName(kind, name)),
    nodesByHostname: (hostname) => view.nodesByHostname(hostname).map(map),
    byIdPrefix: (kind, prefix, limit) => view.byIdPrefix(kind, prefix, limit).map(map),
    tasksOfService: (serviceId) => view.tasksOfService(serviceId).map(map),
    tasksOnNode: (nodeId) => view.tasksOnNode(nodeId).map(map),
    waitingTasks: () => view.waitingTasks().map(map),
    stoppingTasks: () => view.stoppingTasks().map(map),
    tasksWithVolumes: () => view.tasksWithVolumes().map(map),
    cluster: () => mapFound(view.cluster()),
  };
}
