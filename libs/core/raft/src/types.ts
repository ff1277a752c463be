/**
 * The vocabulary of the consensus core: plain data in, plain data out. Nothing here knows gRPC, disks or clocks; the
 * driver in services/manager carries these values between the core, the log store and the transport.
 */

/** A member's identity in the raft configuration: 16 lower-case hex digits (a random uint64), never reused. */
export type RaftId = string;

/** No member: no leader known, no vote cast, or a message the driver itself hands in. */
export const NO_RAFT_ID: RaftId = '';

/** Raft thesis 3.4: a logical clock that numbers elections. A safe integer, 0 before the first election. */
export type Term = number;

/** A position in the log, from 1; 0 means "before the first entry". A safe integer. */
export type LogIndex = number;

/** `empty` is the entry a new leader appends to be able to commit (thesis 6.4); it carries no data. */
export type EntryKind = 'normal' | 'conf-change' | 'empty';

export interface Entry {
  readonly term: Term;
  readonly index: LogIndex;
  readonly kind: EntryKind;
  readonly data: Uint8Array;
}

/** What must be on disk before any message that depends on it leaves (thesis 3.8, figure 3.1 "persistent state"). */
export interface HardState {
  readonly term: Term;
  readonly vote: RaftId;
  readonly commit: LogIndex;
}

/** A member that has never heard of any term, vote or commit. */
export const EMPTY_HARD_STATE: HardState = { term: 0, vote: NO_RAFT_ID, commit: 0 };

/** The members at some point of the log. Both lists are sorted by code unit, without duplicates and disjoint. */
export interface ConfState {
  readonly voters: readonly RaftId[];
  readonly learners: readonly RaftId[];
}

/** The configuration of a member that has not joined yet: it never campaigns and waits for a leader to write to it. */
export const EMPTY_CONF_STATE: ConfState = { voters: [], learners: [] };

/**
 * One membership change (thesis 4.1: one server at a time). `context` is opaque to raft: the driver keeps addresses in
 * it.
 */
export interface ConfChange {
  readonly kind: 'add-voter' | 'add-learner' | 'remove';
  readonly member: RaftId;
  readonly context: Uint8Array;
}

/** What a snapshot stands for: everything up to and including `index`. */
export interface SnapshotMeta {
  readonly index: LogIndex;
  readonly term: Term;
  readonly confState: ConfState;
}

interface Envelope {
  readonly from: RaftId;
  readonly to: RaftId;
  readonly term: Term;
}

/** Thesis figure 3.1 AppendEntries; `prevIndex`/`prevTerm` name the entry before `entries`. */
export interface AppendRequest extends Envelope {
  readonly kind: 'append';
  readonly prevIndex: LogIndex;
  readonly prevTerm: Term;
  readonly commit: LogIndex;
  readonly entries: readonly Entry[];
}

/**
 * `index`: last matching index when accepted; when rejected, the rejected `prevIndex`, with a hint where logs may agree
 * (thesis 5.3 of the paper).
 */
export interface AppendResponse extends Envelope {
  readonly kind: 'append-response';
  readonly index: LogIndex;
  readonly rejected: boolean;
  readonly hintIndex: LogIndex;
  readonly hintTerm: Term;
}

/**
 * Carries the leader's commit index (never beyond what the follower is known to hold) and a ReadIndex context to
 * confirm.
 */
export interface Heartbeat extends Envelope {
  readonly kind: 'heartbeat';
  readonly commit: LogIndex;
  readonly readContext: string;
}

export interface HeartbeatResponse extends Envelope {
  readonly kind: 'heartbeat-response';
  readonly readContext: string;
}

/** `transfer` marks an election a leader asked for, which leases and check-quorum must not block (thesis 3.10). */
export interface VoteRequest extends Envelope {
  readonly kind: 'vote' | 'pre-vote';
  readonly lastIndex: LogIndex;
  readonly lastTerm: Term;
  readonly transfer: boolean;
}

