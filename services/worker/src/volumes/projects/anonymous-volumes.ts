// As in Compose, a new container takes over the anonymous volumes of the one that it replaces.
import { posix } from 'node:path';
import type { Mount, Task } from '@skep/contracts';
import type { HelperEngine } from '@skep/helper-containers';
import { KEPT_VOLUMES_LABEL, positionOfTask } from '@skep/objects';
import type { ContainerCreation, ContainerEngine, ContainerInspection } from '@skep/ports';
import { hasFilesAt, inspectImage } from './image-files.ts';

export interface AnonymousVolumeDependencies {
  readonly engine: Pick<ContainerEngine, 'inspectContainer'>;
  readonly local: HelperEngine;
  /** This node's tasks, including those that have ended. */
  readonly tasks: () => readonly Task[];
}

/**
 * Adds the previous container's anonymous volumes to the creation. A volume is not kept if the image has files at its
 * path, such as node_modules, because it would hide the new image's files.
 */
export async function withKeptVolumes(
  parts: AnonymousVolumeDependencies,
  task: Task,
  creation: ContainerCreation,
  signal: AbortSignal,
): Promise<ContainerCreation> {
  const former = task.keepsAnonymousVolumes === true ? await formerVolumesOf(parts, task, signal) : [];
  if (former.length === 0) return creation;
  const { spec, files = [] } = creation;
  const image = await inspectImage(parts.local, spec.image, signal);
  const declared = Object.keys(image.Config?.Volumes ?? {}).map((target) => posix.resolve('/', target));
  const kept: Mount[] = [];
  for (const [target, source] of former) {
    const isThere = (one: { readonly target: string }): boolean => posix.resolve(one.target) === target;
    const own = spec.mounts.find(isThere);
    const isAnonymous = own
      ? own.type === 'volume' && own.source === ''
      : declared.includes(target) && !files.some(isThere);
    if (!isAnonymous || (await hasFilesAt(parts.local, image.Id, target, signal))) continue;
    kept.push({ type: 'volume', readOnly: false, tmpfsSizeBytes: 0, ...own, source, target });
  }
  if (kept.length === 0) return creation;
  const others = spec.mounts.filter((one) => !kept.some(({ target }) => target === posix.resolve(one.target)));
  const labels = { ...creation.labels, [KEPT_VOLUMES_LABEL]: kept.map(({ source }) => source).join(' ') };
  return { ...creation, labels, spec: { ...spec, mounts: [...others, ...kept] } };
}

/** Pairs of a target and a name, each from the slot's latest container that has a volume there. */
async function formerVolumesOf(
  { engine, tasks }: AnonymousVolumeDependencies,
  task: Task,
  signal: AbortSignal,
): Promise<readonly (readonly [string, string])[]> {
  const earlier = tasks()
    .filter(
      ({ id, serviceId, slot, status }) =>
        id !== task.id && serviceId === task.serviceId && slot === task.slot && status.container,
    )
    .sort((a, b) => positionOfTask(b) - positionOfTask(a));
  const volumes = new Map<string, string>();
  for (const { spec, status } of earlier) {
    const container = await engine.inspectContainer(status.container?.containerId ?? '', signal);
    for (const [target, name] of Object.entries(container?.anonymousVolumes ?? {})) {
      if (!volumes.has(target) && !spec.container.mounts.some(({ source }) => source === name))
        volumes.set(target, name);
    }
  }
  return [...volumes];
}

/**
 * Removes the volumes that a removed container had taken over, since the engine removes only those that it created for
 * it. The engine refuses, harmlessly, if another container still uses one.
 */
export async function removeKeptVolumes(
  local: HelperEngine,
  removed: ContainerInspection,
  signal: AbortSignal,
): Promise<void> {
  const kept = removed.labels[KEPT_VOLUMES_LABEL]?.split(' ') ?? [];
  for (const name of Object.values(removed.anonymousVolumes ?? {}).filter((one) => kept.includes(one))) {
    await local.json({ method: 'DELETE', path: `/volumes/${name}`, signal }).catch(() => undefined);
  }
}
