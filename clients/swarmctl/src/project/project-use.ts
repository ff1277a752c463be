// What sent files and volumes have in common.
import path from 'node:path';
import { nameSome } from '@skep/base';
import type { ProjectMount } from '@skep/contracts';
import { type FileSet, filesIn, formatBytes, pathWithin } from '@skep/objects';
import type { Delivery, MountPlan } from './mount-plan.ts';
import type { Scan } from './project-disk.ts';
import type { ProjectUse, VolumeRoot } from './volume-roots.ts';

const NAMED_MAX = 5;
/** A missing source with such a name is probably meant to be a file. */
export const FILE_NAME = /[^/]\.(?!d$)[a-z]\w{0,7}$|file$/;

export function toMount(
  { target, readOnly, isFile }: ProjectUse,
  source: string,
  project: ProjectMount,
  options: { readonly labels: Readonly<Record<string, string>>; readonly subpath: string },
): Delivery['mount'] {
  const volume = { ...options, noCopy: true, driver: '', driverOptions: {} };
  return { type: 'volume', source, target, readOnly, tmpfsSizeBytes: 0, volume, project: { ...project, isFile } };
}

/** The paths of --overwrite that lie in the source, and in no volume inside it. Marks them as used. */
export function forcedIn(
  plan: MountPlan,
  { source, isFile }: Pick<VolumeRoot, 'source' | 'isFile'>,
  roots: readonly VolumeRoot[],
  overwritten: Map<string, boolean>,
): readonly string[] {
  const inner = roots.filter((one) => pathWithin(source, one.source));
  return [...overwritten.keys()].flatMap((given) => {
    const name = pathWithin(source, plan.resolve(given));
    if (name === undefined || inner.some((one) => pathWithin(one.source, plan.resolve(given)) !== undefined)) return [];
    overwritten.set(given, true);
    return [isFile ? path.basename(source) : name];
  });
}

export function sizeOf(set: FileSet): string {
  return describeFiles(filesIn(set));
}

export function describeFiles(files: readonly { readonly size: number }[]): string {
  const bytes = files.reduce((sum, { size }) => sum + size, 0);
  return `${files.length} file${files.length === 1 ? '' : 's'}, ${formatBytes(bytes)}`;
}

export function describeLeft(folder: string, { left }: Scan): string {
  const groups = [...Map.groupBy(left, ({ reason }) => reason)].map(([reason, some]) => {
    const names = some.map((one) => (one.path === '' ? `all of ${folder}` : one.path));
    return `${nameSome(names, NAMED_MAX)} (${reason})`;
  });
  return groups.length === 0 ? '' : ` Staying on this machine: ${groups.join('; ')}.`;
}
