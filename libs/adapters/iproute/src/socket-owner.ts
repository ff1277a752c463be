import { readdir, readFile, readlink } from 'node:fs/promises';
import type { SocketOwner } from './observed.ts';

/** The most file descriptors scanned for one socket. Naming its owner is not worth a longer search. */
const DESCRIPTORS_MAX = 200_000;

/** The process that has a socket open, from proc_pid_fd(5). Undefined if none that this process may inspect does. */
export async function findSocketOwner(inode: number): Promise<SocketOwner | undefined> {
  const wanted = `socket:[${inode}]`;
  let seen = 0;
  for (const pid of await readdir('/proc').catch(() => [])) {
    if (!/^\d+$/.test(pid)) continue;
    // Any of these reads fails if the process has ended meanwhile.
    for (const descriptor of await readdir(`/proc/${pid}/fd`).catch(() => [])) {
      seen += 1;
      if (seen > DESCRIPTORS_MAX) return undefined;
      if ((await readlink(`/proc/${pid}/fd/${descriptor}`).catch(() => undefined)) !== wanted) continue;
      const name = await readFile(`/proc/${pid}/comm`, 'utf8').catch(() => 'unknown');
      return { pid: Number(pid), name: name.trim() };
    }
  }
  return undefined;
}
