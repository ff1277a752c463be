import { join } from 'node:path';
import { decodeTransactionEntry, encodeMember, readState } from '@skep/adapter-manager-state';
import { whileFillingHeap } from '@skep/adapter-system';
import type { LogStore } from '@skep/ports';
import { bootstrapLog, type Entry, type HardState, MemoryLog, type RaftId } from '@skep/raft';
import { mustSupportLevel } from '@skep/store';
import { AppliedState } from './applied-state.ts';
import type { MemberFile } from './member-file.ts';
import { RAFT_DEFAULTS, type RaftNodeOptions } from './options.ts';
import { createLogStore } from './sealed-log-store.ts';

/** A member as its disk has it, ready to take part. */
export interface RecoveredMember {
  readonly raftId: RaftId;
  readonly logStore: LogStore;
  readonly log: MemoryLog;
  /** As of the newest snapshot; the entries after it are applied again. */
  readonly state: AppliedState;
  readonly hardState: HardState;
}

/** Everything of raft on this machine is in here. */
export function raftDirectoryOf(stateDirectory: string): string {
  return join(stateDirectory, 'raft');
}

/**
 * Reads the disk, or begins a cluster on an empty one. Rejects with LogStoreError, or with FeatureLevelError when the
 * cluster uses more than this program supports; the directory is free again then.
 */
export async function recoverMember(options: RaftNodeOptions, member: MemberFile): Promise<RecoveredMember> {
  const { raftId } = member;
  const { featureLevel = RAFT_DEFAULTS.featureLevel } = options;
  const logStore = options.logStore ?? (await createLogStore(raftDirectoryOf(options.stateDirectory), options));
  try {
    const found = await logStore.recover();
    for (const repair of found.repairs) options.logger.warn('log-repaired', { repair });
    const { snapshot } = found;
    let { hardState, entries } = found;
    const isEmpty = snapshot === undefined && entries.length === 0 && hardState.term === 0;
    if (isEmpty && member.origin === 'bootstrapped') {
      ({ hardState, entries } = bootstrapLog(raftId, encodeMember({ ...options.self, raftId, featureLevel })));
      await logStore.append({ hardState, entries, mustSync: true });
    }
    const log = new MemoryLog({ hardState, entries, ...(snapshot && { snapshot: snapshot.meta }) });
    const state = new AppliedState(featureLevel);
    refuseUnsupported(entries, hardState.commit, featureLevel);
    state.members.tell(member.members);
    if (snapshot !== undefined) {
      state.replace(snapshot.meta, await whileFillingHeap(snapshot.sizeBytes, () => readState(snapshot.read())));
    }
    return { raftId, logStore, log, state, hardState };
  } catch (error) {
    await logStore.close().catch(() => {});
    throw error;
  }
}

/** Every change of the cluster's object names it. */
const LEVEL_FIELD = Buffer.from('"featureLevel":');

/** What is committed behind the snapshot is applied only later, and then it would be too late to say so. */
function refuseUnsupported(entries: readonly Entry[], commit: number, supported: number): void {
  for (const { kind, index, data } of entries) {
    if (
      kind !== 'normal' ||
      index > commit ||
      !Buffer.from(data.buffer, data.byteOffset, data.length).includes(LEVEL_FIELD)
    ) {
      continue;
    }
    for (const action of decodeTransactionEntry(data).actions) {
      if (action.kind === 'cluster' && action.action !== 'remove') mustSupportLevel(action.object, supported);
    }
  }
}
