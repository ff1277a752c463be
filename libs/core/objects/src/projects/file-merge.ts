// Which of a project's edits may be applied to a volume that containers write to.
import { compareText, nameSome, shellQuote } from '@skep/base';
import { deepEqual } from '../specs/spec-equality.ts';
import { parentOf, type SentEntry } from './file-sets.ts';
import { pathWithin } from './project-mounts.ts';

const NAMED_MAX = 5;

/** What is at a path. `sent-folder` is known to have only the project's files, and `other` is a socket or the like. */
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

export interface Unapplied {
  /** Both the project and a container have changed these. */
  readonly conflicts: readonly string[];
  /** These wait for the conflicts, because they may belong together. */
  readonly held: readonly string[];
  readonly databases: readonly string[];
}

export interface VolumeFiles {
  /** The paths that the project has put there. */
  readonly given: readonly string[];
  /** A sample of the other files. */
  readonly written: readonly string[];
}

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

/** `found` has the volume's content at the path of each edit, and at its ancestors. */
export function computeMerge(input: MergeInput, found: ReadonlyMap<string, Content>): Merge {
  const edits = editsOf(input);
  const verdicts = new Map<string, Verdict>();
  for (const edit of edits) verdicts.set(edit.path, judge(input, edit, found, verdicts));
  const having = (...wanted: readonly (Verdict | undefined)[]): readonly FileEdit[] =>
    edits.filter(({ path }) => wanted.includes(verdicts.get(path)));
  const isBlocked = having('conflict').some(({ after }) => after !== undefined);
  // A file that may not be removed holds back only what removes files, so that a rollback still restores the others.
  const keepsFiles = having('conflict').length > 0;
  const waits = ({ path, after }: FileEdit): boolean =>
    verdicts.get(path) === 'safe' &&
    (isBlocked || (keepsFiles && (after === undefined || found.get(path) === 'sent-folder')));
  const applied = having('forced', 'safe').filter((edit) => !waits(edit));
  const adopted = new Set([...input.adopted, ...(input.use === 'new' ? [] : having('done').map(({ path }) => path))]);
  for (const { path } of having('forced')) adopted.delete(path);
  const next = byPath(input.base ?? []);
  for (const { path, after } of [...applied, ...having('done', 'database')]) {
    if (after === undefined) next.delete(path);
    else next.set(path, after);
  }
  const held = edits.filter(waits).filter(({ before, after }) => (after ?? before)?.kind !== 'folder');
  const pathsOf = (some: readonly FileEdit[]): readonly string[] => some.map(({ path }) => path);
  return {
    applied,
    adopted: [...adopted].filter((path) => (next.get(path)?.kind ?? 'folder') !== 'folder'),
    base: isBlocked && input.base === undefined ? undefined : [...next.values()],
    conflicts: pathsOf(having('conflict')),
    held: pathsOf(held),
    databases: pathsOf(having('database')),
  };
}

type Verdict = 'done' | 'safe' | 'forced' | 'conflict' | 'database';

function judge(
  { base, adopted, use, forced }: MergeInput,
  { path, before, after, isData }: FileEdit,
  found: ReadonlyMap<string, Content>,
  earlier: ReadonlyMap<string, Verdict>,
): Verdict {
  const isForced = forced.some((one) => one === path || (!isData && pathWithin(`/${one}`, `/${path}`) !== undefined));
  if (isData && !isForced && use !== 'new') return after === undefined ? 'done' : 'database';
  const obstacle = ancestorsOf(path).find((one) => !['folder', 'sent-folder', 'none'].includes(found.get(one) ?? ''));
  const present = obstacle === undefined ? found.get(path) : 'none';
  if (after === undefined && (present === 'none' || before?.kind === 'folder')) {
    // A folder is removed only if it is empty.
    return present === 'folder' ? 'safe' : 'done';
  }
  if (obstacle !== undefined) return earlier.get(obstacle) ?? 'conflict';
  if (present === contentOf(after)) return after?.kind === 'file' && contentOf(before) === present ? 'safe' : 'done';
  if (present === 'folder' && after === undefined) return 'done';
  if (isForced) return 'forced';
  if (use === 'new' || present === 'sent-folder') return 'safe';
  if (adopted.includes(path)) return after === undefined ? 'done' : 'conflict';
  const wouldMix = base === undefined && use === 'written' && after?.kind !== 'folder';
  return present === contentOf(before) && present !== 'folder' && !wouldMix ? 'safe' : 'conflict';
}

function byPath(entries: readonly SentEntry[]): Map<string, SentEntry> {
  return new Map(entries.map((entry) => [entry.path, entry]));
}

/** A warning for each kind. `folder` is the volume's root as the Compose file would write it. */
export function describeUnapplied({ conflicts, held, databases }: Unapplied, folder: string): readonly string[] {
  const written = (paths: readonly string[]): readonly string[] => paths.map((path) => `${folder}/${path}`);
  const named = (paths: readonly string[]): string => nameSome(written(paths), NAMED_MAX);
  const quoted = (path: string): string => (/^[\w./-]+$/.test(path) ? path : shellQuote(path));
  const command = (paths: readonly string[]): string =>
    `"swarmctl stack deploy ${paths.map((path) => `--overwrite ${quoted(path)}`).join(' ')}"`;
  const waiting = held.length === 0 ? '' : ` Neither are those to ${named(held)}, which may belong with them.`;
  return [
    conflicts.length > 0 &&
      `The changes to ${named(conflicts)} are not applied, because a container has written there.${waiting} ` +
        'To replace that with your files, run ' +
        `${command(conflicts.length > NAMED_MAX ? [folder] : written(conflicts))}.`,
    databases.length > 0 &&
      `The database ${named(databases)} is not applied, because its volume is in use. ` +
        `To replace the cluster's data with it, run ${command(written(databases.slice(0, NAMED_MAX)))}.`,
  ].filter((text) => text !== false);
}
