import { assert, compareText } from '@skep/base';
import { advanceCommit } from './commit.ts';
import { assertRaftConfig, type RaftConfig } from './config.ts';
import { answerVoteRequest, countDurableVote, isInLease, tickElection } from './election.ts';
import { RaftLog } from './log.ts';
import type { LogReader } from './log-reader.ts';
import { moveReads } from './leader-reads.ts';
import { isWellFormed } from './message-check.ts';
import { Progress } from './progress.ts';
import { ReadIndexQueue } from './read-index.ts';
import { stepCandidate } from './step-candidate.ts';
import { stepFollower } from './step-follower.ts';
import { stepLeader, tickLeader } from './step-leader.ts';
import {
  type ConfChange,
  type ConfState,
  type Entry,
  type HardState,
  type LogIndex,
  type Message,
  NO_RAFT_ID,
  type RaftId,
  type RaftRole,
  type ReadState,
  type Term,
} from './types.ts';

/**
 * The state of one member and its changes of role. What a member does in each role stands in step-*.ts, elections in
 * election.ts, sending the log in replication.ts; all of them work on this object, and nobody else does.
 *
 * ```
 *            timeout            pre-vote won           won
 * follower ─────────▶ pre-candidate ─────▶ candidate ─────▶ leader
 *    ▲                    │ lost, leader heard │               │ higher term, no quorum, removed
 *    └────────────────────┴────────────────────┴───────────────┘
 * ```
 *
 * Invariant: `term` never decreases; `vote` changes at most once in a term, from nobody to somebody.
 * Invariant: `leader` is this member exactly when `role` is leader.
 * Invariant: `progress` holds, while leading, this member, the members of `confState`, and those that a change takes
 * out until it is applied, so that they get the entry that says so; nothing otherwise.
 */
export class Raft {
  readonly config: RaftConfig;
  readonly id: RaftId;
  readonly log: RaftLog;
  term: Term;
  vote: RaftId;
  leader: RaftId = NO_RAFT_ID;
  role: RaftRole = 'follower';

  /** Leader only, by member id in code unit order, this member included. */
  progress = new Map<RaftId, Progress>();
  /** Candidates only: answers so far. */
  readonly votes = new Map<RaftId, boolean>();
  /** Candidates only: this election was asked for by the old leader. */
  isTransferElection = false;
  /** Leader only: to whom leadership is being handed. */
  transferee: RaftId = NO_RAFT_ID;
  /** Leader only: no membership change is proposed before this index is applied. */
  pendingConfIndex: LogIndex = 0;
  /** Leader only: proposed and not yet handed out for applying. */
  uncommittedBytes = 0;
  /** Followers are to be told of commit indexes up to here by appends of their own. */
  announcedCommit: LogIndex;
  /** Leader only. */
  reads = new ReadIndexQueue();

  /** Since a follower heard its leader, a candidate began, or a leader last checked its quorum. */
  electionElapsedTicks = 0;
  heartbeatElapsedTicks = 0;
  /** When to stand for election: drawn again for each wait, so that split votes do not repeat (paper 5.2). */
  electionDeadlineTicks: number;
  /** The connection to the leader is gone: its lease no longer counts, see `suspectLeader`. */
  isLeaderSuspected = false;

  /** Waiting for the next Ready. */
  readStates: ReadState[] = [];
  messages: Message[] = [];
  messagesAfterDurable: Message[] = [];

  constructor(config: RaftConfig, reader: LogReader, applied: LogIndex) {
    assertRaftConfig(config);
    const { hardState } = reader.initialState();
    this.config = config;
    this.id = config.id;
    this.announcedCommit = config.announcesCommits === 'when-told' ? 0 : Number.POSITIVE_INFINITY;
    this.log = new RaftLog(reader, hardState.commit, applied);
    // A write torn between the entries and the hard state leaves a log of a later term. This member cannot have voted
    // in that term: the vote would have been on disk before the entries.
    this.term = Math.max(hardState.term, this.log.lastTerm());
    this.vote = this.term === hardState.term ? hardState.vote : NO_RAFT_ID;
    this.electionDeadlineTicks = this.drawElectionDeadline();
  }

  get hardState(): HardState {
    return { term: this.term, vote: this.vote, commit: this.log.commit };
  }

