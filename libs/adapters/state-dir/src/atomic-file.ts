import { randomBytes } from 'node:crypto';
import { open, readFile, rename, rm } from 'node:fs/promises';
import path from 'node:path';

/** Damage in the state directory, or one that can't be used. `code` is for programs, the message for the operator. */
export class StateError extends Error {
  override readonly name = 'StateError';
  /**
   * corrupt: a file does not hold what it should. unusable: the directory can't be made or is not what it must be.
   * locked: the unlock key is needed. wrong-key: the given one does not fit.
   */
  readonly code: 'corrupt' | 'unusable' | 'locked' | 'wrong-key';

  constructor(code: StateError['code'], message: string, options?: ErrorOptions) {
    super(message, options);
    this.code = code;
  }
}

export function isLockedError(error: unknown): error is StateError {
  return error instanceof StateError && error.code === 'locked';
}

/**
 * Writes a file so that after a crash it is there as it was or as it will be, never in between: beside it, synced,
 * renamed into place, and the directory synced so that the rename lasts. It has its `mode` from the first byte on.
 * `mayReplace` is asked just before the rename.
 */
export async function writeFileAtomic(
  file: string,
  data: string | Uint8Array,
  mode: number,
  mayReplace?: () => Promise<boolean>,
): Promise<void> {
  // A name of its own for each write: two processes share the directory.
  const temporary = path.join(path.dirname(file), `.${path.basename(file)}.${randomBytes(4).toString('hex')}`);
  try {
    await writeFileSynced(temporary, data, mode);
    await ((await mayReplace?.()) === false ? rm(temporary, { force: true }) : rename(temporary, file));
  } catch (error) {
    await rm(temporary, { force: true });
    throw error;
  }
  await syncDirectory(path.dirname(file));
}

/** Writes and syncs a new file; fails when it exists. */
export async function writeFileSynced(file: string, data: string | Uint8Array, mode: number): Promise<void> {
  const handle = await open(file, 'wx', mode);
  try {
    // The mode given to open is narrowed by the umask; this one is not.
    await handle.chmod(mode);
    await handle.writeFile(data);
    await handle.sync();
  } finally {
    await handle.close();
  }
}

/** Makes what was created, renamed or removed in a directory last. */
export async function syncDirectory(directory: string): Promise<void> {
  const handle = await open(directory, 'r');
  try {
    await handle.sync();
  } finally {
    await handle.close();
  }
}

/** The text of a file; undefined when there is none. */
export async function readIfPresent(file: string): Promise<string | undefined> {
  try {
    return await readFile(file, 'utf8');
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code === 'ENOENT') return undefined;
    throw error;
  }
}

/**
 * The value a JSON file holds; undefined when there is no file. `isValid` says whether it has the shape it must have.
 * Rejects with StateError `corrupt` rather than go on with something else.
 */
export async function readJson<T>(file: string, isValid: (value: unknown) => value is T): Promise<T | undefined> {
  const text = await readIfPresent(file);
  if (text === undefined) return undefined;
  let value: unknown;
  try {
    value = JSON.parse(text);
  } catch (error) {
    throw new StateError('corrupt', `${file} is not valid JSON. Restore it from a backup, or remove it.`, {
      cause: error,
    });
  }
  if (isValid(value)) return value;
  throw new StateError('corrupt', `${file} lacks required fields. Restore it from a backup, or remove it.`);
}

/** Writes a value as JSON, as writeFileAtomic does. */
export async function writeJson(file: string, value: unknown, mode: number): Promise<void> {
  await writeFileAtomic(file, `${JSON.stringify(value, null, 2)}\n`, mode);
}
