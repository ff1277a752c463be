import { rm, writeFile } from 'node:fs/promises';
import type { NodeFault } from '@skep/contracts';
import type { DiskSpace } from '@skep/ports';

/** A disk is full with less than this left, or with less than a hundredth of its size where that is smaller. */
const RESERVE_BYTES = 64 * 2 ** 20;

/** A disk that was full must have twice the reserve again, so that the node does not flap at the limit. */
export function isFull({ availableBytes, totalBytes }: DiskSpace, wasFull: boolean): boolean {
  return availableBytes < Math.min(RESERVE_BYTES, totalBytes / 100) * (wasFull ? 2 : 1);
}

/** A disk is filling with less than a tenth of it left, unless that is still more than this. */
const FILLING_BYTES_MAX = 20 * 2 ** 30;

/** A disk that was filling must have a fifth more room than the limit, so that the warning does not flap. */
function isFilling({ availableBytes, totalBytes }: DiskSpace, wasFilling: boolean): boolean {
  return availableBytes < Math.min(FILLING_BYTES_MAX, totalBytes / 10) * (wasFilling ? 1.2 : 1);
}

/** Watches one disk. `what` completes "The disk that holds". */
export function watchSpace(
  what: string,
  read: (signal: AbortSignal) => Promise<DiskSpace>,
  remedy = 'Free some space or inodes on it',
): (signal: AbortSignal) => Promise<NodeFault | undefined> {
  let wasFull = false;
  let wasFilling = false;
  return async (signal) => {
    const space = await read(signal);
    wasFull = isFull(space, wasFull);
    wasFilling = isFilling(space, wasFilling);
    // The messages have no numbers, because every change of a message is a write to the cluster's store.
    const message = `The disk that holds ${what} is full. ${remedy}.`;
    if (wasFull) return { kind: 'disk full', message, blocksTasks: true };
    const warning = `The disk that holds ${what} is about nine tenths full. ${remedy}.`;
    return wasFilling ? { kind: 'disk filling', message: warning, blocksTasks: false } : undefined;
  };
}

/** Finds what free space does not tell: no inodes, a quota, a file system that has turned read-only. */
export async function tryWriting(directory: string): Promise<NodeFault | undefined> {
  const path = `${directory}/write-probe`;
  try {
    await writeFile(path, 'probe');
    return undefined;
  } catch (error) {
    const { code = 'an error' } = error as NodeJS.ErrnoException;
    const kind = code === 'ENOSPC' || code === 'EDQUOT' ? 'disk full' : 'disk fault';
    const message = `The worker cannot write to ${directory} (${code}). Free some space or repair the file system.`;
    return { kind, message, blocksTasks: true };
  } finally {
    await rm(path, { force: true }).catch(() => undefined);
  }
}
