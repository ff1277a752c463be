import type { Service, VolumeBackupPolicy } from '@skep/contracts';
import { volumeNameOf, volumeScopeOf } from '@skep/objects';
import { servicesMounting } from '@skep/scheduling';
import type { StoreView } from '@skep/store';

export interface ServicePolicy {
  readonly service: Service;
  readonly policy: VolumeBackupPolicy;
}

/** If several services have a policy for the volume, the first with a schedule counts. */
export function policyOf(view: StoreView, volume: string): ServicePolicy | undefined {
  const found = servicesMounting(view, volume).flatMap(({ service, mount }) =>
    (service.spec.backups?.items ?? [])
      .filter((one) => one.volume === mount.source)
      .map((policy) => ({ service, policy })),
  );
  return found.find(({ policy }) => policy.schedule !== undefined) ?? found[0];
}

/** The volumes that have a policy, by name. The volume of a slot that was scaled away has none. */
export function volumesWithPolicies(view: StoreView): ReadonlyMap<string, ServicePolicy> {
  const names = view.list('service').flatMap((service) =>
    (service.spec.backups?.items ?? []).flatMap(({ volume }) => {
      const mount = service.spec.task.container.mounts.find(({ source }) => source === volume);
      if (mount === undefined) return [];
      const slots = volumeScopeOf(mount) === 'slot' ? view.tasksOfService(service.id).map(({ slot }) => slot) : [1];
      return [...new Set(slots)].flatMap((slot) => volumeNameOf(service, mount, slot) ?? []);
    }),
  );
  return new Map(
    names.flatMap((name) => {
      const found = policyOf(view, name);
      return found === undefined ? [] : [[name, found] as const];
    }),
  );
}
