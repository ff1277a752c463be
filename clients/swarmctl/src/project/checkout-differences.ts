// Checkouts differ in the files that Git does not track. That must not add to a stack's data, or take its keys away.
import path from 'node:path';
import { nameSome } from '@skep/base';
import {
  ancestorsOf,
  type FileSet,
  isSentMount,
  parentOf,
  pathWithin,
  type SentEntry,
  toFileSet,
  type VolumeFiles,
} from '@skep/objects';
import type { Delivery, MountPlan } from './mount-plan.ts';
import { PLACEHOLDERS, type ProjectDisk } from './project-disk.ts';

const NAMED_MAX = 5;
/** What people write by hand. Programs also keep data in JSON, XML, SQL and text files. */
const SOURCE_TYPE = /^\.(conf|cfg|cnf|ini|toml|ya?ml|env|tmpl|sh|py|rb|php|lua|[jt]sx?|html|css)$/;

/** What the cluster has of a folder. */
export interface Deployed {
  readonly previous: FileSet | undefined;
  /** One for each copy of its volume. */
  readonly volumes: readonly VolumeFiles[];
  /** A further copy could not be listed. */
  readonly hasSilentCopy: boolean;
}

/** A folder's set while it is revised. */
interface Revision extends Deployed {
  readonly entries: Map<string, SentEntry>;
  /** False for a path of --overwrite. */
  readonly isOpen: (name: string) => boolean;
  readonly select: (names: readonly string[], state: 'tracked' | 'ignored') => ReadonlySet<string>;
}

/** The set to deploy in the place of a folder's own. */
export function reviseSet(plan: MountPlan, disk: ProjectDisk, delivery: Delivery, deployed: Deployed): FileSet {
  const folder = delivery.mount.project.path;
  const named = (names: readonly string[]): string =>
    nameSome(
      names.map((one) => `${folder}/${one}`),
      NAMED_MAX,
    );
  const warn = (text: string, names: readonly string[], remedy: string): void => {
    if (names.length > 0) plan.warnings.add(`${text}: ${named(names)}. ${remedy}.`);
  };
  const revision: Revision = {
    ...deployed,
    entries: new Map(delivery.set.entries.map((one) => [one.path, one])),
    isOpen: (name) => !delivery.forced.some((one) => isIn(one, name)),
    select: (names, state) => disk.select(plan.resolve(folder), names, state),
  };
  warn(
    'Not sent, because it may be development data, and containers have written there',
    drop(
      revision,
      deployed.volumes.flatMap((volume) => findDevelopmentData(revision, volume)),
    ),
    `Add it to .gitignore. To send it, add it to Git, or run "swarmctl stack deploy --overwrite ${folder}"`,
  );
  warn(
    "Not sent, because it may be development data, and the volume's node does not answer",
    drop(revision, deployed.hasSilentCopy ? findNewUntracked(revision) : []),
    'To send it, add it to Git, or deploy again when the node is back',
  );
  const restored = restoreIgnored(revision, isSentMount(delivery.mount));
  // After "stack rm", only the volume knows what was sent.
  const given = [
    ...deployed.volumes.flatMap((one) => one.given),
    ...((deployed.hasSilentCopy && deployed.previous?.kept) || []),
  ];
  const kept = [...revision.select(goneOf(revision, given), 'ignored')].sort();
  warn(
    'Ignored by Git, and kept as last sent',
    [...restored, ...kept],
    'To remove such a file, name it with --overwrite',
  );
  const removed = goneOf(revision, namesOf(deployed.previous?.entries ?? []));
  const ignored = revision.select(removed, 'ignored');
  warn("Ignored by Git, and replaced by this checkout's files", [...ignored], 'A rollback brings them back');
  const others = removed.filter((one) => !ignored.has(one));
  if (others.length > 0)
    plan.lines.push({ isNew: true, text: `${delivery.services[0]}: the project no longer has ${named(others)}.` });
  return { ...toFileSet(revision.entries.values()), ...(kept.length > 0 && { kept }) };
}

