import { join } from 'node:path';
import { LogStoreError } from '@skep/ports';
import type { HardState, LogIndex } from '@skep/raft';
import { FORMAT_FILE, parseFileName } from './file-names.ts';
import { type FileSystem, readWholeFile } from './file-system.ts';
import { checkFormat } from './format-file.ts';
import type { KeyRing } from './key-ring.ts';
import { LogReplay } from './log-replay.ts';
import { readSegment, type SegmentRecord } from './segment-reader.ts';
import { checkSnapshot, readSnapshotMeta, type SnapshotFile } from './snapshot-file.ts';

/** A segment as a reader found it. */
export interface SegmentFile {
  readonly sequence: number;
  readonly path: string;
  /** The highest entry ever written in it, overwritten ones included; 0 when it has none. */
  readonly highestIndex: LogIndex;
  /** Where its good records end. */
  readonly endOffset: number;
  /** Those good records; absent for a segment that this process has written itself. */
  readonly records?: readonly SegmentRecord[];
}

/** Everything a state directory says, and what a writer would have to repair before it goes on. */
export interface LogDirectory {
  /** False in a directory that was never used. */
  readonly formatted: boolean;
  readonly segments: readonly SegmentFile[];
  readonly replay: LogReplay;
  readonly hardState: HardState;
  /** The newest one, read through and checked. */
  readonly snapshot?: SnapshotFile;
  /** Older snapshots that are kept, newest first. */
  readonly olderSnapshots: readonly string[];
  /** Files that count for nothing: unfinished ones, and a snapshot whose installation did not get as far as the log. */
  readonly rubbish: readonly { readonly path: string; readonly why: string }[];
  /** Why the last segment has to be cut at its `endOffset`. */
  readonly tornTail?: string;
}

/** Told of what a reader cannot vouch for. It goes on with the rest when this returns. */
export type OnDamage = (damage: LogStoreError) => void;

/** For whoever is to go on with the log: all of it must be good. */
const refuse: OnDamage = (damage) => {
  throw damage;
};

/**
 * Reads a state directory without changing anything in it: for recovery, and for offline inspection of a copy or of a
 * stopped manager. Rejects with LogStoreError when it cannot vouch for what is there; with `onDamage` it resolves with
 * what can be read all the same: the log up to the damage, and the newest snapshot that is whole.
 */
export async function readLogDirectory(
  fileSystem: FileSystem,
  directory: string,
  keys: KeyRing,
  onDamage: OnDamage = refuse,
): Promise<LogDirectory> {
  const names = await fileSystem.list(directory);
  const files = names.map(parseFileName).filter((file) => file !== undefined);
  const formatted = names.includes(FORMAT_FILE);
  if (formatted) await checkFormat(fileSystem, directory);
  else if (files.some((file) => file.kind !== 'unfinished')) {
    throw new LogStoreError('unsupported-version', `${directory} contains a log but no ${FORMAT_FILE} file`);
  }
  const source = { fileSystem, directory, keys, onDamage };
  const segmentFiles = files.filter((file) => file.kind === 'segment').sort((a, b) => a.sequence - b.sequence);
  const { replay, segments, tornTail, isWhole } = await readSegments(source, segmentFiles);
  const snapshotNames = files.filter((file) => file.kind === 'snapshot').sort((a, b) => (a.name < b.name ? 1 : -1));
  const chosen = await chooseSnapshot(source, snapshotNames, isWhole ? replay : undefined);
  const snapshotIndex = chosen.snapshot?.meta.index ?? 0;
  if (replay.base.index > snapshotIndex) {
    const wanted = `the log in ${directory} starts after entry ${replay.base.index}`;
    onDamage(new LogStoreError('corrupt', `${wanted}, but its newest snapshot ends at ${snapshotIndex}`));
  }
  if (replay.hardState.commit > Math.max(replay.end.index, snapshotIndex)) {
    const wanted = `the log in ${directory} has committed up to ${replay.hardState.commit}`;
    onDamage(new LogStoreError('corrupt', `${wanted}, but it ends with entry ${replay.end.index}`));
  }
  const unfinished = files.filter((file) => file.kind === 'unfinished').map((file) => join(directory, file.name));
  return {
    formatted,
    segments,
    replay,
    // A snapshot holds only what was committed; the lazily written commit index may be behind it after a crash.
    hardState: { ...replay.hardState, commit: Math.max(replay.hardState.commit, snapshotIndex) },
    ...(chosen.snapshot && { snapshot: chosen.snapshot }),
    olderSnapshots: chosen.older,
    rubbish: [
      ...unfinished.map((path) => ({ path, why: `removed ${path}: it was never finished` })),
      ...chosen.orphans.map((path) => ({ path, why: `removed ${path}: its installation was never finished` })),
    ],
    ...(tornTail !== undefined && { tornTail }),
  };
}

