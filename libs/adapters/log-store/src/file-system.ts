import { dirname } from 'node:path';
import { UNFINISHED_ENDING } from './file-names.ts';

/** An open file. Positions and sizes are bytes. Nothing written is durable before `syncData` resolves. */
export interface OpenFile {
  sizeBytes(): Promise<number>;
  /** Up to `length` bytes from `position`; fewer only at the end of the file. */
  read(position: number, length: number): Promise<Uint8Array>;
  /** Writes all of `data` or rejects; after a rejection any part of it may be there. */
  write(position: number, data: Uint8Array): Promise<void>;
  truncate(sizeBytes: number): Promise<void>;
  /** fdatasync. After a rejection the unsynced data is lost to trust: the kernel may have dropped it. */
  syncData(): Promise<void>;
  close(): Promise<void>;
}

/** Releases a directory lock. */
export type Unlock = () => Promise<void>;

/**
 * The few file operations the log store needs, so that tests can put a disk beneath it that tears writes, runs full,
 * fails a sync or loses everything that was not synced. Paths are absolute.
 */
export interface FileSystem {
  /** With its parents; nothing when it is there. Durable when it resolves. */
  makeDirectory(path: string): Promise<void>;
  /** File names, in no order; empty when the directory is. */
  list(directory: string): Promise<readonly string[]>;
  /** A new, empty file; rejects when it exists. */
  create(path: string): Promise<OpenFile>;
  openForRead(path: string): Promise<OpenFile>;
  openForWrite(path: string): Promise<OpenFile>;
  rename(from: string, to: string): Promise<void>;
  remove(path: string): Promise<void>;
  /** Makes creations, renames and removals in the directory durable. */
  syncDirectory(directory: string): Promise<void>;
  /** Takes the lock file exclusively for this process; undefined when another holds it. Falls with the process. */
  lock(path: string): Promise<Unlock | undefined>;
}

/** For files that are known to be of bounded size. */
export async function readWholeFile(fileSystem: FileSystem, path: string): Promise<Uint8Array> {
  const file = await fileSystem.openForRead(path);
  try {
    return await file.read(0, await file.sizeBytes());
  } finally {
    await file.close();
  }
}

/** What `read` gives; undefined when the file or directory that it is about is not there. */
export async function unlessMissing<T>(read: () => Promise<T>): Promise<T | undefined> {
  try {
    return await read();
  } catch (error) {
    if (error instanceof Error && 'code' in error && error.code === 'ENOENT') return undefined;
    throw error;
  }
}

/** Puts a file of this text in the place of whatever has its name; durable when it resolves. */
export async function replaceFile(fileSystem: FileSystem, path: string, text: string | Uint8Array): Promise<void> {
  const unfinished = `${path}${UNFINISHED_ENDING}`;
  // An earlier try may have been cut short.
  await fileSystem.remove(unfinished);
  const file = await fileSystem.create(unfinished);
  try {
    await file.write(0, Buffer.from(text));
    await file.syncData();
  } finally {
    await file.close();
  }
  await fileSystem.rename(unfinished, path);
  await fileSystem.syncDirectory(dirname(path));
}
