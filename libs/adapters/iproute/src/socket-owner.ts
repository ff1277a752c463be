import { readdir, readFile, readlink } from 'node:fs/promises';
import type { SocketOwner } from './observed.ts';

/** The most file descriptors scanned for one socket. Naming its owner is not worth a longer search. */
const DESCRIPTORS_MAX = 200_000;

/** The process that has a socket open, from proc_pid_fd(5). Undefined if none that this process may inspect does. */
export async function findSocketOwner(inode: number): Promise<SocketOwner | undefined> {
  const wanted = `socket:[${inode}]`;
  let seen = 0;
  for (const pid of await namesIn('/proc')) {
    if (!/^\d+$/.test(pid)) continue;
    for (const descriptor of await namesIn(`/proc/${pid}/fd`)) {
      seen += 1;
      if (seen > DESCRIPTORS_MAX) return undefined;
      if ((await linkOf(`/proc/${pid}/fd/${descriptor}`)) === wanted) {
        return { pid: Number(pid), name: await nameOf(pid) };
      }
    }
  }
  return undefined;
}

async function nameOf(pid: string): Promise<string> {
  try {
    return (await readFile(`/proc/${pid}/comm`, 'utf8')).trim();
  } catch {
    return 'unknown';
  }
}

async function namesIn(directory: string): Promise<string[]> {
  try {
    return await readdir(directory);
  } catch {
    // The process has ended meanwhile.
    return [];
  }
}

async function linkOf(path: string): Promise<string | undefined> {
  try {
    return await readlink(path);
  } catch {
    return undefined;
  }
}
