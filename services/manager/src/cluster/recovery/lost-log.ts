import { readdir } from 'node:fs/promises';
import { join } from 'node:path';
import { LogStoreError } from '@skep/ports';

/**
 * Rejects with LogStoreError `corrupt` when a machine that is a raft member has no log any more: somebody removed it,
 * or the file system did. Under its old name such a member would have forgotten its votes and what it acknowledged, and
 * could make a majority for a leader that lacks committed changes; a cluster's first manager would begin another one.
 */
export async function refuseLostLog(raftDirectory: string): Promise<void> {
  const directory = join(raftDirectory, 'log');
  const names = await readdir(directory).catch((error: NodeJS.ErrnoException) => {
    if (error.code === 'ENOENT') return [];
    throw error;
  });
  if (names.some((name) => name.endsWith('.segment'))) return;
  throw new LogStoreError(
    'corrupt',
    `${directory} contains no log, although this machine is a Raft member that had one.`,
  );
}
