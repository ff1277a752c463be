import { decodeMember, decodeTransactionEntry, type MemberAddress, readState } from '@skep/adapter-manager-state';
import { type KeyRing, type LogDirectory, NodeFileSystem, readSnapshotData } from '@skep/adapter-log-store';
import { nameSome } from '@skep/base';
import {
  type ConfState,
  decodeConfChange,
  EMPTY_CONF_STATE,
  type Entry,
  type LogIndex,
  nextConfState,
} from '@skep/raft';
import { Store } from '@skep/store';
import { InspectError } from './inspect-error.ts';

/** The state produced by replaying the log up to one index. */
export interface ReplayedState {
  readonly index: LogIndex;
  readonly store: Store;
  readonly members: readonly MemberAddress[];
  readonly confState: ConfState;
}

/** What a log without a snapshot begins with. */
const NOTHING: { readonly members: readonly MemberAddress[]; readonly store?: Store } = { members: [] };

/** False if corruption has left entries without the state that they apply to. */
export function hasState({ replay: { base }, snapshot }: LogDirectory): boolean {
  return base.index <= (snapshot?.meta.index ?? 0);
}

/** Applies the snapshot and later entries up to `through`, as a restart would. Throws on unreadable data. */
export async function replay(found: LogDirectory, keys: KeyRing, through: LogIndex): Promise<ReplayedState> {
  const { snapshot } = found;
  if (!hasState(found)) {
    const missing = `no valid snapshot reaches entry ${found.replay.base.index}, after which the log starts`;
    throw new InspectError('damaged', `Cannot reconstruct the cluster state: ${missing}.`);
  }
  const begun =
    snapshot === undefined ? NOTHING : await readState(readSnapshotData(new NodeFileSystem(), snapshot.path, keys));
  const members = new Map(begun.members.map((member) => [member.raftId, member]));
  const store = begun.store ?? new Store();
  let confState = snapshot?.meta.confState ?? EMPTY_CONF_STATE;
  let index = snapshot?.meta.index ?? 0;
  for (const entry of found.replay.entries) {
    if (entry.index <= index || entry.index > through) continue;
    index = entry.index;
    if (entry.kind === 'normal') store.apply(entry.index, decodeTransactionEntry(entry.data));
    if (entry.kind !== 'conf-change') continue;
    const change = decodeConfChange(entry.data);
    if (change.kind === 'remove') members.delete(change.member);
    else members.set(change.member, decodeMember(change));
    confState = nextConfState(confState, change);
  }
  return { index, store, members: [...members.values()], confState };
}

/** What an entry does, in a few words. */
export function describeEntry(entry: Entry): string {
  switch (entry.kind) {
    case 'empty':
      return 'a leader started its term';
    case 'conf-change': {
      const change = decodeConfChange(entry.data);
      if (change.kind === 'remove') return `remove ${change.member}`;
      const { nodeId, address } = decodeMember(change);
      return `${change.kind} ${change.member}: node ${nodeId} at ${address}`;
    }
    case 'normal': {
      const { actions } = decodeTransactionEntry(entry.data);
      const words = actions.map((action) => `${action.action} ${action.kind} ${idOf(action)}`);
      return nameSome(words, ACTIONS_TOLD_MAX);
    }
  }
}

/** In one line of a table. */
const ACTIONS_TOLD_MAX = 3;

function idOf(action: { readonly id: string } | { readonly object: { readonly id: string } }): string {
  return 'id' in action ? action.id : action.object.id;
}
