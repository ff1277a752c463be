// Which volume holds each path of the project. A path that has a volume keeps it, whatever else the file mounts.
import path from 'node:path';
import type { HostMount } from '@skep/compose';
import { folderOfVolume, hasSubpaths, pathWithin, PROJECT_PATH_LABEL } from '@skep/objects';
import type { MountPlan } from './mount-plan.ts';
import type { ProjectDisk } from './project-disk.ts';

/** The file or folder that a volume stands for. */
export interface VolumeRoot extends Pick<HostMount, 'path' | 'source'> {
  readonly name: string;
  readonly isFile: boolean;
  readonly exists: boolean;
}

export interface ProjectUse extends HostMount {
  readonly isFile: boolean;
  /** Undefined for a mount of sent files. */
  readonly root: VolumeRoot | undefined;
  /** Not in the Compose file, which only mounts a folder above this path. */
  readonly isNested?: boolean;
}

/** The stack's volumes for paths of the project. */
export function existingRoots(plan: MountPlan): readonly VolumeRoot[] {
  const listed = plan.facts.volumes.map(({ name, labels }) => [name, labels[PROJECT_PATH_LABEL]] as const);
  const mounted = plan.runningMounts().map(({ source, project }) => [source, project?.path] as const);
  return [...new Map([...listed, ...mounted])].flatMap(([name, written]) => {
    const roots = written === undefined ? [] : [true, false].map((isFile) => rootAt(plan, written, isFile));
    return roots.filter((one) => one.name === name).map((one) => ({ ...one, exists: true }));
  });
}

export function allHaveSubpaths({ facts }: MountPlan): boolean {
  return facts.nodes.every(
    ({ description }) => !description?.engine.version || hasSubpaths(description.engine.apiVersion),
  );
}

/** Gives each mount its volume, if it needs one. Outer paths go first, so that inner ones find their volumes. */
export async function assignRoots(
  plan: MountPlan,
  disk: ProjectDisk,
  mounts: readonly HostMount[],
): Promise<readonly ProjectUse[]> {
  const roots = [...existingRoots(plan)];
  const written = mounts.filter(({ readOnly }) => !readOnly);
  // The volumes whose writers have just been given ":ro".
  const freed = new Set(
    mounts.flatMap((use) =>
      use.readOnly && plan.runningAt(use)?.readOnly === false ? plan.runningAt(use)?.source : [],
    ),
  );
  const sorted = mounts.toSorted(
    (a, b) => a.source.length - b.source.length || Number(a.readOnly) - Number(b.readOnly),
  );
  const assign = async (use: HostMount): Promise<ProjectUse> => {
    const { source, readOnly } = use;
    const kind = disk.kindOf(source);
    const isFile = kind === 'missing' ? wasFile(plan, use, roots) : kind === 'file';
    const isSetting = kind === 'file' && !disk.isDatabase(source);
    const holds = (one: Pick<HostMount, 'source'>): boolean =>
      isSetting ? one.source === source : pathWithin(one.source, source) !== undefined;
    const running = plan.runningAt(use)?.source;
    // The writer may be in a profile that this deploy leaves out.
    const readsVolume =
      running === undefined
        ? !isSetting && roots.some(holds) && !(await disk.hasFiles(source))
        : roots.some((one) => holds(one) && running === one.name && !freed.has(one.name));
    const isShared = readsVolume || (written.some(holds) && !(kind === 'missing' && running === ''));
    if (readOnly && !isShared) return { ...use, isFile, root: undefined };
    const outer = roots
      .filter((one) => (one.source === source ? one.isFile === isFile : !one.isFile && pathWithin(one.source, source)))
      .sort((a, b) => b.source.length - a.source.length)[0];
    const needsOwn = async (from: VolumeRoot): Promise<boolean> => {
      if (mounts.some((one) => one.source === source && (one.pin ?? one.policy) !== undefined)) return true;
      if (isFile) return isSetting && disk.isIgnored(source);
      // A database inside a mounted source tree must not restart with each edit.
      return (
        !allHaveSubpaths(plan) || (!readOnly && (await disk.hasFiles(from.source)) && !(await disk.hasFiles(source)))
      );
    };
    if (outer && (outer.exists || outer.source === source || !(await needsOwn(outer))))
      return { ...use, isFile, root: outer };
    const root = rootAt(plan, use.path, isFile);
    roots.push(root);
    return { ...use, isFile, root };
  };
  const uses: ProjectUse[] = [];
  for (const use of sorted) uses.push(await assign(use));
  return uses;
}

/** Whether the cluster has the path as a file. Other checkouts lack a file that Git ignores, such as acme.json. */
function wasFile(plan: MountPlan, { source }: HostMount, roots: readonly VolumeRoot[]): boolean {
  return (
    roots.some((one) => one.isFile && one.source === source) ||
    plan
      .runningMounts()
      .some(
        (one) =>
          one.project?.isFile && path.join(plan.resolve(folderOfVolume(one)), one.volume?.subpath ?? '') === source,
      )
  );
}

function rootAt(plan: MountPlan, written: string, isFile: boolean): VolumeRoot {
  const name = plan.volumeName(written, isFile ? 'file' : 'folder');
  return { name, path: written, source: plan.resolve(written), isFile, exists: false };
}
