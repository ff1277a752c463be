import { compareText } from '@skep/base';
import type { NodeDirectives, PrepullOrder, ServiceCredentials, Task } from '@skep/contracts';
import { compareTaskStates, credentialsFor, registryOf } from '@skep/objects';
import type { StoreView } from '@skep/store';
import { isToBePrepared } from './assignment-set.ts';

/**
 * The registry credentials for a node's tasks. They go only where a task is still to be prepared or an image is to be
 * pulled in advance. A service has an entry in `credentials` only if the node can pull from no other registry for it.
 */
export function computeCredentials(
  view: StoreView,
  tasks: readonly Task[],
  prepulls: readonly PrepullOrder[],
): Pick<NodeDirectives, 'credentials' | 'credentialsByRegistry'> {
  const single: ServiceCredentials[] = [];
  const mixed: ServiceCredentials[] = [];
  const byService = Map.groupBy(tasks, ({ serviceId }) => serviceId);
  for (const [serviceId, own] of [...byService].sort(([a], [b]) => compareText(a, b))) {
    const service = view.get('service', serviceId);
    if (service === undefined || (service.registryCredentials ?? service.formerCredentials) === undefined) continue;
    const ordered = prepulls.filter((order) => order.serviceId === serviceId);
    const needed = imagesOf(own.filter(isToBePrepared), ordered);
    const found = new Set(needed.flatMap((image) => credentialsFor(service, image) ?? []));
    const registries = new Set(imagesOf(own.filter(mayStillPull), ordered).map(registryOf));
    for (const credentials of found) (registries.size > 1 ? mixed : single).push({ serviceId, credentials });
  }
  return { credentials: single, ...(mixed.length === 0 ? {} : { credentialsByRegistry: { items: mixed } }) };
}

function imagesOf(tasks: readonly Task[], orders: readonly PrepullOrder[]): readonly string[] {
  return [...new Set([...tasks.map(({ spec }) => spec.container.image), ...orders.map(({ image }) => image)])];
}

/** Also a task that is to stop: the credentials can reach its node before that order does. */
function mayStillPull({ status }: Task): boolean {
  return compareTaskStates(status.state, 'ready') < 0;
}