interface Source {
  readonly fileSystem: FileSystem;
  readonly directory: string;
  readonly keys: KeyRing;
  readonly onDamage: OnDamage;
}

/** Gives what is wrong with a piece to whoever wants to know; undefined then. */
async function unlessDamaged<T>({ onDamage }: Source, read: () => Promise<T>): Promise<T | undefined> {
  try {
    return await read();
  } catch (error) {
    if (!(error instanceof LogStoreError)) throw error;
    onDamage(error);
    return undefined;
  }
}

interface ReadSegments {
  readonly replay: LogReplay;
  readonly segments: SegmentFile[];
  tornTail: string | undefined;
}

async function readSegments(
  source: Source,
  files: readonly { readonly name: string; readonly sequence: number }[],
): Promise<ReadSegments & { readonly isWhole: boolean }> {
  const read: ReadSegments = { replay: new LogReplay({ keepsEntries: true }), segments: [], tornTail: undefined };
  const isWhole = await unlessDamaged(source, async () => {
    for (const [position, file] of files.entries()) {
      const expected = (files[position - 1]?.sequence ?? file.sequence - 1) + 1;
      if (file.sequence !== expected) {
        const path = join(source.directory, file.name);
        throw new LogStoreError('corrupt', `${path} follows a gap: segment ${expected} is missing`);
      }
      await followSegment(source, file, position === files.length - 1, read);
    }
    return true;
  });
  return { ...read, isWhole: isWhole === true };
}

/** Adds what a segment holds, up to its damage, which it then throws. */
async function followSegment(
  { fileSystem, directory, keys }: Source,
  { name, sequence }: { readonly name: string; readonly sequence: number },
  isLast: boolean,
  read: ReadSegments,
): Promise<void> {
  const path = join(directory, name);
  const { buffer, byteOffset, length } = await readWholeFile(fileSystem, path);
  const bytes = Buffer.from(buffer, byteOffset, length);
  const { items, endOffset, records, tornTail, damage } = readSegment({ path, bytes, sequence, isLast, keys });
  let highestIndex = 0;
  for (const item of items) {
    const objection = read.replay.apply(item);
    if (objection !== undefined) throw new LogStoreError('corrupt', `${path} does not fit the log: ${objection}`);
    if (item.kind === 'entry') highestIndex = Math.max(highestIndex, item.entry.index);
  }
  read.segments.push({ sequence, path, highestIndex, endOffset, records });
  read.tornTail = tornTail;
  if (damage !== undefined) throw damage;
}

/** The newest snapshot that the log knows, read through; without a whole log, the newest that is good by itself. */
async function chooseSnapshot(
  source: Source,
  newestFirst: readonly { readonly name: string }[],
  replay: LogReplay | undefined,
): Promise<{ snapshot?: SnapshotFile; orphans: string[]; older: string[] }> {
  const { fileSystem, directory, keys } = source;
  const orphans: string[] = [];
  for (const [position, { name }] of newestFirst.entries()) {
    const path = join(directory, name);
    const snapshot = await unlessDamaged(source, async () => {
      const { meta, source: origin } = await readSnapshotMeta(fileSystem, path, keys);
      if (replay === undefined || replay.termAt(meta.index) === meta.term) {
        return await checkSnapshot(fileSystem, path, keys);
      }
      if (origin !== 'saved') {
        orphans.push(path);
        return undefined;
      }
      const said = `entry ${meta.index} of term ${meta.term}`;
      throw new LogStoreError('corrupt', `${path} is a snapshot of ${said}, which the log does not contain`);
    });
    if (snapshot === undefined) continue;
    const older = newestFirst.slice(position + 1).map((file) => join(directory, file.name));
    return { snapshot, orphans, older };
  }
  return { orphans, older: [] };
}
