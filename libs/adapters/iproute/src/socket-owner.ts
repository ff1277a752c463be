import { readdir, readFile, readlink } from 'node:fs/promises';
import type { SocketOwner } from './observed.ts';
import { parseListeningAddresses } from './listeners.ts';

/** The most file descriptors scanned for one socket. Naming its owner is not worth a longer search. */
const DESCRIPTORS_MAX = 200_000;
/** In /proc/net/tcp. */
const INODE_COLUMN = 9;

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

/** Where the processes of a container listen for TCP. Its network namespace may be the host's, with other sockets. */
export async function containerListeners(pid: number): Promise<readonly string[]> {
  // The container's own /proc has only its processes.
  const proc = `/proc/${pid}/root/proc`;
  const links = new Set<string | undefined>();
  for (const inner of (await readdir(proc)).filter((name) => /^\d+$/.test(name))) {
    for (const descriptor of await namesIn(`${proc}/${inner}/fd`))
      links.add(await linkOf(`${proc}/${inner}/fd/${descriptor}`));
  }
  // A kernel without IPv6 has no second table.
  const tables = [
    await readFile(`/proc/${pid}/net/tcp`, 'utf8'),
    await readFile(`/proc/${pid}/net/tcp6`, 'utf8').catch(() => ''),
  ];
  const isOwn = (line: string): boolean => links.has(`socket:[${line.trim().split(/\s+/)[INODE_COLUMN]}]`);
  return parseListeningAddresses(tables.join('\n').split('\n').filter(isOwn).join('\n'));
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
