// A service's volumes are one unit: they are saved in one stop, and restored together.
import { compareText } from '@skep/base';
import type { BackupMethod, Mount, Service, VolumePin } from '@skep/contracts';
import {
  deepEqual,
  hasDriverSettings,
  isJob,
  pinningOf,
  runsOneTask,
  slotFinderOf,
  volumeNameOf,
  volumeScopeOf,
} from '@skep/objects';
import { servicesMounting } from '@skep/scheduling';
import type { StoreView } from '@skep/store';
import { commandsOf } from '../recipes/policy-commands.ts';
import { policyOf } from './volume-policies.ts';

/** The other volumes that the volume's writers write to, in the same slot. Sorted. */
export function companionsOf(view: StoreView, name: string): readonly string[] {
  const isWritten = (service: Service, mount: Mount): boolean =>
    mount.type === 'volume' &&
    !mount.readOnly &&
    pinningOf(service.spec, mount) !== 'ignores' &&
    !hasDriverSettings(mount.volume);
  const writers = servicesMounting(view, name).filter(({ service, mount }) => isWritten(service, mount));
  const servers = writers.filter(({ service }) => !isJob(service.spec.mode));
  const names = servers.flatMap(({ service, mount }) => {
    const scope = volumeScopeOf(mount);
    const [slot = 1] = scope === 'slot' ? slotFinderOf(service, mount)(name) : [];
    // What all replicas share belongs to none of them.
    return service.spec.task.container.mounts
      .filter((other) => isWritten(service, other) && (volumeScopeOf(other) === scope || runsOneTask(service.spec)))
      .flatMap((other) => volumeNameOf(service, other, slot) ?? []);
  });
  return [...new Set(names)].filter((other) => other !== name).sort(compareText);
}

/**
 * The pins that a backup with this method covers, the given one first. A volume whose policy asks for a dump or a live
 * copy has opted out of the stop.
 */
export function backupSetOf(view: StoreView, pin: VolumePin, method: BackupMethod): readonly VolumePin[] {
  if (!isStopping(method) || !isPlain(view, pin)) return [pin];
  const others = companionsOf(view, pin.id)
    .flatMap((name) => view.get('pin', name) ?? [])
    .filter((other) => other.nodeId === pin.nodeId && other.stack === pin.stack && other.created === true)
    .filter((other) => isPlain(view, other) && isStopping(policyOf(view, other.id)?.policy.method ?? 'pause'));
  return [pin, ...others];
}

/** A pause is enough only if no volume of the set asks for a stop. */
export function methodOfSet(view: StoreView, set: readonly VolumePin[], method: BackupMethod): BackupMethod {
  return method === 'pause' && set.some(({ id }) => policyOf(view, id)?.policy.method === 'stop') ? 'stop' : method;
}

/** The other volumes that a dump fills: those with the same restore command in the same service. */
export function dumpCompanionsOf(view: StoreView, name: string): readonly string[] {
  const own = policyOf(view, name);
  if (own === undefined) return [];
  const { restore } = commandsOf(own.policy);
  return companionsOf(view, name).filter((other) => {
    const found = policyOf(view, other);
    return found?.service.id === own.service.id && deepEqual(commandsOf(found.policy).restore, restore);
  });
}

/** The pins whose volumes a verification of a backup with this method restores, the given one first. */
export function verifiedSetOf(view: StoreView, pin: VolumePin, method: BackupMethod): readonly VolumePin[] {
  if (method !== 'dump') return backupSetOf(view, pin, method);
  return [pin, ...dumpCompanionsOf(view, pin.id).flatMap((name) => view.get('pin', name) ?? [])];
}

/** Whether the volume's data is a directory of the engine, which a restore can replace. */
export function isPlain(view: StoreView, { id, nodeId, definition }: VolumePin): boolean {
  const isConfigured = view.get('node', nodeId)?.description?.configuredVolumes?.names.includes(id) === true;
  return !isConfigured && !hasDriverSettings(definition);
}

export function isStopping(method: BackupMethod): boolean {
  return method === 'stop' || method === 'pause';
}
