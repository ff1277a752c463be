import type { LogIndex, RaftId, RaftRole, Term } from '@skep/raft';
import type { ApplyOutcome, Change, CommitEvent, StoreView } from '@skep/store';

/** Who leads, as this manager knows it. */
export interface Leadership {
  readonly role: RaftRole;
  readonly term: Term;
  /** Empty when there is no leader. */
  readonly leaderRaftId: RaftId;
  /** host:port of the leader; empty when there is none. */
  readonly leaderAddress: string;
  /**
   * True once this manager leads and has applied everything committed before its term: only then may controllers and
   * the dispatcher act on what they see.
   */
  readonly isReadyLeader: boolean;
  /** True while there is no leader and can't be one: for a second or longer no majority could be reached. */
  readonly isQuorumLost: boolean;
}

/** A manager as a member of the raft configuration. */
export interface ManagerMember {
  readonly raftId: RaftId;
  readonly nodeId: string;
  readonly address: string;
  readonly voter: boolean;
  readonly reachable: boolean;
  /** The highest feature level that it supports. */
  readonly featureLevel: number;
}

/** How much of the log this manager has. */
export interface RaftPosition {
  readonly term: Term;
  readonly commitIndex: LogIndex;
  readonly appliedIndex: LogIndex;
}

/**
 * Why a proposal or a read barrier did not come to an outcome.
 * - not-leader: nothing was proposed; ask the leader.
 * - no-quorum: there is no leader, or it can't reach a majority; `missing` names the members that do not answer.
 * - outcome-unknown: it was proposed, and leadership or time was lost before the answer; it may yet be applied.
 * - overloaded: too much is in flight; nothing was proposed.
 * - too-large: the change is over the size limit; nothing was proposed.
 */
export class ReplicationError extends Error {
  override readonly name = 'ReplicationError';
  readonly code: 'not-leader' | 'no-quorum' | 'outcome-unknown' | 'overloaded' | 'too-large' | 'stopped';
  readonly missing: readonly ManagerMember[];

  constructor(code: ReplicationError['code'], message: string, missing: readonly ManagerMember[] = []) {
    super(message);
    this.code = code;
    this.missing = missing;
  }
}

/** The store as the manager's other parts use it: they know neither raft nor the log. */
export interface ReplicatedStore {
  /** What this manager has applied. On the leader this is what was acknowledged; elsewhere it may lag. */
  readonly view: StoreView;
  /**
   * Proposes a change on the leader and resolves with what became of it when it was applied here. A conflict is an
   * outcome, not an error. Rejects with ReplicationError. `deadlineMs` is a duration.
   */
  propose(change: Change, options: { readonly deadlineMs: number }): Promise<ApplyOutcome>;
  /** Resolves when `view` holds everything that was committed before the call, on any manager (Raft thesis 6.4). */
  readBarrier(options: { readonly deadlineMs: number }): Promise<void>;
  /**
   * Calls back synchronously after each applied transaction, in order. A manager that does not lead may take on a
   * snapshot instead: that is one call without events, after which anything may differ. Returns the way to end it.
   */
  subscribe(listener: (commit: CommitEvent) => void): () => void;
  leadership(): Leadership;
  onLeadershipChange(listener: (leadership: Leadership) => void): () => void;
  members(): readonly ManagerMember[];
  /** Calls back when `members` may differ in more than who is reachable. */
  onMembersChange(listener: () => void): () => void;
  position(): RaftPosition;
}
