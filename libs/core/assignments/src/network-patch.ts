import { compareText } from '@skep/base';
import type { Network, NetworkEndpoint, NetworkService, NodeNetwork } from '@skep/contracts';
import { deepEqual } from '@skep/objects';
import type { StoreView } from '@skep/store';
import type { Exposures } from './exposure.ts';
import { buildNetwork, placedIn } from './network-builders.ts';
import { diffOrdered, type KeyOf, patchOrdered } from './ordered-lists.ts';

const endpointKey = (endpoint: NetworkEndpoint): string => endpoint.taskId;
const serviceKey = (service: NetworkService): string => service.serviceId;

/**
 * The network after changes of some services and their tasks: made anew for these alone, since a network may have
 * thousands. The same object when nothing looks different.
 */
export function patchedNetwork(
  before: NodeNetwork,
  network: Network,
  changed: { readonly dirty: ReadonlySet<string>; readonly view: StoreView; readonly exposures: Exposures },
): NodeNetwork {
  const { dirty, view, exposures } = changed;
  const tasks = placedIn(view, network.id, dirty);
  const services = [...dirty].sort(compareText).flatMap((serviceId) => view.get('service', serviceId) ?? []);
  const part = buildNetwork(view, network, exposures, { tasks, services, containers: before.containers });
  const isDirty = ({ names }: NetworkEndpoint): boolean => dirty.has(names?.serviceId ?? '');
  const endpoints = replaced(before.endpoints, part.endpoints, { isOld: isDirty, keyOf: endpointKey });
  const isOld = ({ serviceId }: NetworkService): boolean => dirty.has(serviceId);
  const patched = replaced(before.services, part.services, { isOld, keyOf: serviceKey });
  const isSame = endpoints === before.endpoints && patched === before.services;
  return isSame ? before : { ...before, endpoints, services: patched };
}

/** A rebuilt network that shares every unchanged member with the previous one. */
export function reuseUnchanged(before: NodeNetwork | undefined, built: NodeNetwork): NodeNetwork {
  if (before === undefined) return built;
  const isOld = (): boolean => true;
  const endpoints = replaced(before.endpoints, built.endpoints, { isOld, keyOf: endpointKey });
  const services = replaced(before.services, built.services, { isOld, keyOf: serviceKey });
  const after = { ...built, endpoints, services };
  return deepEqual(before, after) ? before : after;
}

/** The list with new items in the place of the old ones. */
function replaced<T>(
  list: readonly T[],
  items: readonly T[],
  { isOld, keyOf }: { readonly isOld: (item: T) => boolean; readonly keyOf: KeyOf<T> },
): readonly T[] {
  return patchOrdered(list, diffOrdered(list.filter(isOld), items, keyOf), keyOf);
}