  /** The members as of the newest entry of the log, committed or not (thesis 4.1). */
  get confState(): ConfState {
    return this.log.members.current;
  }

  get isVoter(): boolean {
    return this.confState.voters.includes(this.id);
  }

  /** Only voters campaign, and not while a snapshot is about to replace what they know. */
  get isPromotable(): boolean {
    return this.isVoter && this.log.unstable.snapshot === undefined;
  }

  /**
   * Thesis 6.4 and 4.1: a new leader knows the commit index, and may change members, once it committed in its own term.
   */
  get hasCommittedInTerm(): boolean {
    return this.log.term(this.log.commit) === this.term;
  }

  tick(): void {
    if (this.role === 'leader') tickLeader(this);
    else tickElection(this);
  }

  /** Takes one message from another member. Never throws on its content. */
  step(message: Message): void {
    if (message.to !== this.id || !isWellFormed(message)) return;
    if (message.term > this.term && !this.admitHigherTerm(message)) return;
    if (message.term < this.term) {
      this.answerLowerTerm(message);
      return;
    }
    if (message.kind === 'vote' || message.kind === 'pre-vote') answerVoteRequest(this, message);
    else if (this.role === 'leader') stepLeader(this, message);
    else if (this.role === 'follower') stepFollower(this, message);
    else stepCandidate(this, message);
  }

  /**
   * A term above ours: usually we have missed an election and follow it. Not so for pre-votes, which are about a term
   * that may never come, and for candidates while we hear a leader. Returns whether to go on with the message.
   */
  private admitHigherTerm(message: Message): boolean {
    switch (message.kind) {
      case 'pre-vote':
        return message.transfer || !isInLease(this);
      case 'pre-vote-response':
        // A grant names the term we asked about; it does not start it.
        if (!message.rejected) return true;
        break;
      case 'vote':
        if (!message.transfer && isInLease(this)) return false;
        break;
      case 'append':
      case 'heartbeat':
      case 'install-snapshot':
        this.becomeFollower(message.term, message.from);
        return true;
      case 'append-response':
      case 'heartbeat-response':
      case 'vote-response':
      case 'timeout-now':
      case 'read-index':
      case 'read-index-response':
        break;
    }
    this.becomeFollower(message.term, NO_RAFT_ID);
    return true;
  }

  /**
   * A term below ours is out of date and ignored, but two senders must learn that. A leader of an older term would go
   * on while we refuse it: this happens when we raised our term in isolation, or when it was cut off (thesis 9.6). And
   * a pre-candidate would ask forever.
   */
  private answerLowerTerm(message: Message): void {
    if (message.kind === 'append' || message.kind === 'heartbeat') {
      const nothing = { index: 0, rejected: true, hintIndex: 0, hintTerm: 0 } as const;
      this.send({ kind: 'append-response', from: this.id, to: message.from, term: this.term, ...nothing });
    } else if (message.kind === 'pre-vote') {
      this.send({ kind: 'pre-vote-response', from: this.id, to: message.from, term: this.term, rejected: true });
    }
  }

  becomeFollower(term: Term, leader: RaftId): void {
    this.reset(term);
    this.role = 'follower';
    this.leader = leader;
  }

  /** Changes neither term nor vote: that is the point of a pre-vote. */
  becomePreCandidate(): void {
    assert(this.role !== 'leader', 'a leader must not become a candidate');
    this.reset(this.term);
    this.role = 'pre-candidate';
  }

  becomeCandidate(): void {
    assert(this.role !== 'leader', 'a leader must not become a candidate');
    this.reset(this.term + 1);
    this.vote = this.id;
    this.role = 'candidate';
  }

  becomeLeader(): void {
    assert(this.role === 'candidate', `a ${this.role} must not become leader`);
    this.reset(this.term);
    this.role = 'leader';
    this.leader = this.id;
    this.syncProgress();
    // Once this entry is applied, every earlier membership change is, and this leader has committed in its own term:
    // the two conditions for the next change.
    this.pendingConfIndex = this.appendOwn('empty', new Uint8Array(0));
  }

  /** The member's own durable state has moved: `term` and `vote` are on disk, and the log up to its durable index. */
  ownStateDurable(term: Term, vote: RaftId): void {
    if (this.role === 'candidate' && term === this.term && vote === this.id) countDurableVote(this);
    this.noteOwnMatch();
  }

