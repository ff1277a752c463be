// Brings a volume in line with a project's files, without touching what containers wrote.
import { Interruption } from '@skep/helper-containers';
import {
  ancestorsOf,
  computeMerge,
  computeSettledBase,
  type Content,
  deepEqual,
  editsOf,
  type FileEdit,
  filePathsIn,
  type FileSet,
  type MergeInput,
  NOTHING_UNAPPLIED,
  type SentEntry,
  toFileSet,
  type Unapplied,
} from '@skep/objects';
import type { FileOwner } from '@skep/ports';
import { type FillRecord, formatRecord, parseRecord } from './fill-record.ts';
import * as scripts from './fill-scripts.ts';

/** Runs a script in the volume, and resolves with its output. */
export type Shell = (script: string) => Promise<string>;

export interface Comparison {
  readonly set: FileSet;
  readonly forced: readonly string[];
  readonly clusterId: string;
}

export interface Fill extends Omit<Comparison, 'set'> {
  /** Undefined for a volume that only holds data. */
  readonly set: FileSet | undefined;
  /** Puts these entries of the set where the shell finds them, and resolves with that folder. Modes do not matter. */
  readonly offer: (entries: readonly SentEntry[]) => Promise<string>;
  /** The container's user if it writes to the volume, and otherwise `root`. Both are IDs on the host. */
  readonly owner: FileOwner;
  readonly root: FileOwner;
  /** Another service writes to the volume, and keeps the files that it owns. */
  readonly isShared: boolean;
  /** The paths in the volume that containers mount on their own. */
  readonly subpaths: readonly { readonly path: string; readonly isFile: boolean }[];
}

interface Survey {
  readonly record: FillRecord | undefined;
  readonly use: MergeInput['use'];
}

/** What a fill would leave out. Changes nothing. */
export async function compareVolume(shell: Shell, { set, forced, clusterId }: Comparison): Promise<Unapplied> {
  const input = await inputOf(shell, await survey(shell, clusterId), set, forced);
  const { conflicts, databases } = computeMerge(input, await lookAt(shell, input));
  return { conflicts, databases };
}

/** The files and links that the project has put there. */
export async function listVolume(shell: Shell, clusterId: string): Promise<readonly string[]> {
  return filePathsIn((await survey(shell, clusterId)).record);
}

/**
 * Merges the project's files into the volume, and resolves with what it has left out. After an interruption at any
 * point, it can be run again, also with another set.
 */
export async function fillVolume(shell: Shell, fill: Fill): Promise<Unapplied> {
  const { root, subpaths } = fill;
  const found = await survey(shell, fill.clusterId);
  const { record, use } = found;
  const owner = ownerAfter(record, fill);
  const { uid } = owner;
  // A task without files must not start on those of an interrupted first fill.
  const set = fill.set ?? (record?.isNew ? toFileSet([]) : undefined);
  const unapplied = set ? await applyEdits(shell, { ...fill, set, owner }, found) : NOTHING_UNAPPLIED;
  if (set === undefined && use === 'new') await shell(scripts.openScript(owner));
  if (uid !== root.uid && (record === undefined ? use === 'empty' : record.uid !== uid)) {
    await shell(
      scripts.handOverScript(
        ['', ...[...(record?.entries ?? []), ...subpaths].map(({ path }) => path)],
        record ?? root,
        owner,
      ),
    );
  }
  for (const { path, isFile } of subpaths) await shell(scripts.subpathScript(path, isFile, owner));
  return unapplied;
}

/** The owner that the fill gives to new files. */
export function ownerAfter(record: FillRecord | undefined, { owner, root, isShared }: Omit<Fill, 'offer'>): FileOwner {
  const keepsOwner = owner.uid === root.uid || (isShared && record?.uid !== root.uid);
  const { uid, gid } = record && keepsOwner ? record : owner;
  return { uid, gid };
}

/** Whether a finished fill has given the volume this set. */
export function hasSet({ entries: base, adopted, pending, isNew }: FillRecord, { set, forced }: Comparison): boolean {
  return (
    !pending && !isNew && editsOf({ base, adopted, wanted: wantedOf(base, set), use: 'written', forced }).length === 0
  );
}

function wantedOf(base: readonly SentEntry[] | undefined, set: FileSet): readonly SentEntry[] {
  const kept = new Set(set.kept);
  return [...(base?.filter(({ path }) => kept.has(path)) ?? []), ...set.entries];
}

