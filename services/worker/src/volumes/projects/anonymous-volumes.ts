// As in Compose, a new container takes over the anonymous volumes of the one that it replaces.
import { posix } from 'node:path';
import { messageOf } from '@skep/base';
import type { ImageCopiesMethods, Mount, Task, VolumeToFill } from '@skep/contracts';
import type { HelperEngine } from '@skep/helper-containers';
import { cleanPath, importedIdOf, isTerminal, KEPT_VOLUMES_LABEL, localVolumesOf, positionOfTask } from '@skep/objects';
import {
  type ContainerCreation,
  type ContainerEngine,
  type ContainerInspection,
  EngineError,
  type RpcClient,
} from '@skep/ports';
import { writtenVolumes } from '../local-volumes/local-volumes.ts';
import { hasFilesAt, imageIdOf, inspectImage } from './image-files.ts';

const COPY_MS_MAX = 48 * 3_600_000;

export interface AnonymousVolumeDependencies {
  readonly engine: Pick<ContainerEngine, 'inspectContainer'>;
  readonly local: HelperEngine;
  /** This node's tasks, including those that have ended. */
  readonly tasks: () => readonly Task[];
  readonly callManager: (ask: (client: RpcClient<ImageCopiesMethods>) => Promise<unknown>) => Promise<void>;
}

interface Predecessor {
  readonly task: Task;
  readonly container: ContainerInspection;
}

/**
 * Adds the previous container's anonymous volumes to the creation. A volume is not kept if a new image has files at its
 * path, such as node_modules, because it would hide them.
 */
export async function withKeptVolumes(
  parts: AnonymousVolumeDependencies,
  task: Task,
  creation: ContainerCreation,
  signal: AbortSignal,
): Promise<ContainerCreation> {
  if (earlierTasksOf(parts, task).length === 0 && !importedIdOf(task)) return creation;
  const { spec, files = [] } = creation;
  const image = await inspectImage(parts.local, spec.image, signal);
  const declared = Object.keys(image.Config?.Volumes ?? {}).map((target) => posix.resolve('/', target));
  if (declared.length === 0 && !spec.mounts.some(({ type, source }) => type === 'volume' && source === ''))
    return creation;
  const former = new Map<string, { readonly source: string; readonly containerId: string }>();
  for (const { task: other, container } of await predecessorsOf(parts, task, signal)) {
    for (const [target, source] of Object.entries(container.anonymousVolumes ?? {})) {
      if (former.has(target) || other.spec.container.mounts.some((one) => one.source === source)) continue;
      former.set(target, { source, containerId: container.id });
    }
  }
  const kept: Mount[] = [];
  for (const [target, { source, containerId }] of former) {
    const isThere = (one: { readonly target: string }): boolean => posix.resolve(one.target) === target;
    const own = spec.mounts.find(isThere);
    const isAnonymous = own
      ? own.type === 'volume' && own.source === ''
      : declared.includes(target) && !files.some(isThere);
    if (!isAnonymous) continue;
    const isNewImage = (await imageIdOf(parts.local, containerId, signal)) !== image.Id;
    if (isNewImage && (await hasFilesAt(parts.local, image.Id, target, signal))) continue;
    kept.push({ type: 'volume', readOnly: false, tmpfsSizeBytes: 0, ...own, source, target });
  }
  if (kept.length === 0) return creation;
  const others = spec.mounts.filter((one) => !kept.some(({ target }) => target === posix.resolve(one.target)));
  const labels = { ...creation.labels, [KEPT_VOLUMES_LABEL]: kept.map(({ source }) => source).join(' ') };
  return { ...creation, labels, spec: { ...spec, mounts: [...others, ...kept] } };
}

/**
 * Has the managers copy what the container could not take over: an anonymous volume on another node, or one in whose
 * place it mounts a new named volume.
 */
export async function fetchKeptVolumes(
  parts: AnonymousVolumeDependencies,
  task: Task,
  { container, newVolumes }: { readonly container: ContainerInspection; readonly newVolumes: ReadonlySet<string> },
  signal: AbortSignal,
): Promise<void> {
  if (task.keepsAnonymousVolumes !== true) return;
  const isShared = (name: string): boolean =>
    parts
      .tasks()
      .some((one) => one.id !== task.id && !isTerminal(one.status.state) && writtenVolumes(one).includes(name));
  const volumes = localVolumesOf(task)
    .filter(({ name, mount }) => newVolumes.has(name) && !mount.readOnly && !isShared(name))
    .filter(({ mount }) => !mount.volume?.subpath && !mount.project?.filesId)
    .map(({ name, mount }): VolumeToFill => ({ name, target: cleanPath(mount.target), hidesImageFiles: false }));
  if (volumes.length === 0 && container.anonymousVolumes === undefined) return;
  const replaced = (await predecessorsOf(parts, task, signal)).find((one) => one.task.id === task.replacesTaskId);
  const isTakenOver = replaced !== undefined && replaced.container.status !== 'created';
  const imageId = await imageIdOf(parts.local, container.id, signal);
  for (const [target, name] of Object.entries(isTakenOver ? {} : (container.anonymousVolumes ?? {}))) {
    if (task.spec.container.mounts.some(({ source }) => source === name)) continue;
    volumes.push({ name, target, hidesImageFiles: await hasFilesAt(parts.local, imageId, target, signal) });
  }
  if (volumes.length === 0) return;
  await parts
    .callManager((client) =>
      client.fetchAnonymousVolumes({ taskId: task.id, volumes, imageId }, { signal, deadlineMs: COPY_MS_MAX }),
    )
    .catch((cause: unknown) => {
      const problem = `cannot copy the previous task's anonymous volumes: ${messageOf(cause)}`;
      throw new EngineError('failed', problem, 'temporary', { cause });
    });
}

/** The other tasks of the slot on this node, if the task takes over their anonymous volumes. */
function earlierTasksOf({ tasks }: AnonymousVolumeDependencies, task: Task): readonly Task[] {
  const isOfSlot = ({ id, serviceId, slot }: Task): boolean =>
    id !== task.id && serviceId === task.serviceId && slot === task.slot;
  return task.keepsAnonymousVolumes === true ? tasks().filter(isOfSlot) : [];
}

/**
 * The slot's containers on this node, by when they last ran, latest first. After a failed `start-first` update, the
 * newest container is not the one that ran last.
 */
async function predecessorsOf(
  parts: AnonymousVolumeDependencies,
  successor: Task,
  signal: AbortSignal,
): Promise<readonly Predecessor[]> {
  const found: Predecessor[] = [];
  for (const task of [...earlierTasksOf(parts, successor), successor]) {
    const id = task === successor ? importedIdOf(task) : task.status.container?.containerId;
    const container = id ? await parts.engine.inspectContainer(id, signal) : undefined;
    if (container !== undefined) found.push({ task, container });
  }
  const endOf = ({ container }: Predecessor): number =>
    container.pid === 0 ? container.finishedAtMs : Number.MAX_SAFE_INTEGER;
  return found.sort((a, b) => endOf(b) - endOf(a) || positionOfTask(b.task) - positionOfTask(a.task));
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
