// A service declares a volume's backup policy, and the volume's pin stores it. See stored-policies.ts.
import type { Mount, Service, StoredBackupPolicy, VolumeBackupPolicy } from '@skep/contracts';
import {
  isExternalVolume,
  isJob,
  isOneOff,
  isPreStartStep,
  pinningOf,
  STACK_LABEL,
  stackOfSpec,
  volumeNameOf,
  volumeScopeOf,
} from '@skep/objects';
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

/** The policy in force, and the service that its commands run in. A volume that no service mounts has none. */
export function policyOf(view: StoreView, volume: string): ServicePolicy | undefined {
  return declaredPoliciesOf(view, volume)[0] ?? inheritedPolicyOf(view, volume);
}

/** The stored policy, if the service that declared it has left the volume and no other declares one. */
export function orphanedPolicyOf(view: StoreView, volume: string): StoredBackupPolicy | undefined {
  const stored = view.get('pin', volume)?.backupPolicy;
  if (stored === undefined || declaredPoliciesOf(view, volume).length > 0) return undefined;
  // A service that keeps the mount and drops the policy ends it.
  return servicesMounting(view, volume).some(({ service }) => service.id === stored.serviceId) ? undefined : stored;
}

/** Whether the stored policy waits for a service to mount the volume again, as in the middle of a rename. */
export function isPolicySuspended(view: StoreView, volume: string): boolean {
  return orphanedPolicyOf(view, volume) !== undefined && policyOf(view, volume) === undefined;
}

/**
 * An orphaned policy, with the service that inherits it. That has no dump command, so a dump becomes a pause, which is
 * safe for a database too, and fails no request as a stop would.
 */
function inheritedPolicyOf(view: StoreView, volume: string): ServicePolicy | undefined {
  const stored = orphanedPolicyOf(view, volume);
  if (stored === undefined) return undefined;
  const rankOf = ({ service, mount }: ServiceMount): number =>
    2 * Number(isJob(service.spec.mode)) + Number(mount.readOnly);
  const [heir] = servicesMounting(view, volume)
    .filter(({ service }) => (stackOfSpec(service.spec) ?? '') === stored.stack)
    .filter(({ service }) => !isPreStartStep(service) && !isOneOff(service))
    .filter((use) => pinningOf(use.service.spec, use.mount) !== 'ignores' && !otherOwnerOf(view, volume, use))
    .sort((a, b) => rankOf(a) - rankOf(b));
  const method = stored.policy.method === 'dump' ? 'pause' : stored.policy.method;
  // Without its commands, a scheduled verification would pass a backup that they would reject.
  const { verification: _, ...unverified } = stored.policy;
  const policy = stored.hasCommands ? unverified : stored.policy;
  return heir && { service: heir.service, policy: { ...policy, volume: heir.mount.source, method } };
}

/** Only the volume's own stack gives it a policy. The first counts, and those with a schedule come first. */
export function declaredPoliciesOf(view: StoreView, volume: string): readonly ServicePolicy[] {
  const pinned = view.get('pin', volume)?.stack;
  const rankOf = ({ service, policy }: ServicePolicy): number =>
    4 * Number(policy.schedule === undefined) +
    2 * Number(stackOfSpec(service.spec) !== pinned) +
    Number(service.retiring === true);
  return servicesMounting(view, volume)
    .flatMap(({ service, mount }) =>
      (service.spec.backups?.items ?? [])
        .filter((one) => one.volume === mount.source && otherOwnerOf(view, volume, { service, mount }) === undefined)
        .map((policy) => ({ service, policy })),
    )
    .sort((a, b) => rankOf(a) - rankOf(b));
}

/** The volumes that have a policy, by name. The volume of a slot that was scaled away has none. */
export function volumesWithPolicies(view: StoreView): ReadonlyMap<string, ServicePolicy> {
  const names = view.list('service').flatMap((service) => volumeNamesOf(view, service));
  return new Map(
    [...new Set(names)].flatMap((name) => {
      const found = policyOf(view, name);
      return found === undefined ? [] : [[name, found] as const];
    }),
  );
}

/** The local volumes that the service mounts, in the slots that have a task. */
export function volumeNamesOf(view: StoreView, service: Service, extraSlots?: readonly number[]): readonly string[] {
  const { mounts } = service.spec.task.container;
  return mounts.flatMap(({ source }) => volumesOf(view, service, source, extraSlots).map(({ name }) => name));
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
