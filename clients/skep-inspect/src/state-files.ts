import { readdir, readFile, stat } from 'node:fs/promises';
import { dirname, join, resolve } from 'node:path';
import {
  isReplacementDue,
  KeyRing,
  type LogDirectory,
  MEMBER_FILE,
  NodeFileSystem,
  type OnDamage,
  readDataKeys,
  readLogDirectory,
  readSealedJson,
} from '@skep/adapter-log-store';
import { DiskLock, StateError } from '@skep/adapter-state-dir';
import { LogStoreError } from '@skep/ports';
import { InspectError } from './inspect-error.ts';

/** The parts of a manager's state directory that can be read without trusting the log. */
export interface StateFiles {
  readonly raftDirectory: string;
  readonly logDirectory: string;
  /** node.json; undefined when the machine belongs to no cluster, or the directory is a raft directory alone. */
  readonly node: NodeIdentity | undefined;
  readonly member: MemberFile;
  /** Those of data.key. */
  readonly keys: KeyRing | undefined;
  readonly files: readonly StateFile[];
  /** What the next start does first with a raft directory that a cut-off recovery has left beside the one in use. */
  readonly leftover: string | undefined;
}

interface NodeIdentity {
  readonly nodeId: string;
  readonly clusterId: string;
  readonly role: string;
  readonly advertiseAddress: string;
}

/** What can be told of member.json. */
interface MemberFile {
  /** Undefined when it is damaged or not there: then the machine was never a raft member. */
  readonly raftId: string | undefined;
  /** An older program has left it plain, or a rotation of the data key was cut off: the next start seals it. */
  readonly isToBeSealed: boolean;
  readonly damage: LogStoreError | undefined;
}

/** A file of the log's directory. */
interface StateFile {
  readonly name: string;
  readonly sizeBytes: number;
}

/** Reads everything but the log. `directory` is a state directory, or a raft directory that was moved aside. */
export async function readStateFiles(directory: string, unlockKeyFile?: string): Promise<StateFiles> {
  const isRaft = await exists(join(directory, 'log'));
  const { raftDirectory, leftover } = isRaft
    ? { raftDirectory: directory, leftover: undefined }
    : await chooseRaftDirectory(join(directory, 'raft'));
  if (!(await exists(raftDirectory))) {
    throw new InspectError(
      'usage',
      `Cannot inspect ${directory}: it has no raft/ subdirectory. ` +
        `Specify a manager's state directory with --state-dir.`,
    );
  }
  const logDirectory = join(raftDirectory, 'log');
  const dataKeys = await openDataKeys(raftDirectory, unlockKeyFile);
  const keys = dataKeys && KeyRing.of(dataKeys[0], dataKeys.slice(1));
  return {
    raftDirectory,
    logDirectory,
    node: isRaft ? undefined : await readJson<NodeIdentity>(join(directory, 'node.json')),
    member: await readMember(join(raftDirectory, MEMBER_FILE), keys),
    keys,
    files: await listFiles(logDirectory),
    leftover,
  };
}

/** With autolock, they are opened through the lock file beside the raft directory. */
async function openDataKeys(raftDirectory: string, unlockKeyFile: string | undefined): ReturnType<typeof readDataKeys> {
  const lock = new DiskLock(dirname(resolve(raftDirectory)));
  try {
    if (unlockKeyFile !== undefined) await lock.unlock(await readUnlockKey(unlockKeyFile));
    return await readDataKeys(new NodeFileSystem(), raftDirectory, lock);
  } catch (error) {
    if (!(error instanceof StateError)) throw error;
    if (error.code !== 'locked')
      throw new InspectError(error.code === 'wrong-key' ? 'usage' : 'damaged', error.message);
    throw new InspectError('usage', `${raftDirectory} is locked. Give the unlock key with --unlock-key-file.`);
  }
}

async function readUnlockKey(file: string): Promise<string> {
  return readFile(file, 'utf8').catch((error: Error) => {
    throw new InspectError('usage', `Cannot read the unlock key from ${file}: ${error.message}.`);
  });
}

