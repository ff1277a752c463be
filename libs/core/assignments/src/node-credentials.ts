import { compareText } from '@skep/base';
import type { PrepullOrder, ServiceCredentials, Task } from '@skep/contracts';
import { credentialsFor } from '@skep/objects';
import type { StoreView } from '@skep/store';
import { isToBePrepared } from './assignment-set.ts';

/**
 * The registry credentials for a node's tasks. They go only where a task is still to be prepared or an image is to be
 * pulled in advance. The worker sends each entry only to its own registry.
 */
export function computeCredentials(
  view: StoreView,
  tasks: readonly Task[],
  prepulls: readonly PrepullOrder[],
): readonly ServiceCredentials[] {
  const byService = Map.groupBy(tasks, ({ serviceId }) => serviceId);
  return [...byService]
    .sort(([a], [b]) => compareText(a, b))
    .flatMap(([serviceId, own]) => {
      const service = view.get('service', serviceId);
      if (service === undefined || (service.registryCredentials ?? service.formerCredentials) === undefined) return [];
      const ordered = prepulls.filter((order) => order.serviceId === serviceId);
      const needed = [...own.filter(isToBePrepared).map(({ spec }) => spec.container), ...ordered];
      const found = new Set(needed.flatMap(({ image }) => credentialsFor(service, image) ?? []));
      return [...found].map((credentials) => ({ serviceId, credentials }));
    });
}
