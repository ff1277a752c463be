import { decodeMember, type MemberAddress } from '@skep/adapter-manager-state';
import { decodeConfChange, type Entry, quorumSize, type RaftId, type RaftStatus } from '@skep/raft';
import type { ManagerMember } from '../../state/replicated-store.ts';

/** The voter to hand leadership to: connected, and with the most of the log. Undefined when there is none. */
export function chooseSuccessor(status: RaftStatus, isConnected: (id: RaftId) => boolean): RaftId | undefined {
  let best: { readonly id: RaftId; readonly match: number } | undefined;
  for (const id of status.confState.voters) {
    const progress = status.progress.get(id);
    if (id === status.id || progress === undefined || !progress.recentActive || !isConnected(id)) continue;
    if (best === undefined || progress.match > best.match) best = { id, match: progress.match };
  }
  return best?.id;
}

/** The voters that do not answer, when without `raftId` those that do would be no majority; else undefined. */
export function missingWithout(
  members: readonly ManagerMember[],
  raftId: RaftId,
): readonly ManagerMember[] | undefined {
  const left = members.filter((member) => member.voter && member.raftId !== raftId);
  const missing = left.filter((member) => !member.reachable);
  return left.length - missing.length < quorumSize(left.length) ? missing : undefined;
}

/** Whether the other voters are enough to elect a leader. */
export function canBeReplaced({ id, confState: { voters } }: RaftStatus): boolean {
  return voters.filter((voter) => voter !== id).length >= quorumSize(voters.length);
}

/** Whether what the log says of a member is still so. */
export function isUpToDate(known: MemberAddress, own: Pick<MemberAddress, 'address' | 'featureLevel'>): boolean {
  return known.address === own.address && known.featureLevel === own.featureLevel;
}

/** Those whom the entries add or change, applied or not. */
export function newcomersIn(entries: readonly Entry[]): readonly MemberAddress[] {
  const changes = entries.filter(({ kind }) => kind === 'conf-change').map(({ data }) => decodeConfChange(data));
  return changes.filter(({ kind }) => kind !== 'remove').map(decodeMember);
}
