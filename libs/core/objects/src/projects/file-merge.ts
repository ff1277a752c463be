// Which of a project's edits may be applied to a volume that containers write to.
import { compareText } from '@skep/base';
import { deepEqual } from '../specs/spec-equality.ts';
import { parentOf, type SentEntry } from './file-sets.ts';
import { pathWithin } from './project-mounts.ts';

/**
 * What is at a path. `sent-folder` is known to have only the project's files, `file unread` is a database, and `other`
 * is a socket or the like.
 */
export type Content = 'none' | 'folder' | 'sent-folder' | 'other' | `file ${string}` | `link ${string}`;

export interface MergeInput {
  /** What the volume was last given. Undefined if it never was given anything. */
  readonly base: readonly SentEntry[] | undefined;
  /** The paths of `base` whose content a container wrote before the project had it. They stay the container's. */
  readonly adopted: readonly string[];
  readonly wanted: readonly SentEntry[];
  /** `new`: no container has had the volume. `empty`: it has no file with content. */
  readonly use: 'new' | 'empty' | 'written';
  /** The paths of --overwrite. A folder stands for the edits below it, apart from databases. */
  readonly forced: readonly string[];
}

export interface FileEdit {
  readonly path: string;
  readonly before: SentEntry | undefined;
  readonly after: SentEntry | undefined;
  readonly isData: boolean;
}

/** An edit that a fill has begun. The volume has either its result, what was there before, or nothing. */
export type PendingEdit = Pick<FileEdit, 'path' | 'after'>;

export interface Unapplied {
  /** Both the project and a container have changed these. */
  readonly conflicts: readonly string[];
  readonly databases: readonly string[];
}

export const NOTHING_UNAPPLIED: Unapplied = { conflicts: [], databases: [] };

export interface Merge extends Unapplied {
  readonly applied: readonly FileEdit[];
  readonly adopted: readonly string[];
  /** The next base. Undefined if the volume still has none. */
  readonly base: readonly SentEntry[] | undefined;
}

function contentOf(entry: SentEntry | undefined): Content {
  if (entry === undefined) return 'none';
  if (entry.kind === 'folder') return 'folder';
  return entry.kind === 'file' ? `file ${entry.digest}` : `link ${entry.target}`;
}

/** Outermost first. */
export function ancestorsOf(path: string): readonly string[] {
  const parent = parentOf(path);
  return parent === '' ? [] : [...ancestorsOf(parent), parent];
}

export function editsOf({ base = [], wanted, forced }: MergeInput): readonly FileEdit[] {
  const [former, next] = [byPath(base), byPath(wanted)];
  return [...new Set([...former.keys(), ...next.keys()])].sort(compareText).flatMap((path) => {
    const [before, after] = [former.get(path), next.get(path)];
    const isData = [before, after].some((one) => one?.kind === 'file' && one.isData === true);
    return deepEqual(before, after) && !forced.includes(path) ? [] : [{ path, before, after, isData }];
  });
}

/** What the volume was given, counting as much of an interrupted fill as `found` shows. */
export function computeSettledBase(
  base: readonly SentEntry[],
  pending: readonly PendingEdit[],
  found: ReadonlyMap<string, Content>,
): readonly SentEntry[] {
  const settled = byPath(base);
  for (const { path, after } of pending) {
    const present = found.get(path);
    if (present === 'none') settled.delete(path);
    else if (after && (present === contentOf(after) || present === 'file unread')) settled.set(path, after);
  }
  return [...settled.values()];
}

/**
 * Applies every edit that replaces nothing of a container's. `found` has the volume's content at the path of each
 * edit, and at its ancestors.
 */
