import type { ControlMethods, Service, ServiceWarnings } from '@skep/contracts';
import { deepEqual, formerVersions } from '@skep/objects';
import type { RpcHandlers } from '@skep/ports';
import type { StoreView } from '@skep/store';
import { isBeingReleased } from '../../../orchestration/revisions/revision-history.ts';
import type { ControlDependencies } from '../base/control-dependencies.ts';
import type { VolumeDataDependencies } from '../base/volume-data-dependencies.ts';
import { backupStopWarnings } from '../services/backup-stops.ts';
import { heldImageWarnings, sharedImageWarnings } from '../services/service-image.ts';
import { findMisfit } from '../../../engines/images/image-fit.ts';
import { computeVolumeChangeWarnings, foreignPolicyWarnings, keptPolicyWarnings } from '../services/volume-changes.ts';
import { findImageVolumeWarnings } from './image-volumes.ts';
import { computeVolumeWarnings } from './volume-warnings.ts';

interface Written {
  readonly service: Service;
  readonly warnings?: ServiceWarnings;
}

/** Adds the warnings about volumes and images to the answers of service writes, so that every client gets the same. */
export function withVolumeWarnings(
  handlers: RpcHandlers<ControlMethods>,
  { store, pool }: ControlDependencies & VolumeDataDependencies,
): RpcHandlers<ControlMethods> {
  const warned = async <T extends Written>(response: T, before?: Service, held: readonly string[] = []): Promise<T> => {
    const { container } = response.service.spec.task;
    const former = before?.spec.task.container;
    const asksEngines = container.image !== former?.image || !deepEqual(container.mounts, former.mounts);
    const items = [
      ...(response.warnings?.items ?? []),
      ...held,
      ...computeVolumeWarnings(store.view, response.service),
      ...foreignPolicyWarnings(store.view, response.service),
      // A deploy or rollback of a stack has been warned as a whole. Its single steps would mislead.
      ...(isBeingReleased(store.view, response.service) ? [] : changeWarnings(store.view, before, response.service)),
      ...(asksEngines ? await findImageVolumeWarnings(store.view, pool, container) : []),
    ];
    return items.length === 0 ? response : { ...response, warnings: { items } };
  };
  return {
    ...handlers,
    createService: async (request, context) => {
      const created = await handlers.createService(request, context);
      const shared = request.restore === undefined ? sharedImageWarnings(store.view, request.spec, undefined) : [];
      return warned(created, undefined, [shared, findMisfit(store.view, created.service.spec) ?? []].flat());
    },
    updateService: async (request, context) => {
      const before = store.view.get('service', request.serviceId);
      const isNew = before !== undefined && request.restore === undefined;
      const held = isNew
        ? [
            ...heldImageWarnings(store.view, request.spec, before),
            ...sharedImageWarnings(store.view, request.spec, before),
          ]
        : [];
      return warned(await handlers.updateService(request, context), before, held);
    },
    rollBackService: async (request, context) =>
      withRollbackWarnings(store.view, await handlers.rollBackService(request, context)),
    steerUpdate: async (request, context) => {
      const response = await handlers.steerUpdate(request, context);
      return request.steering === 'abort' ? withRollbackWarnings(store.view, response) : response;
    },
  };
}

function withRollbackWarnings<T extends Written>(view: StoreView, response: T): T {
  const service = view.get('service', response.service.id) ?? response.service;
  const former = formerVersions(service);
  const target = former.find(({ version }) => version === service.history?.rolledBackTo);
  const before = former[0] && { ...service, spec: former[0].spec };
  const items = [
    ...(response.warnings?.items ?? []),
    ...(target === undefined
      ? []
      : [...changeWarnings(view, before, service), ...keptPolicyWarnings([target.spec], [service.spec])]),
  ];
  return items.length === 0 ? response : { ...response, warnings: { items } };
}

function changeWarnings(view: StoreView, before: Service | undefined, after: Service): readonly string[] {
  const exposureOf = ({ spec }: Service): unknown => [
    spec.backups,
    spec.routes,
    spec.endpoint,
    spec.task.container.mounts,
  ];
  const stops = before && deepEqual(exposureOf(before), exposureOf(after)) ? [] : backupStopWarnings(view, after);
  return [...computeVolumeChangeWarnings(view, [{ before, after }]).map(({ text }) => text), ...stops];
}
