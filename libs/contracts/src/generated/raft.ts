// Generated from proto/ by `npm run contracts`. Do not edit.

import type { Rpc } from '../rpc.ts';

/** Transports Raft messages and snapshots. */
export interface RaftMethods {
  /**
   * Delivers messages in order, on one long-lived stream for each direction between two managers. Raft tolerates lost
   * messages. The response is sent when the sender closes the stream.
   */
  readonly deliver: Rpc<'stream-one', DeliverRequest, DeliverResponse>;
  /** Sends a snapshot to a follower that is too far behind. The first chunk has the header. */
  readonly sendSnapshot: Rpc<'stream-one', SendSnapshotRequest, SendSnapshotResponse>;
}

/** Adds managers to the Raft configuration. */
export interface RaftMembershipMethods {
  /**
   * Adds the caller as a learner, and promotes it to a voter once it has caught up. For an existing member, updates its
   * address and feature level. Forwarded to the leader. PERMISSION_DENIED if the node was removed, is being demoted, or
   * does not support the cluster's feature level. FAILED_PRECONDITION if its Raft ID was removed.
   */
  readonly joinRaft: Rpc<'one-one', JoinRaftRequest, JoinRaftResponse>;
}

export type EntryKind =
  /** A transaction of the store. */
  | 'normal'
  /** A change to one member: addition, removal, promotion to voter, or a new address. */
  | 'conf-change'
  /** The no-op that each new leader appends, to commit an entry in its own term. */
  | 'empty';

export interface RaftEntry {
  /** The term of the leader that appended it. */
  readonly term: number;
  readonly index: number;
  readonly kind: EntryKind;
  /** A format byte followed by the payload. Empty for a no-op. */
  readonly data: Uint8Array;
}

/** The configuration at one point in the log. Each member is in exactly one list. */
export interface RaftConfState {
  readonly voters: readonly string[];
  /** Members that receive the log but do not vote yet. */
  readonly learners: readonly string[];
}

/** Describes a snapshot, which replaces the log up to and including `index`. */
export interface RaftSnapshotMeta {
  readonly index: number;
  /** The term of the entry at `index`. */
  readonly term: number;
  /** As of `index`. */
  readonly confState: RaftConfState;
}

/** AppendEntries. Without entries, it probes for the point where the logs match, or announces a new commit index. */
export interface RaftAppend {
  readonly from: string;
  readonly to: string;
  readonly term: number;
  /** Index and term of the entry before `entries`. A receiver that does not have it rejects the message. */
  readonly prevIndex: number;
  readonly prevTerm: number;
  /** The leader's commit index. The receiver commits up to it, as far as this message shows that the logs match. */
  readonly commit: number;
  /** Consecutive entries, starting at `prev_index` + 1. */
  readonly entries: readonly RaftEntry[];
}

export interface RaftAppendResponse {
  readonly from: string;
  readonly to: string;
  readonly term: number;
  /**
   * If accepted, the logs match and are durable up to this index. If rejected, the `prev_index` that did not match, or
   * 0 if the leader's term is stale.
   */
  readonly index: number;
  readonly rejected: boolean;
  /** If rejected, the index and term of the last entry at which the logs may match. Otherwise 0. */
  readonly hintIndex: number;
  readonly hintTerm: number;
}

export interface RaftHeartbeat {
  readonly from: string;
  readonly to: string;
  readonly term: number;
  /** The leader's commit index, capped at the receiver's match index. */
  readonly commit: number;
  /** Identifies the latest reads that await confirmation of leadership. Empty if there are none. */
  readonly readContext: string;
}

export interface RaftHeartbeatResponse {
  readonly from: string;
  readonly to: string;
  readonly term: number;
  /** Echoed from the heartbeat. The reads are served once a majority has echoed it. */
  readonly readContext: string;
}

/** RequestVote. As `pre_vote`, it asks whether a vote would be granted, without changing any term. */
export interface RaftVote {
  readonly from: string;
  readonly to: string;
  /** The term of the election. A pre-vote uses the sender's term plus one. */
  readonly term: number;
  /** Index and term of the sender's last entry. A member with a more up-to-date log refuses. */
  readonly lastIndex: number;
  readonly lastTerm: number;
  /** The election is part of a leadership transfer, so members vote even though they still hear from the leader. */
  readonly transfer: boolean;
}

