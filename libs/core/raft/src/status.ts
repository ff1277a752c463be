import type { ProgressState } from './progress.ts';
import type { Raft } from './raft.ts';
import type { ConfState, LogIndex, RaftId, RaftRole, Term } from './types.ts';

/** Where one member stands, as its leader knows it. */
export interface MemberStatus {
  readonly match: LogIndex;
  readonly next: LogIndex;
  readonly state: ProgressState;
  /** Heard of in the current check-quorum period (one election timeout); always true for the leader itself. */
  readonly recentActive: boolean;
  /** The snapshot being streamed to it, 0 for none: entries after this one are still needed. */
  readonly pendingSnapshot: LogIndex;
}

/** A copy of what matters about a member, for metrics, logs and decisions of the shell. */
export interface RaftStatus {
  readonly id: RaftId;
  readonly term: Term;
  readonly role: RaftRole;
  readonly leader: RaftId;
  readonly commit: LogIndex;
  readonly applied: LogIndex;
  readonly lastIndex: LogIndex;
  /** As of the newest entry of the log, committed or not. */
  readonly confState: ConfState;
  /** On the leader: every member by id, itself included, and those who leave until that is applied. Empty elsewhere. */
  readonly progress: ReadonlyMap<RaftId, MemberStatus>;
}

export function statusOf(raft: Raft): RaftStatus {
  const { id, term, role, leader, confState, log } = raft;
  const progress = new Map<RaftId, MemberStatus>();
  for (const [member, known] of raft.progress) {
    const { match, next, state, recentActive, pendingSnapshot } = known;
    const isSelf = member === id;
    progress.set(member, {
      match,
      next: isSelf ? log.lastIndex() + 1 : next,
      state: isSelf ? 'replicate' : state,
      recentActive: isSelf || recentActive,
      pendingSnapshot,
    });
  }
  const { commit, applied } = log;
  return { id, term, role, leader, commit, applied, lastIndex: log.lastIndex(), confState, progress };
}
