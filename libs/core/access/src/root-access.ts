import type { Service, TaskSpec, VolumeOptions } from '@skep/contracts';
import { isLocalVolume } from '@skep/objects';
import type { StoreView } from '@skep/store';
import { findIn } from './fields/field-rules.ts';
import { volumeOptionsReachNode } from './fields/setting-checks.ts';
import { TASK_FIELDS } from './fields/spec-fields.ts';
import type { Principal } from './principal.ts';
import { type EngineVolume, matchesName, type VolumeNames, volumeNamesOf } from './volume-ownership.ts';

/** The parts of a task spec that amount to root on its node, each as a phrase such as "the bind mount of /etc". */
export function rootAccessOf(task: TaskSpec): readonly string[] {
  return [...new Set(findIn({ fields: TASK_FIELDS }, 'root', task))];
}

/**
 * The named volumes of a service that expose a node without its spec saying so. An engine ignores a mount's options
 * when the volume exists, and another service may be about to create it.
 */
export function inheritedRootAccessOf(
  view: StoreView,
  service: Service,
  existing: readonly EngineVolume[],
): readonly string[] {
  const mounts = service.spec.task.container.mounts.filter(isLocalVolume);
  if (mounts.length === 0) return [];
  const named = [
    ...view.list('node').flatMap(({ description }) => description?.bindingVolumes?.names ?? []),
    ...view.list('pin').flatMap(({ id, definition }) => (isBinding(definition) ? [id] : [])),
    ...existing.filter(volumeReachesNode).map(({ Name }) => Name),
  ];
  const declared = view.list('service').flatMap((other) => {
    const binding = other.spec.task.container.mounts.filter(
      (one) => isLocalVolume(one) && (one.type === 'bind' || isBinding(one.volume)),
    );
    return binding.map((mount) => volumeNamesOf(other, mount));
  });
  const mayBeBinding = (names: VolumeNames): boolean =>
    named.some((name) => matchesName(names, name)) ||
    declared.some((other) => matchesName(names, other.start) || matchesName(other, names.start));
  return mounts
    .filter((mount) => mayBeBinding(volumeNamesOf(service, mount)))
    .map(({ source }) => `the volume ${source}, whose driver options expose its node`);
}

export function volumeReachesNode({ Driver, Options }: EngineVolume): boolean {
  return volumeOptionsReachNode(Driver, Options ?? {});
}

/** The denial of something that amounts to root. `subject` is a clause such as `The request sets X`. */
export function rootAccessDenial({ name }: Principal, subject: string): string {
  const remedy = `That needs the admin role, which ${name} lacks. Ask an admin.`;
  return `${subject}, which can amount to root on a node. ${remedy}`;
}

function isBinding(volume: VolumeOptions | undefined): boolean {
  return volume !== undefined && volumeOptionsReachNode(volume.driver, volume.driverOptions);
}