/** The raft directory that the next start goes on with, and what becomes of another one beside it. */
async function chooseRaftDirectory(raftPath: string): Promise<Pick<StateFiles, 'raftDirectory' | 'leftover'>> {
  const newRaftPath = `${raftPath}.new`;
  if (!(await exists(newRaftPath))) return { raftDirectory: raftPath, leftover: undefined };
  if (await isReplacementDue(new NodeFileSystem(), { raftPath, newRaftPath })) {
    const why = 'a recovery was interrupted after moving the old log aside';
    return { raftDirectory: newRaftPath, leftover: `renamed ${newRaftPath} to ${raftPath}: ${why}` };
  }
  const why = 'a recovery was interrupted before its log replaced the old one';
  return { raftDirectory: raftPath, leftover: `removed ${newRaftPath}: ${why}` };
}

async function readMember(path: string, keys: KeyRing | undefined): Promise<MemberFile> {
  const unknown = { raftId: undefined, isToBeSealed: false };
  // Whoever reads the log says that they are missing.
  if (keys === undefined) return { ...unknown, damage: undefined };
  try {
    const opened = await readSealedJson<{ readonly raftId: string }>(new NodeFileSystem(), path, keys);
    if (opened === undefined) return { ...unknown, damage: undefined };
    return { raftId: opened.value.raftId, isToBeSealed: !opened.isSealedWithCurrent, damage: undefined };
  } catch (error) {
    if (error instanceof LogStoreError) return { ...unknown, damage: error };
    throw error;
  }
}

/** Reads and checks the log and its newest snapshot. Rejects with LogStoreError if they fail the checks. */
export async function readLog(files: StateFiles, onDamage?: OnDamage): Promise<LogDirectory> {
  const { logDirectory } = files;
  if (files.files.length === 0) {
    throw new InspectError('usage', `${logDirectory} is empty: this manager has no log yet.`);
  }
  return readLogDirectory(new NodeFileSystem(), logDirectory, requireKeys(files), onDamage);
}

/** A log as far as it can be read. */
export interface ReadableLog {
  readonly log: LogDirectory;
  /** What ends it too early; undefined when all is good. */
  readonly damage: LogStoreError | undefined;
}

/** Reads the log up to the first corruption. Rejects with LogStoreError if nothing before it is readable. */
export async function readUpToDamage(files: StateFiles): Promise<ReadableLog> {
  let damage: LogStoreError | undefined;
  const log = await readLog(files, (found) => {
    // What is found later may only follow from the first.
    damage ??= found;
  });
  if (damage !== undefined && log.segments.length === 0 && log.snapshot === undefined) throw damage;
  return { log, damage };
}

/** The keys that decrypt the log files. Throws InspectError if they are missing. */
export function requireKeys({ keys, raftDirectory }: StateFiles): KeyRing {
  if (keys !== undefined) return keys;
  throw new InspectError(
    'damaged',
    `${join(raftDirectory, 'data.key')} is missing. The log cannot be read without it.`,
  );
}

async function listFiles(directory: string): Promise<readonly StateFile[]> {
  const names = await readdir(directory).catch(noneIfMissing);
  const files = (names ?? [])
    .sort()
    .map(async (name) => ({ name, sizeBytes: (await stat(join(directory, name))).size }));
  return Promise.all(files);
}

async function readJson<T>(path: string): Promise<T | undefined> {
  const text = await readFile(path, 'utf8').catch(noneIfMissing);
  if (text === undefined) return undefined;
  try {
    return JSON.parse(text) as T;
  } catch (error) {
    throw new InspectError('damaged', `${path} is not valid JSON: ${String(error)}`);
  }
}

function noneIfMissing(error: NodeJS.ErrnoException): undefined {
  if (error.code === 'ENOENT') return undefined;
  throw error;
}

async function exists(path: string): Promise<boolean> {
  return (await stat(path).catch(noneIfMissing)) !== undefined;
}
