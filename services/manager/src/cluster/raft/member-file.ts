import { join } from 'node:path';
import {
  type FileSystem,
  type KeyRing,
  MEMBER_FILE,
  type OpenedJson,
  readSealedJson,
  writeSealedJson,
} from '@skep/adapter-log-store';
import { type MemberAddress, parseMember, type RecordedMember } from '@skep/adapter-manager-state';
import { LogStoreError } from '@skep/ports';
import type { RaftId } from '@skep/raft';

/**
 * Which raft member this machine is: decided once, before the log has anything to say. `origin` tells a restart that
 * finds an empty log whether to begin a cluster or to wait for the leader's entries; `members` whom to expect them
 * from.
 */
export interface MemberFile {
  readonly raftId: RaftId;
  readonly origin: 'bootstrapped' | 'joined';
  readonly members: readonly MemberAddress[];
}

type WrittenFile = Omit<MemberFile, 'members'> & { readonly members: readonly RecordedMember[] };

/** A raft directory, and what its files are sealed with. */
export interface SealedDirectory {
  readonly raftDirectory: string;
  readonly fileSystem: FileSystem;
  readonly keys: KeyRing;
}

/** Undefined when this machine is no member yet. Rejects with LogStoreError when the file can't be opened. */
export async function readMemberFile(directory: SealedDirectory): Promise<MemberFile | undefined> {
  const written = (await open(directory))?.value;
  return written && { ...written, members: written.members.map(parseMember) };
}

/** Durable when it resolves. */
export async function writeMemberFile(directory: SealedDirectory, member: MemberFile): Promise<void> {
  await directory.fileSystem.makeDirectory(directory.raftDirectory);
  await write(directory, member);
}

/** Seals the file, if there is one, with the current key unless it is already. */
export async function renewMemberFile(directory: SealedDirectory): Promise<void> {
  const opened = await open(directory);
  if (opened?.isSealedWithCurrent === false) await write(directory, opened.value);
}

async function open({
  raftDirectory,
  fileSystem,
  keys,
}: SealedDirectory): Promise<OpenedJson<WrittenFile> | undefined> {
  const path = join(raftDirectory, MEMBER_FILE);
  const opened = await readSealedJson<WrittenFile>(fileSystem, path, keys);
  if (opened === undefined || (typeof opened.value.raftId === 'string' && Array.isArray(opened.value.members)))
    return opened;
  throw new LogStoreError('corrupt', `${path} is damaged: it lacks the Raft ID or the members`);
}

function write({ raftDirectory, fileSystem, keys }: SealedDirectory, member: WrittenFile): Promise<void> {
  return writeSealedJson(fileSystem, join(raftDirectory, MEMBER_FILE), keys.current, member);
}
