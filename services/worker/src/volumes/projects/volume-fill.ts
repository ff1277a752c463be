// Brings a volume in line with a project's files, without touching what containers wrote.
import { Interruption } from '@skep/helper-containers';
import {
  ancestorsOf,
  computeMerge,
  type Content,
  deepEqual,
  editsOf,
  type FileSet,
  type MergeInput,
  type Unapplied,
  type VolumeFiles,
} from '@skep/objects';
import type { FileOwner } from '@skep/ports';
import { type FillRecord, formatRecord, parseRecord } from './fill-record.ts';
import * as scripts from './fill-scripts.ts';

const SAMPLE_SIZE = 2_000;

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
  /** Where the shell finds the set's files. */
  readonly tree: string;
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
  const { record, use } = await survey(shell, clusterId);
  const input = inputOf({ record, use }, set, forced);
  const { conflicts, held, databases } = computeMerge(input, await lookAt(shell, input));
  return { conflicts, held, databases };
}

export async function listVolume(shell: Shell, clusterId: string): Promise<VolumeFiles> {
  const entries = (await survey(shell, clusterId)).record?.entries ?? [];
  return { given: entries.map(({ path }) => path), written: await listOthers(shell, '', entries) };
}

/** Merges the project's files into the volume. After an interruption at any point, it can safely be run again. */
export async function fillVolume(shell: Shell, fill: Fill): Promise<void> {
  const { set, root, subpaths } = fill;
  const found = await survey(shell, fill.clusterId);
  const { record, use } = found;
  const keepsOwner = fill.owner.uid === root.uid || (fill.isShared && record?.uid !== root.uid);
  const { uid, gid } = record && keepsOwner ? record : fill.owner;
  const owner = { uid, gid };
  if (set !== undefined) await applyEdits(shell, { ...fill, set, owner }, found);
  else if (use === 'new') {
    // Clear `isNew`, which an interrupted first fill leaves. The next fill would take new data for its own leftovers.
    if (record) await shell(scripts.recordScript(formatRecord({ entries: [], adopted: [], ...owner }, fill.clusterId)));
    await shell(scripts.openScript(owner));
  }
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
}

async function applyEdits(shell: Shell, fill: Fill & Comparison, { record, use }: Survey): Promise<void> {
  const { set, forced, owner, clusterId } = fill;
  const save = (next: FillRecord): Promise<string> => shell(scripts.recordScript(formatRecord(next, clusterId)));
  if (use === 'new') {
    await save({ entries: [], adopted: [], ...owner, isNew: true });
    await shell(scripts.openScript(owner));
  }
  const input = inputOf({ record, use }, set, forced);
  const found = await lookAt(shell, input);
  const { applied, base, adopted } = computeMerge(input, found);
  if (applied.length > 0) {
    await shell(scripts.stageScript(applied, fill.tree, owner));
    if (!deepEqual(computeMerge(input, await lookAt(shell, input)).applied, applied)) {
      await shell(scripts.UNSTAGE_SCRIPT);
      throw new Interruption('a container has changed the files meanwhile');
    }
    const inPlace = applied
      .filter(({ path, after }) => after?.kind === 'file' && found.get(path)?.startsWith('file'))
      .flatMap(({ path }) => (fill.subpaths.some((one) => one.path === path) ? path : []));
    await shell(scripts.commitScript(applied, inPlace, owner));
  }
  const next = base && { entries: base, adopted, ...owner };
  if (next && !deepEqual(record, next)) await save(next);
}

function inputOf({ record, use }: Survey, set: FileSet, forced: readonly string[]): MergeInput {
  const kept = new Set(set.kept);
  const wanted = [...(record?.entries.filter(({ path }) => kept.has(path)) ?? []), ...set.entries];
  return { base: record?.entries, adopted: record?.adopted ?? [], wanted, use, forced };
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

/** Reads what the volume has at each edited path. Databases get no digest: they may be large, and are never merged. */
async function lookAt(shell: Shell, input: MergeInput): Promise<ReadonlyMap<string, Content>> {
  const edits = editsOf(input);
  const paths = [...new Set(edits.flatMap(({ path }) => [...ancestorsOf(path), path]))];
  const kinds = (await shell(scripts.kindsScript(paths))).split('\0');
  const found = new Map(paths.map((path, at) => [path, (kinds[at] === 'file' ? 'file unread' : kinds[at]) as Content]));
  const files = edits.flatMap(({ path, isData }) => (!isData && found.get(path) === 'file unread' ? path : []));
  const lines = (await shell(scripts.digestsScript(files))).split('\n');
  files.forEach((path, at) => found.set(path, `file ${/[0-9a-f]{64}/.exec(lines[at] ?? '')?.[0]}`));
  for (const { path, before, after } of edits) {
    if (before?.kind !== 'folder' || !after || after.kind === 'folder' || found.get(path) !== 'folder') continue;
    const own = edits.filter((one) => one.before && !one.isData && !input.adopted.includes(one.path));
    if ((await listOthers(shell, path, own)).length === 0) found.set(path, 'sent-folder');
  }
  return found;
}

/** A sample of the files in a folder that are not among `own`. */
async function listOthers(shell: Shell, folder: string, own: readonly { readonly path: string }[]): Promise<string[]> {
  const known = new Set(own.map(({ path }) => path));
  const listed = (await shell(scripts.listScript(folder, known.size + SAMPLE_SIZE))).split('\0').slice(0, -1);
  return listed
    .map((path) => path.slice('./'.length))
    .filter((path) => !known.has(path))
    .slice(0, SAMPLE_SIZE);
}
