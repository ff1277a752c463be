import { copyFile, mkdir, rename, rm } from 'node:fs/promises';
import { basename, dirname, join } from 'node:path';
import { DATA_KEY_FILE, isReplacementDue, type KeyFileLock, NodeFileSystem } from '@skep/adapter-log-store';
import { readState, writeState } from '@skep/adapter-manager-state';
import type { StateDirectory } from '@skep/adapter-state-dir';
import { type HardState, type LogIndex, nextConfState, NO_RAFT_ID, type RaftId, type Term } from '@skep/raft';
import { FEATURE_LEVEL_SUPPORTED, type Store } from '@skep/store';
import { AppliedState } from '../raft/applied-state.ts';
import { writeMemberFile } from '../raft/member-file.ts';
import { createLogStore, openSealedDirectory } from '../raft/sealed-log-store.ts';

const DIRECTORY_MODE = 0o700;

/** The machine that a raft directory is made for. */
export interface LoneMember {
  readonly raftId: RaftId;
  readonly nodeId: string;
  /** host:port. */
  readonly address: string;
}

/**
 * Fills a raft directory that holds nothing but its data key with a log that begins with a snapshot of `store`, and has
 * `member` as its only voter. The store is taken to `index`, without its history. A restart on the log leads by itself
 * within a tick or two.
 */
export async function writeLoneMember(options: {
  readonly raftDirectory: string;
  readonly lock: KeyFileLock;
  readonly member: LoneMember;
  readonly index: LogIndex;
  readonly term: Term;
  readonly store: Store;
}): Promise<void> {
  const { raftDirectory, lock, index, term, store } = options;
  const member = { ...options.member, featureLevel: FEATURE_LEVEL_SUPPORTED };
  store.skipTo(index);
  const logStore = await createLogStore(raftDirectory, { lock });
  try {
    await logStore.recover();
    const meta = { index, term, confState: { voters: [member.raftId], learners: [] } };
    const hardState: HardState = { term, vote: NO_RAFT_ID, commit: index };
    const state = writeState({ members: [member], store: store.exportSnapshot() });
    await logStore.installSnapshot(await logStore.stageSnapshot(meta, state), hardState);
  } finally {
    await logStore.close();
  }
  // Last: with this file the directory counts. The log store may have given up earlier keys meanwhile.
  const directory = await openSealedDirectory(raftDirectory, { lock });
  await writeMemberFile(directory, { raftId: member.raftId, origin: 'joined', members: [member] });
}

/** What a member's log comes to when everything in it is taken for committed. */
export interface WholeLog {
  readonly state: AppliedState;
  readonly term: Term;
  readonly lastIndex: LogIndex;
  /** Entries behind the commit index: whether a majority had them is not known here. */
  readonly unconfirmedEntries: number;
}

/** Reads a raft directory that no process uses. Rejects with LogStoreError when it is damaged or in use. */
export async function readWholeLog(raftDirectory: string, lock: KeyFileLock): Promise<WholeLog> {
  const logStore = await createLogStore(raftDirectory, { lock });
  try {
    const { snapshot, entries, hardState } = await logStore.recover();
    const state = new AppliedState();
    if (snapshot !== undefined) state.replace(snapshot.meta, await readState(snapshot.read()));
    for (const entry of entries) state.apply(entry, (change) => nextConfState(state.confState, change));
    return {
      state,
      term: hardState.term,
      lastIndex: state.index,
      unconfirmedEntries: Math.max(0, state.index - hardState.commit),
    };
  } finally {
    await logStore.close();
  }
}

/** A second raft directory beside the first, with the same data keys, to be filled and then put in its place. */
export async function prepareReplacement({ raftPath, newRaftPath }: StateDirectory): Promise<string> {
  // What an attempt that was cut off has left.
  await rm(newRaftPath, { recursive: true, force: true });
  await mkdir(newRaftPath, { mode: DIRECTORY_MODE });
  const keyPath = join(newRaftPath, DATA_KEY_FILE);
  await copyFile(join(raftPath, DATA_KEY_FILE), keyPath);
  // A power cut must not leave a whole log without what opens it.
  const key = await new NodeFileSystem().openForWrite(keyPath);
  await key.syncData().finally(() => key.close());
  return newRaftPath;
}

/**
 * Completes or undoes an interrupted recovery. Where the old log was set aside already, the new one takes its
 * place, and true is returned; else the old one counts, and the other is removed. No process may use either.
 */
export async function finishReplacement({ raftPath, newRaftPath }: StateDirectory): Promise<boolean> {
  const fileSystem = new NodeFileSystem();
  const isDue = await isReplacementDue(fileSystem, { raftPath, newRaftPath });
  // A process makes it when it starts; one that goes on after a failed rename lacks it.
  await mkdir(raftPath, { recursive: true, mode: DIRECTORY_MODE });
  if (!isDue) {
    await rm(newRaftPath, { recursive: true, force: true });
    return false;
  }
  await rename(newRaftPath, raftPath);
  await fileSystem.syncDirectory(dirname(raftPath));
  return true;
}

/**
 * Moves the raft directory, key and all, to a name that says when, and puts `replacement` (or an empty directory) in
 * its place. Returns where the old one lies. Nothing is ever deleted: that is for the operator to do.
 */
export async function setAside(raftDirectory: string, nowMs: number, replacement?: string): Promise<string> {
  const stamp = new Date(nowMs).toISOString().replace(/[-:]/g, '').replace('.', '-');
  const aside = join(dirname(raftDirectory), `${basename(raftDirectory)}.set-aside-${stamp}`);
  await rename(raftDirectory, aside);
  if (replacement === undefined) await mkdir(raftDirectory, { mode: DIRECTORY_MODE });
  else await rename(replacement, raftDirectory);
  await new NodeFileSystem().syncDirectory(dirname(raftDirectory));
  return aside;
}
