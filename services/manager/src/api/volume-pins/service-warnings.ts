import type { ControlMethods, Service, ServiceWarnings } from '@skep/contracts';
import { deepEqual } from '@skep/objects';
import type { RpcHandlers } from '@skep/ports';
import type { ControlDependencies } from '../base/control-dependencies.ts';
import type { VolumeDataDependencies } from '../base/volume-data-dependencies.ts';
import { heldImageWarnings } from '../services/service-image.ts';
import { findImageVolumeWarnings } from './image-volumes.ts';
import { computeVolumeWarnings } from './volume-warnings.ts';

/** Adds the warnings about volumes and images to the answers of service writes, so that every client gets the same. */
export function withVolumeWarnings(
  handlers: RpcHandlers<ControlMethods>,
  { store, pool }: ControlDependencies & VolumeDataDependencies,
): RpcHandlers<ControlMethods> {
  const warned = async <T extends { readonly service: Service; readonly warnings?: ServiceWarnings }>(
    response: T,
    before?: Service,
    held: readonly string[] = [],
  ): Promise<T> => {
    const { container } = response.service.spec.task;
    const former = before?.spec.task.container;
    const asksEngines = container.image !== former?.image || !deepEqual(container.mounts, former.mounts);
    const items = [
      ...(response.warnings?.items ?? []),
      ...held,
      ...computeVolumeWarnings(store.view, response.service),
      ...(asksEngines ? await findImageVolumeWarnings(store.view, pool, container) : []),
    ];
    return items.length === 0 ? response : { ...response, warnings: { items } };
  };
  return {
    ...handlers,
    createService: async (request, context) => warned(await handlers.createService(request, context)),
    updateService: async (request, context) => {
      const before = store.view.get('service', request.serviceId);
      const isNew = before !== undefined && request.restore === undefined;
      const held = isNew ? heldImageWarnings(store.view, request.spec, before) : [];
      return warned(await handlers.updateService(request, context), before, held);
    },
  };
}
