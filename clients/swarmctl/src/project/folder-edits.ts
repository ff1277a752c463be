// Which edits of a writable folder a deploy makes. Checkouts differ in the files that Git does not track, and that must
// neither add to a stack's data nor take from it.
import {
  ancestorsOf,
  deepEqual,
  filePathsIn,
  type FileSet,
  findSetProblem,
  isWithinAny,
  parentOf,
  type SentEntry,
  toFileSet,
} from '@skep/objects';
import { PLACEHOLDERS } from './project-disk.ts';

export interface FolderFacts {
  /** The folder in this checkout. */
  readonly here: FileSet;
  /** The set that the stack runs with. */
  readonly previous: FileSet | undefined;
  /** Further files that the volume has from the project, as after "stack rm". */
  readonly given: readonly string[];
  readonly isFirstFill: boolean;
  /** The paths of --overwrite. */
  readonly forced: readonly string[];
  /** Undefined outside a repository. */
  readonly tracked: ReadonlySet<string> | undefined;
  /** Files that this checkout is not expected to have: Git ignores them, or has not fetched them. */
  readonly spared: ReadonlySet<string>;
}

export interface FolderEdits {
  readonly set: FileSet;
  /** New or changed files that Git does not track. */
  readonly unsent: readonly string[];
  /** Files that stay although this checkout lacks them, apart from the spared ones. */
  readonly undeleted: readonly string[];
  readonly deleted: readonly string[];
}

export function computeFolderEdits(facts: FolderFacts): FolderEdits {
  const { here, previous, isFirstFill, forced, tracked, spared } = facts;
  const before = new Map(leavesOf(isFirstFill ? undefined : previous).map((one) => [one.path, one]));
  const wasTracked = trackedIn(previous);
  const maySend = (one: SentEntry): boolean =>
    isFirstFill ||
    one.kind === 'folder' ||
    (tracked?.has(one.path) ?? true) ||
    isWithinAny(forced, one.path) ||
    deepEqual(one, before.get(one.path));
  const leaves = leavesOf(here);
  const sent = new Map(leaves.filter(maySend).map((one) => [one.path, one]));
  const unsent = new Set(leaves.flatMap(({ path }) => (sent.has(path) ? [] : path)));
  const others = [...new Set([...before.keys(), ...(isFirstFill ? [] : (previous?.kept ?? [])), ...facts.given])]
    .filter((name) => !sent.has(name))
    .sort();
  const mayDelete = (name: string): boolean =>
    isWithinAny(forced, name) ||
    (tracked !== undefined && (tracked.has(name) || wasTracked.has(name)) && !unsent.has(name) && !spared.has(name));
  const staying = others.filter((name) => !mayDelete(name));
  const set = toSet(sent, staying, before);
  const isFile = (name: string): boolean => before.get(name)?.kind !== 'folder';
  const hasContent = set.entries.some(({ kind, path }) => kind !== 'folder' && !PLACEHOLDERS.includes(path));
  const isTracked = (name: string): boolean =>
    tracked && (sent.has(name) || unsent.has(name)) ? tracked.has(name) : wasTracked.has(name);
  const marked = withMarks(set, isTracked);
  // If Git has only begun to track a file, the previous set stays, because a new set ID would replace the tasks.
  const isSame =
    deepEqual([set.entries, set.kept], [previous?.entries, previous?.kept]) && [...wasTracked].every(isTracked);
  return {
    set: isSame || !hasContent ? (previous ?? toFileSet([])) : marked,
    unsent: [...unsent],
    undeleted: staying.filter((name) => isFile(name) && !unsent.has(name) && !spared.has(name)),
    deleted: hasContent ? others.filter((name) => isFile(name) && mayDelete(name)) : [],
  };
}

/** Records in the set which files Git does not track. A later checkout cannot tell that for a file that it lacks. */
export function withMarks(set: FileSet, isTracked: (name: string) => boolean): FileSet {
  const names = filePathsIn(set);
  return names.some(isTracked) ? { ...set, untracked: names.filter((name) => !isTracked(name)) } : set;
}

/**
 * A file that stays keeps its entry, so that the set is unchanged and a new volume gets the file too. If its entry is
 * unknown or has no room, the set only tells volumes to keep it.
 */
function toSet(
  sent: ReadonlyMap<string, SentEntry>,
  staying: readonly string[],
  before: ReadonlyMap<string, SentEntry>,
): FileSet {
  const folders = new Set([...sent.keys()].flatMap(ancestorsOf));
  const isFree = (name: string): boolean => (sent.get(name)?.kind ?? 'folder') === 'folder';
  const open = staying.filter((name) => !folders.has(name));
  const carried = open.flatMap((name) => (ancestorsOf(name).every(isFree) && before.get(name)) || []);
  const leaves = [...sent.values(), ...carried];
  const parents = leaves.flatMap(({ path }) => ancestorsOf(path)).map((path) => ({ path, kind: 'folder' }) as const);
  const entries = new Map([...parents, ...leaves].map((one) => [one.path, one]));
  const kept = open.filter((name) => !entries.has(name));
  const set = { ...toFileSet(entries.values()), ...(kept.length > 0 && { kept }) };
  return carried.length > 0 && findSetProblem(set) !== undefined ? toSet(sent, staying, new Map()) : set;
}

function trackedIn(set: FileSet | undefined): ReadonlySet<string> {
  const untracked = new Set(set?.untracked);
  return new Set(set?.untracked ? filePathsIn(set).filter((name) => !untracked.has(name)) : []);
}

/** Files, links and empty folders. */
function leavesOf(set: FileSet | undefined): readonly SentEntry[] {
  const parents = new Set(set?.entries.map(({ path }) => parentOf(path)));
  return set?.entries.filter(({ path }) => !parents.has(path)) ?? [];
}
