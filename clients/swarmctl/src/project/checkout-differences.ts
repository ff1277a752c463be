// Adjusts the files that a checkout would send for a folder to what the cluster has, and reports the differences.
import path from 'node:path';
import {
  ancestorsOf,
  filePathsIn,
  type FileSet,
  isWithinAny,
  namePaths,
  overwriteFlagsFor,
  parentOf,
  toFileSet,
} from '@skep/objects';
import { computeFolderEdits, type FolderFacts } from './folder-edits.ts';
import type { Delivery, MountPlan } from './mount-plan.ts';
import { PLACEHOLDERS, type ProjectDisk } from './project-disk.ts';

/** The set to deploy for a writable folder. */
export async function reviseWritable(
  plan: MountPlan,
  disk: ProjectDisk,
  delivery: Delivery,
  facts: Pick<FolderFacts, 'previous' | 'given' | 'isFirstFill'>,
): Promise<FileSet> {
  const { set: here, forced, mount, services } = delivery;
  const folder = mount.project.path;
  const source = plan.resolve(folder);
  const gone = goneFrom(here, [...filePathsIn(facts.previous), ...(facts.previous?.kept ?? []), ...facts.given]);
  const tracked = await disk.trackedIn(source, [...filePathsIn(here), ...gone]);
  const spared = new Set([...(await disk.ignoredIn(source, gone)), ...(await disk.unfetchedIn(source, gone))]);
  const { set, unsent, undeleted, deleted } = computeFolderEdits({ ...facts, here, forced, tracked, spared });
  if (unsent.length > 0) {
    plan.warnings.add(
      `Not sent, because Git does not track it: ${namePaths(unsent, folder)}. To send it, run "git add", or ` +
        `deploy with "${overwriteFlagsFor(unsent, folder)}". Otherwise add it to .gitignore.`,
    );
  }
  if (undeleted.length > 0) {
    const text =
      `Kept in the volume, because Git did not track it when it was sent: ${namePaths(undeleted, folder)}. ` +
      `To delete it, deploy with "${overwriteFlagsFor(undeleted, folder)}". Otherwise add it to .gitignore.`;
    plan.warnings.add(text);
    plan.standing.set(text, `${services[0]}: ${undeleted.join()} stay`);
  }
  noteDeleted(plan, delivery, deleted, 'the project no longer has');
  return set;
}

/** The set to deploy for a read-only folder. It keeps the previous set's files that Git ignores or has not fetched. */
export async function reviseReadOnly(
  plan: MountPlan,
  disk: ProjectDisk,
  delivery: Delivery,
  previous: FileSet | undefined,
): Promise<FileSet> {
  const { set, forced, mount } = delivery;
  const source = plan.resolve(mount.project.path);
  const entries = new Map(set.entries.map((one) => [one.path, one]));
  const gone = goneFrom(set, filePathsIn(previous)).filter((name) => !isWithinAny(forced, name));
  const own = gone.length === 0 ? [] : filePathsIn(set).filter((name) => !PLACEHOLDERS.includes(path.basename(name)));
  const ignored = await disk.ignoredIn(source, [...gone, ...own]);
  const unfetched = await disk.unfetchedIn(source, gone);
  const mixed = new Set(own.filter((name) => !ignored.has(name)).map(parentOf));
  const isBuild = own.some((name) => ignored.has(name));
  // Ignored files in the checkout are build output. That replaces the previous output, in folders that hold no sources.
  const {
    restored = [],
    replaced = [],
    deleted = [],
  } = Object.groupBy(gone, (name) => {
    if (unfetched.has(name)) return 'spared';
    if (!ignored.has(name)) return 'deleted';
    return !isBuild || mixed.has(parentOf(name)) ? 'restored' : 'replaced';
  });
  const needed = new Set([...restored, ...unfetched].flatMap((name) => [name, ...ancestorsOf(name)]));
  for (const entry of previous?.entries ?? []) if (needed.has(entry.path)) entries.set(entry.path, entry);
  if (restored.length > 0) {
    const remedy = 'To remove such a file, name it with --overwrite';
    plan.warnings.add(`Ignored by Git, and kept as last sent: ${namePaths(restored, mount.project.path)}. ${remedy}.`);
  }
  noteDeleted(plan, delivery, replaced, "this checkout's ignored files replace");
  noteDeleted(plan, delivery, deleted, 'the project no longer has');
  return toFileSet(entries.values());
}

/** The names that the set lacks, except those below a path that is no longer a folder. */
function goneFrom({ entries }: FileSet, names: readonly string[]): readonly string[] {
  const kinds = new Map(entries.map((one) => [one.path, one.kind]));
  const isFolder = (name: string): boolean => (kinds.get(name) ?? 'folder') === 'folder';
  return names.filter((name) => !kinds.has(name) && ancestorsOf(name).every(isFolder));
}

function noteDeleted(plan: MountPlan, { mount, services }: Delivery, deleted: readonly string[], reason: string): void {
  if (deleted.length === 0) return;
  plan.note({ service: services[0] ?? '' }, `deleting ${namePaths(deleted, mount.project.path)}, which ${reason}`);
}
