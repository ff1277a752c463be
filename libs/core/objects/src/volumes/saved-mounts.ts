import type { Mount, ServiceSpec } from '@skep/contracts';

/** On the mount of a volume that has the data of an anonymous volume from Docker Swarm. */
export const SAVED_VOLUME_LABEL = 'com.skep.saved';

/** Adds each of `saved`, in the place of an anonymous volume if there is one, unless its path has another mount. */
export function withSavedMounts(spec: ServiceSpec, saved: readonly Mount[]): ServiceSpec {
  if (saved.length === 0) return spec;
  const { container } = spec.task;
  const kept = container.mounts.map((mount) => {
    const isAnonymous = mount.type === 'volume' && mount.source === '' && mount.project === undefined;
    return (isAnonymous && saved.find(({ target }) => target === mount.target)) || mount;
  });
  const added = saved.filter(({ target }) => !kept.some((mount) => mount.target === target));
  return { ...spec, task: { ...spec.task, container: { ...container, mounts: [...kept, ...added] } } };
}

/** A stack's file does not know the saved volumes, so deploying it would start the service without their data. */
export function withKeptSavedMounts(spec: ServiceSpec, stored: ServiceSpec): ServiceSpec {
  const saved = stored.task.container.mounts.filter(({ volume }) => volume?.labels[SAVED_VOLUME_LABEL] !== undefined);
  return withSavedMounts(spec, saved);
}
