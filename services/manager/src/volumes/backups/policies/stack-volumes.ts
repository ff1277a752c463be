// Which volumes a stack's backup covers, and how they are divided among the parts of an operation.
import { compareText } from '@skep/base';
import type { BackupMethod, StackBackupPolicy, VolumePin } from '@skep/contracts';
import { hostPathOf, stackOfSpec } from '@skep/objects';
import { servicesMounting } from '@skep/scheduling';
import type { StoreView } from '@skep/store';
import {
  partOf,
  pinsOf,
  startOperation,
  wholeOperation,
  withEndedOperation,
} from '../../local-volumes/operations/operation-records.ts';
import { BACKUP_STATE, type BackupRequest } from '../../local-volumes/operations/operation-state.ts';
import { backupSetOf, methodOfSet } from './backup-sets.ts';
import { policyOf, volumeNamesOf, volumesWithPolicies } from './volume-policies.ts';

/** Volumes that are saved with one method, on one node. */
export interface BackupPart {
  readonly pins: readonly VolumePin[];
  readonly method: BackupMethod;
}

/** By stack, its top-level x-backup. */
export function stackPolicies(view: StoreView): ReadonlyMap<string, StackBackupPolicy> {
  return new Map(
    [...volumesWithPolicies(view).values()].flatMap(({ service, policy }) => {
      const stack = stackOfSpec(service.spec);
      return stack === undefined || policy.stack === undefined ? [] : [[stack, policy.stack] as const];
    }),
  );
}

/** The local volumes that the stack's services mount, without those that "x-backup: false" leaves out. Sorted. */
export function volumesOfStack(view: StoreView, stack: string): readonly string[] {
  const services = view.list('service').filter(({ spec }) => stackOfSpec(spec) === stack);
  const names = new Set(services.flatMap((service) => volumeNamesOf(view, service, [1])));
  return [...names].filter((name) => policyOf(view, name)?.policy.excluded !== true).sort(compareText);
}

/** The pins that a stack's backup covers: its own that have had data. Without services, all that it has left. */
export function savedPinsOf(view: StoreView, stack: string): readonly VolumePin[] {
  const isRemoved = !view.list('service').some(({ spec }) => stackOfSpec(spec) === stack);
  const pins = isRemoved
    ? view.list('pin')
    : volumesOfStack(view, stack).flatMap((name) => view.get('pin', name) ?? []);
  const own = pins.filter((pin) => pin.stack === stack && pin.nodeId !== '' && !pin.unused && pin.created === true);
  // A top-level x-backup gives a policy to every host path that can be saved, which a single file cannot.
  const hasStackPolicy = own.some(({ id }) => policyOf(view, id)?.policy.stack);
  return own.filter(({ id }) => !hasStackPolicy || undeclaredHostPathOf(view, id) === undefined);
}

/** The path that a volume stands for, unless it is no host path or has a policy. */
export function undeclaredHostPathOf(view: StoreView, name: string): string | undefined {
  return policyOf(view, name) === undefined ? hostPathOfVolume(view, name) : undefined;
}

/** The path that a volume stands for, unless it is no host path. */
export function hostPathOfVolume(view: StoreView, name: string): string | undefined {
  const [use] = servicesMounting(view, name);
  return use?.mount.project?.pin?.path ?? hostPathOf(view.get('pin', name)?.definition);
}

/** Each part is what a backup of its first volume would cover. */
export function backupPartsOf(view: StoreView, pins: readonly VolumePin[]): readonly BackupPart[] {
  const left = new Map(pins.map((pin) => [pin.id, pin]));
  const parts: BackupPart[] = [];
  for (const first of left.values()) {
    const method = policyOf(view, first.id)?.policy.method ?? 'pause';
    const set = backupSetOf(view, first, method).flatMap(({ id }) => left.get(id) ?? []);
    for (const { id } of set) left.delete(id);
    parts.push({ pins: set, method: methodOfSet(view, set, method) });
  }
  return parts;
}

/**
 * The parts' pins with the operation that backs them up. With `stack`, it is that stack's backup. The other
 * pins of a verification that gives way to it follow.
 */
export function withBackup(
  view: StoreView,
  parts: readonly BackupPart[],
  request: BackupRequest,
  { id, nowMs, stack }: { readonly id: string; readonly nowMs: number; readonly stack?: string | undefined },
): readonly VolumePin[] {
  const freed = endVerifications(
    view,
    parts.flatMap(({ pins }) => pins),
    nowMs,
  );
  const started = parts.flatMap(({ pins, method }, index) => {
    const parameters = BACKUP_STATE.write({ ...request, volume: pins[0]?.id ?? '', method });
    const identity = stack === undefined ? { id } : partOf({ id, name: stack }, index);
    const { operation } = startOperation(pins, { ...identity, kind: 'backup', nowMs, parameters });
    return pins.map((pin) => ({ ...(freed.get(pin.id) ?? pin), operation }));
  });
  return [...started, ...[...freed.values()].filter(({ id }) => !started.some((one) => one.id === id))];
}

/** The pin as a backup sees it. A verification can be repeated and changes nothing, so it gives way to a backup. */
export function withoutVerification(pin: VolumePin): VolumePin {
  const { operation, ...free } = pin;
  return operation?.verifies === true ? free : pin;
}

/** By name, all pins of the verifications that have one of these, each with its verification cancelled. */
function endVerifications(view: StoreView, pins: readonly VolumePin[], nowMs: number): ReadonlyMap<string, VolumePin> {
  const running = pins.flatMap(({ operation }) =>
    operation?.verifies === true ? wholeOperation(view, operation) : [],
  );
  const ended = running.flatMap((found) => {
    const notes = [`The verification of ${found.volumes.join(', ')} gave way to a backup. Verify again after that.`];
    const operation = { ...found, cancelRequested: true, notes };
    return pinsOf(view, found).map((stored) => {
      const pin = pins.find(({ id }) => id === stored.id) ?? stored;
      return withEndedOperation({ ...pin, operation }, { state: 'cancelled', error: '', needsCleanup: true }, nowMs);
    });
  });
  return new Map(ended.map((pin) => [pin.id, pin]));
}
