// When a volume's pin gets its backup policy, and when it loses it. Removing a service does neither.
import type { Service, StoredBackupPolicy, VolumePin } from '@skep/contracts';
import { deepEqual, mountsVolume, policyAmong, stackOfSpec, withCommandsOf } from '@skep/objects';
import { type Change, type StoreView, updateOf } from '@skep/store';
import { declaredPoliciesOf, orphanedPolicyOf, type ServicePolicy } from './volume-policies.ts';

/** The pin with the policy that is declared for its volume now. The same object if nothing changes. */
export function withStoredPolicy(view: StoreView, pin: VolumePin): VolumePin {
  const declared = declaredPoliciesOf(view, pin.id);
  // A retiring service has left the file, and must not bring back a policy that the file has ended.
  const staying = declared.find(({ service }) => service.retiring !== true);
  if (staying === undefined && declared.length > 0) return pin;
  const orphaned = orphanedPolicyOf(view, pin.id);
  const backupPolicy = staying ? toStoredPolicy(staying) : orphaned && { ...orphaned, serviceId: '' };
  if (deepEqual(backupPolicy, pin.backupPolicy)) return pin;
  return backupPolicy === undefined ? withoutPolicy(pin) : { ...pin, backupPolicy };
}

/**
 * A Compose file has the whole policy of its services' volumes. Writing one of these services therefore ends the stored
 * policies that nothing in the stack declares any more.
 */
export function computeEndedPolicies(view: StoreView, service: Service): readonly Change[] {
  const stack = stackOfSpec(service.spec);
  const before = view.get('service', service.id);
  const isEnded = ({ id, backupPolicy }: VolumePin): boolean => {
    if (backupPolicy === undefined || backupPolicy.stack !== stack) return false;
    const source = sourceOf(service, id);
    if (source === undefined && backupPolicy.serviceId !== service.id) return false;
    // The leader follows what a service with the mount declares, or has just stopped declaring.
    if (source !== undefined && policyAmong([service.spec, (before ?? service).spec], source)) return false;
    return declaredPoliciesOf(view, id).every((one) => one.service.id === service.id || one.service.retiring === true);
  };
  return view.list('pin').flatMap((pin) => (isEnded(pin) ? [updateOf('pin', withoutPolicy(pin))] : []));
}

/** The source of the mount that gives the service this volume, in any slot. */
export function sourceOf(service: Service, volume: string): string | undefined {
  return service.spec.task.container.mounts.find((mount) => mountsVolume(service, mount, volume))?.source;
}

function toStoredPolicy({ service, policy: declared }: ServicePolicy): StoredBackupPolicy {
  const policy = { ...withCommandsOf(declared, undefined), method: declared.method };
  const stack = stackOfSpec(service.spec) ?? '';
  return { policy, serviceId: service.id, stack, hasCommands: !deepEqual(policy, declared) };
}

function withoutPolicy({ backupPolicy: _, ...pin }: VolumePin): VolumePin {
  return pin;
}