export function computeMerge(input: MergeInput, found: ReadonlyMap<string, Content>): Merge {
  const edits = editsOf(input);
  const verdicts = new Map<string, Verdict>();
  for (const edit of edits) verdicts.set(edit.path, judge(input, edit, found, verdicts));
  const having = (...wanted: readonly (Verdict | undefined)[]): readonly FileEdit[] =>
    edits.filter(({ path }) => wanted.includes(verdicts.get(path)));
  const pathsOf = (some: readonly FileEdit[]): readonly string[] => some.map(({ path }) => path);
  // A file cannot take the place of a folder in which a container's version stays.
  for (const folder of pathsOf(having('conflict')).flatMap(ancestorsOf))
    if (found.get(folder) === 'sent-folder' && verdicts.get(folder) === 'safe') verdicts.set(folder, 'conflict');
  const unapplied = { conflicts: pathsOf(having('conflict')), databases: pathsOf(having('database')) };
  // A volume that has never had the project's files gets all of them, or none.
  if (input.base === undefined && unapplied.conflicts.length > 0)
    return { ...unapplied, applied: [], adopted: [], base: undefined };
  const applied = having('forced', 'safe');
  const next = byPath(input.base ?? []);
  for (const { path, after } of [...applied, ...having('done', 'database')]) {
    if (after === undefined) next.delete(path);
    else next.set(path, after);
  }
  // Without a base, as after a restore in another cluster, a file that equals the project's most likely came from it.
  const adopted = new Set([...input.adopted, ...(input.base && input.use !== 'new' ? pathsOf(having('done')) : [])]);
  for (const edit of edits) if (isForced(input, edit)) adopted.delete(edit.path);
  return {
    ...unapplied,
    applied,
    adopted: [...adopted].filter((path) => (next.get(path)?.kind ?? 'folder') !== 'folder'),
    base: [...next.values()],
  };
}

function isForced({ forced }: MergeInput, { path, isData }: FileEdit): boolean {
  return isData ? forced.includes(path) : isWithinAny(forced, path);
}

/** Whether the path is one of these, or lies below one. An empty one is the root. */
export function isWithinAny(paths: readonly string[], path: string): boolean {
  return paths.some((one) => pathWithin(`/${one}`, `/${path}`) !== undefined);
}

type Verdict = 'done' | 'safe' | 'forced' | 'conflict' | 'database';

function judge(
  input: MergeInput,
  edit: FileEdit,
  found: ReadonlyMap<string, Content>,
  earlier: ReadonlyMap<string, Verdict>,
): Verdict {
  const { base, adopted, use } = input;
  const { path, before, after, isData } = edit;
  if (isData && !isForced(input, edit) && use !== 'new') return after === undefined ? 'done' : 'database';
  const obstacle = ancestorsOf(path).find((one) => !['folder', 'sent-folder', 'none'].includes(found.get(one) ?? ''));
  const present = obstacle === undefined ? found.get(path) : 'none';
  if (after === undefined && (present === 'none' || before?.kind === 'folder')) {
    // A folder is removed only if it is empty.
    return present === 'folder' ? 'safe' : 'done';
  }
  if (obstacle !== undefined) return earlier.get(obstacle) ?? 'conflict';
  if (present === contentOf(after)) return after?.kind === 'file' && contentOf(before) === present ? 'safe' : 'done';
  if (present === 'folder' && after === undefined) return 'done';
  if (isForced(input, edit)) return 'forced';
  if (use === 'new' || present === 'sent-folder') return 'safe';
  // An empty file in the project, such as acme.json, is only a placeholder for the one that a container has filled.
  if (before === undefined && after?.kind === 'file' && after.size === 0 && present?.startsWith('file')) return 'done';
  if (adopted.includes(path)) return after === undefined ? 'done' : 'conflict';
  const wouldMix = base === undefined && use === 'written' && after?.kind !== 'folder';
  return present === contentOf(before) && present !== 'folder' && !wouldMix ? 'safe' : 'conflict';
}

function byPath(entries: readonly SentEntry[]): Map<string, SentEntry> {
  return new Map(entries.map((entry) => [entry.path, entry]));
}
