import type { PrepullOrder, Task } from '@skep/contracts';
import { prepullOrderOf } from '@skep/objects';
import type { StoreView } from '@skep/store';

/** What a node with these tasks is to pull in advance: at most one image for each service. */
export function computePrepullOrders(view: StoreView, nodeId: string, tasks: readonly Task[]): readonly PrepullOrder[] {
  const prefetcher = view.get('node', nodeId);
  return [...Map.groupBy(tasks, ({ serviceId }) => serviceId)].flatMap(([serviceId, own]) => {
    const service = view.get('service', serviceId);
    return (service && prepullOrderOf(service, own, prefetcher)) ?? [];
  });
}
