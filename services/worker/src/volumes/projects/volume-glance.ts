// What the worker sees of a volume without a helper. Containers can change it meanwhile, so this only ever reads.
import * as fs from 'node:fs/promises';
import { FILL_RECORD_NAME } from '@skep/objects';
import { type FillRecord, parseRecord, RECORD_BYTES_MAX } from './fill-record.ts';
import { STAGE } from './fill-scripts.ts';
import { type Comparison, type Fill, hasSet, ownerAfter } from './volume-fill.ts';
import { readSmall } from './written-files.ts';

/** Whether a comparison with the volume in this folder would find no edit. False if the folder cannot be read. */
export async function hasNoEdits(folder: string, comparison: Comparison): Promise<boolean> {
  return readRecord(folder, comparison.clusterId).then(
    (record) => record !== undefined && hasSet(record, comparison),
    () => false,
  );
}

/** Whether the fill would change nothing. False if the folder cannot be read. */
export async function isFilled(folder: string, fill: Omit<Fill, 'offer'>): Promise<boolean> {
  const { set, subpaths, root } = fill;
  try {
    const record = await readRecord(folder, fill.clusterId);
    const { uid, gid } = ownerAfter(record, fill);
    const parts = await Promise.all(subpaths.map(({ path }) => fs.lstat(`${folder}/${path}`)));
    if (parts.some((one) => one.isSymbolicLink()) || (await exists(`${folder}/${STAGE}`))) return false;
    if (record !== undefined) {
      return record.uid === uid && record.gid === gid && (set ? hasSet(record, { ...fill, set }) : !record.isNew);
    }
    const top = await fs.lstat(folder);
    const isOwned = uid === root.uid || [top, ...parts].every((one) => one.uid === uid);
    // The engine creates a volume with this mode.
    return set === undefined && (top.mode & 0o7777) !== 0o755 && isOwned;
  } catch {
    return false;
  }
}

/** Whether both paths name the same regular file. */
export async function isLinked(path: string, link: string): Promise<boolean> {
  const [one, other] = await Promise.all([path, link].map((name) => fs.lstat(name, { bigint: true }).catch(() => {})));
  return one?.isFile() === true && one.dev === other?.dev && one.ino === other.ino;
}

async function readRecord(folder: string, clusterId: string): Promise<FillRecord | undefined> {
  const path = `${folder}/${FILL_RECORD_NAME}`;
  if (!(await exists(path))) return undefined;
  return parseRecord((await readSmall(path, RECORD_BYTES_MAX)).toString(), clusterId);
}

function exists(path: string): Promise<boolean> {
  return fs.lstat(path).then(
    () => true,
    (error: NodeJS.ErrnoException) => (error.code === 'ENOENT' ? false : Promise.reject(error)),
  );
}