export interface RaftVoteResponse {
  readonly from: string;
  readonly to: string;
  /** The requested term if the vote is granted, or else the sender's own. */
  readonly term: number;
  readonly rejected: boolean;
}

/** InstallSnapshot, for a follower that needs compacted entries. Sent in the header of SendSnapshot. */
export interface RaftInstallSnapshot {
  readonly from: string;
  readonly to: string;
  readonly term: number;
  readonly snapshot: RaftSnapshotMeta;
}

/** TimeoutNow: the leader is transferring leadership, and the receiver should start an election immediately. */
export interface RaftTimeoutNow {
  readonly from: string;
  readonly to: string;
  readonly term: number;
}

/** A follower asks for the index that it must apply before it serves a read (thesis, section 6.4). */
export interface RaftReadIndex {
  readonly from: string;
  readonly to: string;
  readonly term: number;
  /** Chosen by the follower, to match the response. */
  readonly readContext: string;
}

export interface RaftReadIndexResponse {
  readonly from: string;
  readonly to: string;
  readonly term: number;
  /** Echoed from the request. */
  readonly readContext: string;
  /** The read is served once the log is applied up to here. */
  readonly index: number;
}

export type RaftMessage =
  | ({ readonly kind: 'append' } & RaftAppend)
  | ({ readonly kind: 'append-response' } & RaftAppendResponse)
  | ({ readonly kind: 'heartbeat' } & RaftHeartbeat)
  | ({ readonly kind: 'heartbeat-response' } & RaftHeartbeatResponse)
  | ({ readonly kind: 'vote' } & RaftVote)
  | ({ readonly kind: 'pre-vote' } & RaftVote)
  | ({ readonly kind: 'vote-response' } & RaftVoteResponse)
  | ({ readonly kind: 'pre-vote-response' } & RaftVoteResponse)
  | ({ readonly kind: 'install-snapshot' } & RaftInstallSnapshot)
  | ({ readonly kind: 'timeout-now' } & RaftTimeoutNow)
  | ({ readonly kind: 'read-index' } & RaftReadIndex)
  | ({ readonly kind: 'read-index-response' } & RaftReadIndexResponse);

export interface DeliverRequest {
  /** All from one member. PERMISSION_DENIED if that member is not the caller. */
  readonly messages: readonly RaftMessage[];
  /** The sender's host:port, so that a member that does not know it yet can reply. */
  readonly senderAddress: string;
}

export type DeliverResponse = Readonly<Record<never, never>>;

export interface SnapshotHeader {
  /** Passed to the receiver's Raft core once the data is durable. */
  readonly message: RaftInstallSnapshot;
  /** The total size of the data. */
  readonly sizeBytes: number;
  /** SHA-256 of all data. */
  readonly digest: Uint8Array;
}

export interface SendSnapshotRequest {
  /** In the first chunk only. */
  readonly header?: SnapshotHeader;
  /** At most 256 KiB. Empty in the first chunk. */
  readonly data: Uint8Array;
}

export type SendSnapshotResponse = Readonly<Record<never, never>>;

export interface RaftMember {
  readonly raftId: string;
  readonly nodeId: string;
  /** host:port. */
  readonly address: string;
  /** The highest feature level that it supports. 0 means 1. */
  readonly featureLevel: number;
}

export interface JoinRaftRequest {
  /** host:port at which other managers reach the caller. The host 0.0.0.0 or [::] means the call's source address. */
  readonly address: string;
  /** The caller's Raft ID if it was a member before. Otherwise empty. */
  readonly raftId: string;
  /** The highest feature level that the caller supports. 0 means 1. */
  readonly featureLevel: number;
}

export interface JoinRaftResponse {
  /** The Raft ID assigned to the caller. */
  readonly raftId: string;
  /** All members, including the caller. */
  readonly members: readonly RaftMember[];
}