async function applyEdits(shell: Shell, fill: Fill & Comparison, { record, use }: Survey): Promise<Unapplied> {
  const { set, forced, owner, clusterId } = fill;
  const save = (next: FillRecord): Promise<string> => shell(scripts.recordScript(formatRecord(next, clusterId)));
  const input = await inputOf(shell, { record, use }, set, forced);
  const before: FillRecord = {
    entries: input.base ?? [],
    adopted: input.adopted,
    ...owner,
    ...(use === 'new' && { isNew: true }),
  };
  if (use === 'new') {
    await save(before);
    await shell(scripts.openScript(owner));
  }
  const found = await lookAt(shell, input);
  const { applied, base, adopted, ...unapplied } = computeMerge(input, found);
  if (applied.length > 0) {
    const tree = await fill.offer(applied.flatMap(({ after }) => after ?? []));
    await shell(scripts.stageScript(applied, tree, owner));
    if (!deepEqual(computeMerge(input, await lookAt(shell, input)).applied, applied)) {
      await shell(scripts.UNSTAGE_SCRIPT);
      throw new Interruption('a container has changed the files meanwhile');
    }
    const inPlace = applied
      .filter(({ path, after }) => after?.kind === 'file' && found.get(path)?.startsWith('file'))
      .flatMap(({ path }) => (fill.subpaths.some((one) => one.path === path) ? path : []));
    await save({ ...before, pending: applied.map(({ path, after }) => ({ path, after })) });
    await shell(scripts.commitScript(applied, inPlace, owner));
  } else await shell(scripts.UNSTAGE_SCRIPT);
  const next = base && { entries: base, adopted, ...owner };
  if (next && (applied.length > 0 || !deepEqual(record, next))) await save(next);
  return unapplied;
}

async function inputOf(
  shell: Shell,
  { record, use }: Survey,
  set: FileSet,
  forced: readonly string[],
): Promise<MergeInput> {
  const { pending = [], adopted = [] } = record ?? {};
  const begun = pending.map(({ path, after }) => ({ path, isData: after?.kind === 'file' && after.isData === true }));
  const base = record && computeSettledBase(record.entries, pending, await readContents(shell, begun));
  return { base, adopted, wanted: wantedOf(base, set), use, forced };
}

async function survey(shell: Shell, clusterId: string): Promise<Survey> {
  const text = await shell(scripts.SURVEY_SCRIPT);
  const end = text.indexOf('\n');
  const [mode, holds] = text.slice(0, end).split(' ');
  const record = parseRecord(text.slice(end + 1), clusterId);
  // The engine creates a volume with this mode, and the first fill changes it.
  const isNew = record?.isNew ?? (mode === '755' && holds === 'nothing');
  return { record, use: isNew ? 'new' : holds === 'written' ? 'written' : 'empty' };
}

/** Reads what the volume has at each edited path, and whether a folder that is to be replaced has only our files. */
async function lookAt(shell: Shell, input: MergeInput): Promise<ReadonlyMap<string, Content>> {
  const edits = editsOf(input);
  const found = await readContents(shell, edits);
  for (const { path, before, after } of edits) {
    if (before?.kind !== 'folder' || !after || after.kind === 'folder' || found.get(path) !== 'folder') continue;
    const own = new Set(
      edits.flatMap((one) => (one.before && !one.isData && !input.adopted.includes(one.path) ? `./${one.path}` : [])),
    );
    const listed = (await shell(scripts.listScript(path, own.size + 1))).split('\0').slice(0, -1);
    if (listed.every((one) => own.has(one))) found.set(path, 'sent-folder');
  }
  return found;
}

/** What is at each edit's path and its ancestors. Databases get no digest: they may be large, and are never merged. */
async function readContents(
  shell: Shell,
  edits: readonly Pick<FileEdit, 'path' | 'isData'>[],
): Promise<Map<string, Content>> {
  if (edits.length === 0) return new Map();
  const paths = [...new Set(edits.flatMap(({ path }) => [...ancestorsOf(path), path]))];
  const kinds = (await shell(scripts.kindsScript(paths))).split('\0');
  const found = new Map(paths.map((path, at) => [path, (kinds[at] === 'file' ? 'file unread' : kinds[at]) as Content]));
  const files = edits.flatMap(({ path, isData }) => (!isData && found.get(path) === 'file unread' ? path : []));
  const lines = (await shell(scripts.digestsScript(files))).split('\n');
  files.forEach((path, at) => found.set(path, `file ${/[0-9a-f]{64}/.exec(lines[at] ?? '')?.[0]}`));
  return found;
}
