import type { ControlMethods, Service, ServiceWarnings } from '@skep/contracts';
import type { RpcHandlers } from '@skep/ports';
import type { ControlDependencies } from '../base/control-dependencies.ts';
import type { VolumeDataDependencies } from '../base/volume-data-dependencies.ts';
import { computeVolumeWarnings } from './volume-warnings.ts';

/** Adds the warnings about volumes to the answers of service writes, so that every client gets the same. */
export function withVolumeWarnings(
  handlers: RpcHandlers<ControlMethods>,
  { store }: ControlDependencies & VolumeDataDependencies,
): RpcHandlers<ControlMethods> {
  const warned = <T extends { readonly service: Service }>(
    response: T,
  ): T & { readonly warnings?: ServiceWarnings } => {
    const items = computeVolumeWarnings(store.view, response.service);
    return items.length === 0 ? response : { ...response, warnings: { items } };
  };
  return {
    ...handlers,
    createService: async (request, context) => warned(await handlers.createService(request, context)),
    updateService: async (request, context) => warned(await handlers.updateService(request, context)),
  };
}
