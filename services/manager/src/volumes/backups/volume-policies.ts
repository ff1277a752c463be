import type { Mount, Service, VolumeBackupPolicy } from '@skep/contracts';
import { isExternalVolume, STACK_LABEL, stackOfSpec, volumeNameOf, volumeScopeOf } from '@skep/objects';
import { servicesMounting } from '@skep/scheduling';
import type { StoreView } from '@skep/store';

export interface ServicePolicy {
  readonly service: Service;
  readonly policy: VolumeBackupPolicy;
}

interface ServiceMount {
  readonly service: Service;
  readonly mount: Mount;
}

/** Only the volume's own stack gives it a policy. Of several, the first with a schedule counts. */
export function policyOf(view: StoreView, volume: string): ServicePolicy | undefined {
  const pinned = view.get('pin', volume)?.stack;
  const rankOf = ({ service }: ServicePolicy): number =>
    2 * Number(stackOfSpec(service.spec) !== pinned) + Number(service.retiring === true);
  const found = servicesMounting(view, volume)
    .flatMap(({ service, mount }) =>
      (service.spec.backups?.items ?? [])
        .filter((one) => one.volume === mount.source && otherOwnerOf(view, volume, { service, mount }) === undefined)
        .map((policy) => ({ service, policy })),
    )
    .sort((a, b) => rankOf(a) - rankOf(b));
  return found.find(({ policy }) => policy.schedule !== undefined) ?? found[0];
}

/** The volumes that have a policy, by name. The volume of a slot that was scaled away has none. */
export function volumesWithPolicies(view: StoreView): ReadonlyMap<string, ServicePolicy> {
  const names = view
    .list('service')
    .flatMap((service) =>
      (service.spec.backups?.items ?? []).flatMap(({ volume }) =>
        volumesOf(view, service, volume).map(({ name }) => name),
      ),
    );
  return new Map(
    names.flatMap((name) => {
      const found = policyOf(view, name);
      return found === undefined ? [] : [[name, found] as const];
    }),
  );
}

/**
 * Why the service cannot set the policy of a mount's source, as in "the volume …". Undefined if it can. The service
 * need not be stored yet.
 */
export function whyForeignPolicy(view: StoreView, service: Service, source: string): string | undefined {
  for (const { name, mount } of volumesOf(view, service, source, [1])) {
    const owner = otherOwnerOf(view, name, { service, mount });
    if (owner !== undefined) return `belongs to stack "${owner}"`;
    const holder = policyOf(view, name)?.service.spec;
    if (holder === undefined || stackOfSpec(holder) === stackOfSpec(service.spec)) continue;
    if (stackOfSpec(service.spec) === ownerOf(view, name) && ownerOf(view, name) !== undefined) continue;
    return `has its policy from service "${holder.annotations.name}"`;
  }
  return undefined;
}

function volumesOf(
  view: StoreView,
  service: Service,
  source: string,
  extraSlots: readonly number[] = [],
): readonly { readonly name: string; readonly mount: Mount }[] {
  const mount = service.spec.task.container.mounts.find((one) => one.source === source);
  if (mount === undefined) return [];
  const slots = volumeScopeOf(mount) === 'slot' ? view.tasksOfService(service.id).map(({ slot }) => slot) : [1];
  return [...new Set([...slots, ...extraSlots])]
    .flatMap((slot) => volumeNameOf(service, mount, slot) ?? [])
    .map((name) => ({ name, mount }));
}

/** The volume's stack, unless that is the user's. A writer inherits the volume of a stack that has been removed. */
function otherOwnerOf(view: StoreView, name: string, { service, mount }: ServiceMount): string | undefined {
  const owner = ownerOf(view, name);
  if (owner === undefined || owner === stackOfSpec(service.spec)) return undefined;
  return mount.readOnly || view.list('service').some(({ spec }) => stackOfSpec(spec) === owner) ? owner : undefined;
}

/** A pin names the stack that used the volume first, even if the volume is external and belongs to none. */
function ownerOf(view: StoreView, name: string): string | undefined {
  const pin = view.get('pin', name);
  const users = servicesMounting(view, name);
  const isExternal = ({ service, mount }: ServiceMount): boolean => isExternalVolume(service.spec.task, mount);
  if (pin?.stack === undefined) {
    const [oldest] = users
      .filter((use) => !isExternal(use) && !use.mount.readOnly)
      .sort((a, b) => a.service.meta.createdAtMs - b.service.meta.createdAtMs);
    return oldest && stackOfSpec(oldest.service.spec);
  }
  const { stack, definition } = pin;
  const own = users.filter(({ service }) => stackOfSpec(service.spec) === stack);
  const wasCreatedByIt = name.startsWith(`${stack}_`) || definition?.labels[STACK_LABEL] === stack;
  return !wasCreatedByIt && own.length > 0 && own.every(isExternal) ? undefined : stack;
}