interface VoteResponse extends Envelope {
  readonly kind: 'vote-response' | 'pre-vote-response';
  readonly rejected: boolean;
}

/**
 * The follower needs a snapshot. The core only names which; the driver streams the bytes, and tells the leader's core
 * how that ended (`reportSnapshot`). On the receiving side the driver hands this message in once the bytes are durable.
 */
export interface InstallSnapshot extends Envelope {
  readonly kind: 'install-snapshot';
  readonly snapshot: SnapshotMeta;
}

/** Thesis 3.10: stand for election now. */
interface TimeoutNow extends Envelope {
  readonly kind: 'timeout-now';
}

/** A follower forwards a linearizable read to the leader (thesis 6.4). */
interface ReadIndexRequest extends Envelope {
  readonly kind: 'read-index';
  readonly readContext: string;
}

interface ReadIndexResponse extends Envelope {
  readonly kind: 'read-index-response';
  readonly readContext: string;
  readonly index: LogIndex;
}

export type Message =
  | AppendRequest
  | AppendResponse
  | Heartbeat
  | HeartbeatResponse
  | VoteRequest
  | VoteResponse
  | InstallSnapshot
  | TimeoutNow
  | ReadIndexRequest
  | ReadIndexResponse;

export type MessageKind = Message['kind'];

export type RaftRole = 'follower' | 'pre-candidate' | 'candidate' | 'leader';

/** Volatile facts worth telling the shell when they change. */
export interface SoftState {
  readonly leader: RaftId;
  readonly role: RaftRole;
}

/** A confirmed linearizable read: serve it once `index` is applied. */
export interface ReadState {
  readonly readContext: string;
  readonly index: LogIndex;
}

/**
 * One batch of work for the driver, in this order:
 * 1. `messages` marked free of durability needs may leave at once (the leader's appends: thesis 10.2.1);
 * 2. `snapshot`, `entries` and `hardState` are made durable;
 * 3. only then `messagesAfterDurable` leave (votes, append responses: they promise what is on disk);
 * 4. `committed` entries are applied in order; `readStates` are served once applied that far.
 * Then the driver calls `advance`. The core keeps no I/O in flight of its own.
 *
 * Invariant: `committed` entries were durable here before this Ready was made, so 4 never depends on this Ready's 2.
 * Invariant: at most one Ready is outstanding; messages and ticks may be stepped in while it is.
 */
export interface Ready {
  /** Undefined when it is as in the Ready before. */
  readonly softState: SoftState | undefined;
  /** Undefined when it is as in the Ready before. */
  readonly hardState: HardState | undefined;
  /**
   * True when `hardState`'s term or vote changed, or there are `entries` or a `snapshot`: the write must be synced, not
   * only written. Entries are written before the hard state, so that a torn tail never leaves a commit index without
   * its entries.
   */
  readonly mustSync: boolean;
  readonly entries: readonly Entry[];
  readonly snapshot: SnapshotMeta | undefined;
  readonly messages: readonly Message[];
  readonly messagesAfterDurable: readonly Message[];
  readonly committed: readonly Entry[];
  readonly readStates: readonly ReadState[];
}

export type ProposeOutcome =
  | { readonly kind: 'appended'; readonly index: LogIndex; readonly term: Term }
  | { readonly kind: 'not-leader'; readonly leader: RaftId }
  | { readonly kind: 'transferring'; readonly to: RaftId }
  | { readonly kind: 'too-many-uncommitted'; readonly uncommittedBytes: number }
  | { readonly kind: 'conf-change-pending'; readonly index: LogIndex }
  | { readonly kind: 'conf-change-refused'; readonly reason: string };

/**
 * What became of a read: `accepted` promises an answer only while leadership and messages hold, so callers keep a
 * deadline.
 */
export type ReadIndexOutcome = 'accepted' | 'no-leader' | 'too-many-reads';

/**
 * What became of a request to transfer leadership. `started` is given up after one election timeout without success.
 */
export type TransferOutcome = 'started' | 'already-leader' | 'not-leader' | 'not-a-voter';