  /** Appends a new entry of this leader's term; nothing is sent yet, so that proposals of one batch share appends. */
  appendOwn(kind: Entry['kind'], data: Uint8Array): LogIndex {
    const index = this.log.lastIndex() + 1;
    this.log.append([{ term: this.term, index, kind, data }]);
    if (kind === 'conf-change') this.membersChanged();
    return index;
  }

  /** A committed change has been applied; returns the members as of it. Who counts was settled by appending it. */
  applyConfChange(change: ConfChange): ConfState {
    const confState = this.log.members.apply(change);
    if (this.role !== 'leader') return confState;
    // Thesis 4.2.2: a leader leads until its own removal is committed, without counting itself, and not longer.
    if (this.isVoter || confState.voters.includes(this.id)) this.membersChanged();
    else this.becomeFollower(this.term, NO_RAFT_ID);
    return confState;
  }

  /** Leader only: from here on others elect, commit and are sent to. */
  private membersChanged(): void {
    this.syncProgress();
    if (!this.confState.voters.includes(this.transferee)) this.transferee = NO_RAFT_ID;
    // A smaller majority may already hold, or have answered, what the larger one did not.
    advanceCommit(this);
    moveReads(this);
  }

  /**
   * Queues a message; those that promise something on disk wait until it is there (see Ready). Callers write out all
   * its fields: V8 builds whatever follows a spread by its slow path.
   */
  send(message: Message): void {
    if (promisesDurability(message)) this.messagesAfterDurable.push(message);
    else this.messages.push(message);
  }

  drawElectionDeadline(): number {
    const { electionTimeoutTicks, random } = this.config;
    return random.nextInt(electionTimeoutTicks, 2 * electionTimeoutTicks);
  }

  private reset(term: Term): void {
    assert(term >= this.term, `term must not go back from ${this.term} to ${term}`);
    if (term !== this.term) {
      this.term = term;
      this.vote = NO_RAFT_ID;
    }
    this.leader = NO_RAFT_ID;
    this.progress = new Map();
    this.votes.clear();
    this.isTransferElection = false;
    this.transferee = NO_RAFT_ID;
    this.pendingConfIndex = 0;
    this.uncommittedBytes = 0;
    this.reads = new ReadIndexQueue();
    this.electionElapsedTicks = 0;
    this.heartbeatElapsedTicks = 0;
    this.electionDeadlineTicks = this.drawElectionDeadline();
    this.isLeaderSuspected = false;
  }

  /** Makes `progress` match the members, keeping what is known of those who stay. */
  private syncProgress(): void {
    const { current, applied } = this.log.members;
    const members = [current, applied].flatMap(({ voters, learners }) => [...voters, ...learners]);
    const { maxInflightAppends, maxInflightBytes = Number.POSITIVE_INFINITY } = this.config;
    const known = this.progress;
    this.progress = new Map();
    for (const id of [...new Set([this.id, ...members])].sort(compareText)) {
      const next = this.log.lastIndex() + 1;
      const progress = known.get(id) ?? new Progress({ next, maxInflightAppends, maxInflightBytes });
      // A new member gets one election timeout before check-quorum counts it as gone.
      if (!known.has(id)) progress.recentActive = true;
      this.progress.set(id, progress);
    }
    this.noteOwnMatch();
  }

  /** Thesis 10.2.1: a leader counts itself only once its entries are on its own disk. */
  private noteOwnMatch(): void {
    if (this.role !== 'leader') return;
    const own = this.progress.get(this.id);
    assert(own !== undefined, 'a leader must know where it stands itself');
    if (own.maybeUpdate(this.log.durableIndex())) advanceCommit(this);
  }
}

/**
 * Votes and acknowledgements promise what is on disk. A vote request does so too: it promises the term, the own vote
 * and the log it names, and a candidate that forgot them could stand again in the same term with a shorter log.
 * Heartbeat answers promise nothing: they only say that no later term is known here.
 */
function promisesDurability(message: Message): boolean {
  switch (message.kind) {
    case 'vote':
    case 'vote-response':
    case 'pre-vote-response':
    case 'append-response':
      return true;
    case 'append':
    case 'heartbeat':
    case 'heartbeat-response':
    case 'pre-vote':
    case 'install-snapshot':
    case 'timeout-now':
    case 'read-index':
    case 'read-index-response':
      return false;
  }
}