/** Returns the files that it has taken out of the set. Their new folders go with them. */
function drop({ entries, volumes, previous }: Revision, names: readonly string[]): readonly string[] {
  const dropped = [...new Set(names)];
  if (dropped.length === 0) return [];
  for (const name of dropped) entries.delete(name);
  const needed = new Set([
    ...namesOf(entries.values()).flatMap(ancestorsOf),
    ...volumes.flatMap(({ given }) => given),
    ...(previous?.entries ?? []).map((one) => one.path),
  ]);
  for (const [name, { kind }] of entries) if (kind === 'folder' && !needed.has(name)) entries.delete(name);
  return dropped;
}

function findNewUntracked({ entries, previous, select }: Revision): readonly string[] {
  const known = new Set(namesOf(previous?.entries ?? []));
  const added = namesOf(entries.values()).filter((one) => !known.has(one));
  const tracked = select(added, 'tracked');
  return added.filter((one) => !tracked.has(one));
}

/** New, untracked files in a folder that a container has written to, unless they look like the project's source. */
function findDevelopmentData(
  { entries, isOpen, select }: Revision,
  { given, written }: VolumeFiles,
): readonly string[] {
  const known = new Set(given);
  const added = written.length === 0 ? [] : namesOf(entries.values()).filter((one) => isOpen(one) && !known.has(one));
  const tracked = select(added, 'tracked');
  if (given.length === 0) return added.filter((one) => !tracked.has(one) || isPlaceholder(one));
  const untracked = added.filter((one) => !tracked.has(one) && !isPlaceholder(one));
  const byFolder = Map.groupBy(untracked, (one) => ancestorsOf(one).findLast((folder) => known.has(folder)) ?? '');
  return [...byFolder].flatMap(([folder, names]) => {
    const types = new Set(written.filter((one) => isIn(folder, one)).map((one) => path.extname(one)));
    const isData = (type: string): boolean => types.has(type) || !SOURCE_TYPE.test(type);
    return types.size === 0 ? [] : names.filter((one) => isData(path.extname(one)));
  });
}

/** Puts back the previous set's files that Git ignores, and returns them. */
function restoreIgnored(revision: Revision, isReadOnly: boolean): readonly string[] {
  const { entries, previous, select } = revision;
  const gone = [...select(goneOf(revision, namesOf(previous?.entries ?? [])), 'ignored')];
  const own = gone.length > 0 && isReadOnly ? namesOf(entries.values()).filter((one) => !isPlaceholder(one)) : [];
  const ignored = select(own, 'ignored');
  const mixed = new Set(own.filter((one) => !ignored.has(one)).map(parentOf));
  // A new build replaces the former one, which has folders of its own.
  const restored = gone.filter((one) => ignored.size === 0 || mixed.has(parentOf(one)));
  const needed = new Set(restored.flatMap((one) => [one, ...ancestorsOf(one)]));
  for (const entry of previous?.entries ?? []) if (needed.has(entry.path)) entries.set(entry.path, entry);
  return restored;
}

/** Those that the set lacks, and has room for. */
function goneOf({ entries, isOpen }: Revision, names: readonly string[]): readonly string[] {
  const isFolder = (name: string): boolean => (entries.get(name)?.kind ?? 'folder') === 'folder';
  return names.filter((one) => isOpen(one) && !entries.has(one) && ancestorsOf(one).every(isFolder));
}

/** Without the folders. */
function namesOf(entries: Iterable<SentEntry>): readonly string[] {
  return [...entries].flatMap((one) => (one.kind === 'folder' ? [] : one.path));
}

function isPlaceholder(name: string): boolean {
  return PLACEHOLDERS.includes(path.basename(name));
}

function isIn(folder: string, name: string): boolean {
  return pathWithin(`/${folder}`, `/${name}`) !== undefined;
}
