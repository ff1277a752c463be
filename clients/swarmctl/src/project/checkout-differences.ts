// Checkouts differ in the files that Git does not track. That must not add to a stack's data, or take its keys away.
import path from 'node:path';
import { nameSome } from '@skep/base';
import {
  ancestorsOf,
  type FileSet,
  isSentMount,
  pathWithin,
  type SentEntry,
  toFileSet,
  type VolumeFiles,
} from '@skep/objects';
import type { Delivery, MountPlan } from './mount-plan.ts';
import { PLACEHOLDERS, type ProjectDisk } from './project-disk.ts';

const NAMED_MAX = 5;

/** What the cluster has of a folder. */
export interface Deployed {
  readonly previous: FileSet | undefined;
  /** One for each copy of its volume. */
  readonly volumes: readonly VolumeFiles[];
}

/** The set to deploy in the place of a folder's own. */
export function reviseSet(
  plan: MountPlan,
  disk: ProjectDisk,
  delivery: Delivery,
  { previous, volumes }: Deployed,
): FileSet {
  const folder = delivery.mount.project.path;
  const select = (entries: readonly SentEntry[], state: 'tracked' | 'ignored'): ReadonlySet<string> =>
    disk.select(
      plan.resolve(folder),
      entries.map((one) => one.path),
      state,
    );
  const isOpen = (entry: SentEntry): boolean =>
    entry.kind !== 'folder' && !delivery.forced.some((one) => isIn(one, entry.path));
  const named = (paths: Iterable<string>): string =>
    nameSome(
      [...paths].map((one) => `${folder}/${one}`),
      NAMED_MAX,
    );
  const entries = new Map(delivery.set.entries.map((one) => [one.path, one]));
  const own = delivery.set.entries.filter(isOpen);

  const foreign = new Set(
    volumes.flatMap((volume) => findDevelopmentData(own, volume, (some) => select(some, 'tracked'))),
  );
  if (foreign.size > 0) {
    const given = new Set(volumes.flatMap((volume) => volume.given));
    for (const one of foreign) entries.delete(one);
    const needed = new Set(
      [...entries.values()].flatMap((one) => (one.kind === 'folder' ? [] : ancestorsOf(one.path))),
    );
    for (const { kind, path: one } of delivery.set.entries)
      if (kind === 'folder' && !needed.has(one) && !given.has(one)) entries.delete(one);
    plan.warnings.add(
      `Not sent, because containers have written such files there: ${named(foreign)}. Add development data ` +
        `to .gitignore. To send it, add it to Git, or run "swarmctl stack deploy --overwrite ${folder}".`,
    );
  }

  const isGone = (entry: SentEntry): boolean =>
    !entries.has(entry.path) &&
    ancestorsOf(entry.path).every((one) => (entries.get(one)?.kind ?? 'folder') === 'folder');
  const gone = previous?.entries.filter(isOpen).filter(isGone) ?? [];
  const kept = select(gone, 'ignored');
  // A checkout with ignored files of its own, such as a new build, replaces those of a read-only folder.
  const hasOwn = (): boolean =>
    select(
      own.filter((one) => !isPlaceholder(one.path)),
      'ignored',
    ).size > 0;
  if (kept.size > 0 && !(isSentMount(delivery.mount) && hasOwn())) {
    const restored = new Set([...kept].flatMap((one) => [one, ...ancestorsOf(one)]));
    for (const entry of previous?.entries ?? []) if (restored.has(entry.path)) entries.set(entry.path, entry);
    plan.warnings.add(
      `Ignored by Git, and kept as last sent: ${named(kept)}. To remove such a file, name it with --overwrite.`,
    );
  }
  const removed = gone.map((one) => one.path).filter((one) => !entries.has(one));
  if (removed.length > 0)
    plan.lines.push({ isNew: true, text: `${delivery.services[0]}: the project no longer has ${named(removed)}.` });
  return toFileSet(entries.values());
}

/** The new, untracked files of each folder in which a container has written files of the same type as one of them. */
function findDevelopmentData(
  files: readonly SentEntry[],
  { given, written }: VolumeFiles,
  selectTracked: (files: readonly SentEntry[]) => ReadonlySet<string>,
): readonly string[] {
  const known = new Set(given);
  const added = written.length === 0 ? [] : files.filter((one) => !known.has(one.path));
  const tracked = selectTracked(added);
  const untracked = added.map((one) => one.path).filter((one) => !tracked.has(one) || isPlaceholder(one));
  const byFolder = Map.groupBy(untracked, (one) => ancestorsOf(one).findLast((folder) => known.has(folder)) ?? '');
  const typeOf = (one: string): string => path.extname(one).replace(/\d+/g, '');
  return [...byFolder].flatMap(([folder, paths]) => {
    const types = new Set(written.filter((one) => isIn(folder, one)).map(typeOf));
    return given.length === 0 || paths.some((one) => !isPlaceholder(one) && types.has(typeOf(one))) ? paths : [];
  });
}

function isPlaceholder(name: string): boolean {
  return PLACEHOLDERS.includes(path.basename(name));
}

function isIn(folder: string, name: string): boolean {
  return pathWithin(`/${folder}`, `/${name}`) !== undefined;
}
