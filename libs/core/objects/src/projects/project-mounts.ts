// The mounts that a Compose project's bind mounts become. See decision 43.
import type { Mount, ProjectMount, ServiceSpec, TaskSpec, VolumeOptions } from '@skep/contracts';
import { STACK_LABEL } from '../services/stack.ts';
import { deepEqual } from '../specs/spec-equality.ts';
import { withStoredSpelling } from '../specs/stored-spelling.ts';
import { stepNameOf } from '../services/side-task.ts';

/** On a volume: the path that it stands for, as the Compose file has it. */
export const PROJECT_PATH_LABEL = 'com.skep.path';

/** On a container: the anonymous volumes that it has taken over, separated by spaces. */
export const KEPT_VOLUMES_LABEL = 'com.skep.kept-volumes';

/** The largest file that is pinned only when it is written. Its worker reads it every second. */
export const WATCHED_BYTES_MAX = 1024 * 1024;

const SUBPATH_API_MINOR = 45;
const SYSTEM_TREES = /^\/(dev|proc|sys|run|boot|s?bin|lib(64)?|usr(?!\/local\/)|var\/(run|log|lib\/docker))(\/|$)/;
const SYSTEM_FILES =
  /^\/(etc\/(localtime|timezone|hosts|hostname|resolv\.conf|passwd|group|machine-id)|tmp\/\.X11-unix)$/;
const SYSTEM_ROOTS = /^\/(dev|proc|sys|run|etc|tmp|var|var\/(run|lib|tmp))?$/;

export type SentFilesKey = Pick<ProjectMount, 'stack' | 'filesId'>;

export function isSentMount({ type, source, project }: Mount): boolean {
  return type === 'volume' && source === '' && project !== undefined;
}

export function sentFilesOf({ container }: TaskSpec): readonly ProjectMount[] {
  return container.mounts.flatMap(({ project }) => (project?.filesId ? [project] : []));
}

export function filesKeyOf({ stack, filesId }: SentFilesKey): string {
  return `${stack}/${filesId}`;
}

/** The path from `folder` to `path`, which is empty if they are equal. Undefined if it lies outside. */
export function pathWithin(folder: string, path: string): string | undefined {
  const [outer, inner] = [folder, path].map((one) => `${one}/`.replace(/\/+/g, '/')) as [string, string];
  return inner.startsWith(outer) ? inner.slice(outer.length, -1) : undefined;
}

/** The folder, as written, that the root of the mount's volume stands for. A file's own volume holds only the file. */
export function folderOfVolume({ project, volume }: Mount): string {
  const { path = '', isFile } = project ?? {};
  return isFile === true && path.endsWith(`/${volume?.subpath}`) ? path.slice(0, path.lastIndexOf('/')) : path;
}

/** Whether an engine with this API version can mount a part of a volume. */
export function hasSubpaths(apiVersion: string): boolean {
  return Number(apiVersion.split('.')[1]) >= SUBPATH_API_MINOR;
}

/** A path that belongs to its machine, so that each node's own is meant. */
export function isSystemPath(path: string): boolean {
  return [SYSTEM_TREES, SYSTEM_FILES, SYSTEM_ROOTS].some((pattern) => pattern.test(path)) || path.endsWith('.sock');
}

/** Takes the name that stat(1) gives a file system. */
export function isSharedFileSystem(name: string): boolean {
  return /^(nfs|cifs|smb|ceph|fuse|lustre|gfs|gpfs|ocfs2|v9fs|afs|k-afs)/.test(name);
}

/** False for what every node has, what a worker provides, and what only the task's node can expand. */
export function isCheckablePath(path: string): boolean {
  return !SYSTEM_ROOTS.test(path) && !path.endsWith('/docker.sock') && !path.includes('{{');
}

/** As an absolute path, without repeated slashes, "." or a slash at its end. */
export function cleanPath(path: string): string {
  return `/${path}/`.replace(/\/(\.?\/)+/g, '/').replace(/(.)\/$/, '$1');
}

/** The path of the node that a volume stands for. Undefined for any other volume. */
export function hostPathOf(volume: Pick<VolumeOptions, 'labels' | 'driverOptions'> | undefined): string | undefined {
  return volume?.labels[PROJECT_PATH_LABEL] === undefined ? undefined : volume.driverOptions['device'];
}

/** The label of a container that mounts the host path for which the volume stands. */
export function hostPinLabelOf(volume: string): string {
  return `com.skep.host-path.${volume}`;
}

/** The engine's create request for the volume that stands for a pinned host path. */
export function hostVolumeOf({ stack, path, pin }: ProjectMount): object {
  const Labels = { [STACK_LABEL]: stack, [PROJECT_PATH_LABEL]: path };
  return { Name: pin?.volume, Driver: 'local', DriverOpts: { type: 'none', o: 'rbind', device: pin?.path }, Labels };
}

/**
 * Restores each mount's `project` from the stored spec. Docker's clients drop that field, and the service would then
 * start without its files or its pin.
 */
export function withKeptProjectMounts(spec: ServiceSpec, stored: ServiceSpec): ServiceSpec {
  if (!stored.task.container.mounts.some(({ project }) => project)) return spec;
  return mapMounts(spec, (mount) => {
    const { project, createSource } = counterpartOf(mount, stored) ?? {};
    return mount.project || !project ? mount : { ...mount, project, ...(createSource && { createSource }) };
  });
}

/** A pin or preference that nobody asked for is no reason to replace tasks, so it waits for a change that does. */
export function withDeferredPins(spec: ServiceSpec, stored: ServiceSpec | undefined): ServiceSpec {
  if (stored === undefined || !spec.task.container.mounts.some(({ project }) => project)) return spec;
  // The tasks must be where their pre_start step has written.
  const hasSteps = spec.dependsOn?.services.some(({ service }) => service === stepNameOf(spec, 1)) === true;
  const unpinned = mapMounts(spec, (mount) => {
    const { project, ...plain } = mount;
    const isAsked =
      (project?.pin && (project.pin.isExplicit || hasSteps)) ||
      spec.backups?.items.some(({ volume }) => volume === mount.source);
    const former = counterpartOf(mount, stored)?.project;
    return mount.type !== 'bind' || isAsked || former?.pin ? mount : { ...plain, ...(former && { project: former }) };
  });
  const spelled = withStoredSpelling(unpinned, stored);
  return deepEqual({ ...spelled.task, forceUpdate: stored.task.forceUpdate }, stored.task) ? spelled : spec;
}

function counterpartOf(mount: Mount, stored: ServiceSpec): Mount | undefined {
  const keys = ['type', 'source', 'target', 'readOnly'] as const;
  return stored.task.container.mounts.find((one) => keys.every((key) => one[key] === mount[key]));
}

export function mapMounts(spec: ServiceSpec, change: (mount: Mount) => Mount | readonly Mount[]): ServiceSpec {
  const { container } = spec.task;
  return { ...spec, task: { ...spec.task, container: { ...container, mounts: container.mounts.flatMap(change) } } };
}
