import { randomUUID } from 'node:crypto';
import { type FileHandle, mkdir, open, rm, statfs } from 'node:fs/promises';
import { join } from 'node:path';
import { formatBytes } from '@skep/objects';
import { TransferError } from './transfer-error.ts';

/** On a manager, the Raft log is on the same disk. */
const RESERVE_BYTES = 512 * 1024 * 1024;
/** The reserve of a small disk. */
const RESERVE_RATIO = 0.1;
const CHECK_AFTER_BYTES = 16 * 1024 * 1024;

/** Throws TransferError unless the directory's file system takes so much more and keeps its reserve. */
export async function requireRoom(directory: string, sizeBytes: number, what = "the image's layers"): Promise<void> {
  const { bavail, blocks, bsize } = await statfs(directory);
  const freeBytes = bavail * bsize;
  if (freeBytes - sizeBytes >= Math.min(RESERVE_BYTES, blocks * bsize * RESERVE_RATIO)) return;
  const message = `the disk of ${directory} has no room for ${what}, with ${formatBytes(freeBytes)} free`;
  throw new TransferError(message, { lacksRoom: true });
}

/** A file to append to and read from. It has no name, so it is gone when it is closed or the process ends. */
export async function openUnnamedFile(directory: string): Promise<FileHandle> {
  const path = join(directory, `skep-${randomUUID()}.part`);
  await mkdir(directory, { recursive: true, mode: 0o700 });
  const file = await open(path, 'ax+', 0o600);
  await rm(path, { force: true }).catch(async (error: unknown) => {
    await file.close();
    throw error;
  });
  return file;
}

/** Appends to a file of unknown final size in the directory, and stops at the reserve. */
export function appenderTo(file: FileHandle, directory: string): (data: Uint8Array) => Promise<void> {
  let uncheckedBytes = 0;
  return async (data) => {
    uncheckedBytes += data.length;
    if (uncheckedBytes >= CHECK_AFTER_BYTES) {
      uncheckedBytes = 0;
      await requireRoom(directory, 0);
    }
    await file.appendFile(data);
  };
}
