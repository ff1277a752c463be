import { type FileSystem, unlessMissing } from './file-system.ts';

/** Says which raft member a machine is. Written last: a raft directory counts once it holds this. */
export const MEMBER_FILE = 'member.json';

/** Whether a raft directory is that of a member. */
export async function hasMemberFile(fileSystem: FileSystem, raftDirectory: string): Promise<boolean> {
  return (await namesIn(fileSystem, raftDirectory)).includes(MEMBER_FILE);
}

/**
 * Whether the next start puts the raft directory that a recovery has made in the place of the one in use: when the
 * recovery was interrupted after it had set the old one aside. Otherwise the next start removes the new one.
 */
export async function isReplacementDue(
  fileSystem: FileSystem,
  directories: { readonly raftPath: string; readonly newRaftPath: string },
): Promise<boolean> {
  const inUse = await namesIn(fileSystem, directories.raftPath);
  return inUse.length === 0 && (await hasMemberFile(fileSystem, directories.newRaftPath));
}

/** None when there is no such directory. */
async function namesIn(fileSystem: FileSystem, directory: string): Promise<readonly string[]> {
  return (await unlessMissing(() => fileSystem.list(directory))) ?? [];
}
