import { encodeMember, type MemberAddress } from '@skep/adapter-manager-state';
import { nextTurn } from '@skep/adapter-system';
import { assertNever, mustExist } from '@skep/base';
import { deepEqual } from '@skep/objects';
import type { RaftTransport, RaftTransportEvents } from '@skep/ports';
import {
  type Entry,
  type HardState,
  type MemoryLog,
  type Message,
  NO_RAFT_ID,
  type RaftConfig,
  type RaftId,
  RawNode,
  type Ready,
  type SoftState,
} from '@skep/raft';
import type { Leadership, ManagerMember } from '../../state/replicated-store.ts';
import type { AppliedState } from './applied-state.ts';
import { CatchUpWatch } from './catch-up-watch.ts';
import { CommitNotices } from './commit-notices.ts';
import { Inbox, type InboxEvent } from './inbox.ts';
import { LeadershipNotifier } from './leadership-notifier.ts';
import {
  COMMITTED_BYTES_PER_READY,
  ELECTION_TIMEOUT_TICKS,
  ENTRIES_BYTES_PER_APPEND,
  HEARTBEAT_TICKS,
  INFLIGHT_APPENDS_MAX,
  INFLIGHT_BYTES_MAX,
  PROPOSAL_BYTES_MAX,
  TAIL_BYTES_MAX,
} from './limits.ts';
import { LogWriter } from './log-writer.ts';
import { isUpToDate, newcomersIn } from './member-choice.ts';
import { RAFT_DEFAULTS, type RaftNodeOptions, type RaftObserver } from './options.ts';
import { Proposals } from './proposals.ts';
import { QuorumWatch } from './quorum-watch.ts';
import { ReadBarriers } from './read-barriers.ts';
import { type ReceivedSnapshot, SnapshotIntake } from './received-snapshot.ts';
import type { RecoveredMember } from './recovered-member.ts';
import { ReplicationErrors } from './replication-errors.ts';
import { Snapshots } from './snapshots.ts';
import { TickPace } from './tick-pace.ts';

/**
 * The one loop that touches the core, but for `stepDown`. Everyone else only puts things where it finds them:
 *
 * ```
 * messages, events ─► Inbox ────┐
 * propose ──────────► Proposals ┼─► step core ─► Ready: send ─► log store ─► send after durable ─► apply ─► advance
 * readBarrier ──────► ReadBarriers            (everything that arrives meanwhile is the next round's batch)
 * ```
 */
export class RaftLoop {
  readonly raftId: RaftId;
  readonly state: AppliedState;
  readonly raw: RawNode;
  readonly transport: RaftTransport;
  readonly inbox: Inbox;
  readonly proposals: Proposals;
  readonly reads: ReadBarriers;
  readonly snapshots: Snapshots;
  readonly errors: ReplicationErrors;
  private readonly options: RaftNodeOptions;
  /** The highest feature level that this program supports. */
  private readonly featureLevel: number;
  private readonly observer: RaftObserver;
  private readonly member: RecoveredMember;
  private readonly log: MemoryLog;
  private readonly writer: LogWriter;
  private readonly commitNotices: CommitNotices;
  private readonly pace: TickPace;
  private readonly memberListeners = new Set<() => void>();
  private readonly quorum = new QuorumWatch();
  private readonly learners = new CatchUpWatch();
  private readonly news: LeadershipNotifier;
  private soft: SoftState = { leader: NO_RAFT_ID, role: 'follower' };
  private hard: HardState;
  private isEnding = false;
  /** A snapshot that has arrived and waits to be installed. */
  private received: ReceivedSnapshot | undefined;

  constructor(options: RaftNodeOptions, member: RecoveredMember, readRunName: string) {
    this.options = options;
    this.featureLevel = options.featureLevel ?? RAFT_DEFAULTS.featureLevel;
    this.observer = options.observer ?? {};
    this.member = member;
    this.raftId = member.raftId;
    this.state = member.state;
    this.log = member.log;
    this.hard = member.hardState;
    this.pace = new TickPace(options.clock, options.tickPeriodMs ?? RAFT_DEFAULTS.tickPeriodMs);
    this.inbox = new Inbox(this.pace);
    this.writer = new LogWriter(member, options.clock, this.observer);
    this.raw = new RawNode(coreConfig(options, member.raftId), member.log, member.state.index);
    this.commitNotices = new CommitNotices({ clock: options.clock, raw: this.raw, inbox: this.inbox });
    this.errors = new ReplicationErrors({
      self: this.raftId,
      leadership: () => this.leadership(),
      members: () => this.members(),
    });
    this.proposals = new Proposals(this.errors, () => this.hasRoom);
    this.reads = new ReadBarriers(readRunName);
    this.snapshots = new Snapshots({
      self: this.raftId,
      state: member.state,
      log: member.log,
      logStore: member.logStore,
      inbox: this.inbox,
      clock: options.clock,
      logger: options.logger,
      observer: this.observer,
      entriesMax: options.snapshotEntries ?? RAFT_DEFAULTS.snapshotEntries,
      bytesMax: options.snapshotBytes ?? RAFT_DEFAULTS.snapshotBytes,
      isLogFull: () => this.isLogFull,
      followers: () => this.raw.status().progress.values(),
      tail: {
        entriesMax: options.tailEntries ?? RAFT_DEFAULTS.tailEntries,
        bytesMax: TAIL_BYTES_MAX,
        catchUpBytesMax: options.catchUpBytes ?? RAFT_DEFAULTS.catchUpBytes,
      },
    });
    this.news = new LeadershipNotifier(this.leadership(), options.logger);
    this.transport = options.createTransport(this.transportEvents(), {
      self: this.raftId,
      selfAddress: options.self.address,
      selfFeatureLevel: this.featureLevel,
      find: (raftId) => this.state.members.get(raftId),
      learn: (members) => this.tellMembers(members),
      hearFrom: (raftId, address) => {
        if (this.state.members.hearFrom(raftId, address)) this.connectPeers();
      },
      introduce: (member) => {
        this.state.members.introduce(member);
        this.connectPeers();
      },
    });
    this.introduceMembers(member.log.entries(member.state.index + 1, member.log.lastIndex() + 1, Number.MAX_VALUE));
    this.connectPeers();
  }

  /** Term, vote and commit index as of the last Ready. */
  get hardState(): HardState {
    return this.hard;
  }

  leadership(): Leadership {
    const { role, leader } = this.soft;
    return {
      role,
      term: this.hard.term,
      leaderRaftId: leader,
      leaderAddress: leader === NO_RAFT_ID ? '' : (this.state.members.get(leader)?.address ?? ''),
      // An entry of the own term is applied: so is everything before it (Raft thesis 6.4).
      isReadyLeader: role === 'leader' && this.state.term === this.hard.term,
      isQuorumLost: leader === NO_RAFT_ID && this.quorum.isLost,
    };
  }

  onLeadershipChange(listener: (leadership: Leadership) => void): () => void {
    return this.news.subscribe(listener);
  }

  onMembersChange(listener: () => void): () => void {
    this.memberListeners.add(listener);
    return () => this.memberListeners.delete(listener);
  }

  members(): readonly ManagerMember[] {
    return this.state.members.list().map(({ raftId, nodeId, address, featureLevel }) => {
      const voter = this.state.confState.voters.includes(raftId);
      const reachable = raftId === this.raftId || this.transport.isConnected(raftId);
      return { raftId, nodeId, address, featureLevel, voter, reachable };
    });
  }

  /** Waits for the next ticks, and hands them to the loop. */
  async tick(signal: AbortSignal): Promise<void> {
    const { role, leader } = this.soft;
    const isLeader = role === 'leader';
    const peerIds = isLeader ? [...this.state.members.peersOf(this.raftId).keys()] : [leader];
    this.inbox.pushTicks(await this.pace.next(this.reads.isEmpty ? peerIds : undefined, isLeader, signal));
  }

  /** Works until `end`. Rejects when the disk fails or an invariant does not hold. */
  async run(): Promise<void> {
    while (!this.isEnding) {
      await this.inbox.wait();
      const hasTicked = this.inbox.ticksWaiting > 0;
      this.takeInbox();
      while (!this.isEnding && this.raw.hasReady()) {
        const ready = this.raw.ready();
        this.beginReady(ready);
        if (ready.mustSync) await this.writer.persist(ready, this.hard, this.received);
        this.finishReady(ready);
        this.settleReceived();
        const isMoreToApply = ready.committed.length > 0 && this.state.index < this.hard.commit;
        // With no disk to wait for, a long log would be applied at one go, and nobody answered meanwhile.
        if (isMoreToApply && !ready.mustSync) await nextTurn();
        this.takeInbox();
      }
      this.settleReceived();
      if ((hasTicked || this.isEnding) && !this.writer.hasWritten(this.hard)) await this.writer.writeCommit(this.hard);
    }
  }

  /** Lets `run` return after the Ready it is working on. */
  end(): void {
    this.isEnding = true;
    this.inbox.wake();
  }

  /** Stops leading, also while the loop waits for the disk. What was not proposed yet may go to the next leader. */
  stepDown(): void {
    this.proposals.stop(this.errors.notLeader());
    this.raw.stepDown();
    this.noteState({ hardState: undefined, softState: { leader: NO_RAFT_ID, role: 'follower' } });
  }

  /** After `run`: tells everyone who waits that nothing more will come, and that this manager does not lead. */
  settleAll(): void {
    this.soft = { leader: NO_RAFT_ID, role: 'follower' };
    this.proposals.stop(this.errors.stopped());
    this.reads.stop(this.errors.stopped());
    for (const event of this.inbox.takeEvents()) {
      if (event.kind === 'snapshot-received') event.snapshot.settle.reject(this.errors.stopped());
    }
    this.received?.settle.reject(this.errors.stopped());
    this.publishLeadership();
  }

  /** Messages before ticks: after a stall the leader's heartbeats must count before the time that has passed. */
  private takeInbox(): void {
    const { raw } = this;
    for (const message of this.inbox.takeMessages()) {
      // Entries that do not fit into memory are dropped like a lost message: the leader sends them again.
      if (this.hasRoom || message.kind !== 'append' || message.entries.length === 0) raw.step(message);
    }
    for (const event of this.inbox.takeEvents()) this.handleEvent(event);
    for (let ticks = this.inbox.takeTicks(); ticks > 0; ticks--) {
      raw.tick();
      this.quorum.tick(this.members());
      this.reads.tick();
      // Without a quorum no read can be confirmed, so all fail now, whatever their deadlines.
      if (this.leadership().isQuorumLost) this.reads.expire(Infinity, () => this.errors.unconfirmedRead());
      this.maybeLeadAlone();
      this.maintainMembers();
      this.publishLeadership();
    }
    if (this.proposals.hasQueued) this.proposals.submit(raw, this.options.clock.monotonicMs());
    if (this.reads.hasGathered) this.reads.submit(raw);
  }

  private get isLogFull(): boolean {
    return this.log.bytes >= (this.options.logBytes ?? RAFT_DEFAULTS.logBytes);
  }

  /**
   * Whether the log in memory may grow: see LOG_BYTES_MAX. Only a snapshot under way is waited for. The next one needs
   * entries that are applied, and to refuse those for its sake would be to wait for ever.
   */
  private get hasRoom(): boolean {
    return !this.isLogFull || !this.snapshots.isSaving;
  }

  private handleEvent(event: InboxEvent): void {
    switch (event.kind) {
      case 'peer-disconnected':
        if (event.peer === this.soft.leader) this.raw.leaderUnreachable();
        this.raw.reportUnreachable(event.peer);
        return;
      case 'messages-dropped':
        this.raw.reportUnreachable(event.peer);
        return;
      case 'snapshot-sent':
        this.raw.reportSnapshot(event.peer, event.outcome);
        return;
      case 'snapshot-received':
        this.received = event.snapshot;
        this.raw.step(event.snapshot.message);
        return;
      case 'task':
        event.run();
        return;
      case 'failed':
        throw event.error;
      default:
        assertNever(event, 'inbox event');
    }
  }

  /** The part of a Ready that comes before the disk write, in the order that the Ready type documents. */
  private beginReady(ready: Ready): void {
    this.noteState(ready);
    // These promise nothing that must be on disk first (thesis 10.2.1: a leader writes while its followers do).
    this.send(ready.messages);
  }

  /** The part of a Ready that comes after the disk write. */
  private finishReady(ready: Ready): void {
    if (ready.entries.length > 0) this.introduceMembers(ready.entries);
    this.send(ready.messagesAfterDurable);
    if (ready.snapshot !== undefined) this.installState(ready.snapshot.index);
    this.applyCommitted(ready);
    for (const readState of ready.readStates) this.reads.confirm(readState);
    this.reads.applied(this.state.index);
    this.raw.advance();
    if (this.soft.role === 'leader') this.commitNotices.note(this.hard.commit);
    this.snapshots.maybeSave();
    this.publishLeadership();
  }

  private noteState({ hardState, softState }: Pick<Ready, 'hardState' | 'softState'>): void {
    const leaderBefore = this.soft.leader;
    if (hardState !== undefined) this.hard = hardState;
    if (softState !== undefined) this.soft = softState;
    this.proposals.keepOnly(this.soft.role === 'leader' ? this.hard.term : undefined);
    if (this.soft.role !== 'leader') this.snapshots.endStreams();
    if (this.soft.leader !== leaderBefore) this.reads.askAgain();
    this.publishLeadership();
  }

  private send(messages: readonly Message[]): void {
    const plain: Message[] = [];
    for (const message of messages) {
      if (message.kind === 'install-snapshot') this.snapshots.send(this.transport, message);
      // Ticks that are taken together make the same heartbeat.
      else if (message.kind !== 'heartbeat' || !plain.some((sent) => deepEqual(sent, message))) plain.push(message);
    }
    if (plain.length > 0) this.transport.send(plain);
  }

  /** A membership change takes effect when it is appended: a new member must be reachable, or it might never commit. */
  private introduceMembers(entries: readonly Entry[]): void {
    const newcomers = newcomersIn(entries);
    if (newcomers.length === 0) return;
    for (const member of newcomers) this.state.members.introduce(member);
    this.connectPeers();
  }

  private installState(index: number): void {
    const received = mustExist(this.received, 'the snapshot that is installed');
    this.options.logger.info('snapshot-installed', { index });
    this.state.replace(received.message.snapshot, received);
    this.connectPeers();
  }

  private applyCommitted(ready: Ready): void {
    for (const entry of ready.committed) {
      const result = this.state.apply(entry, (change) => this.raw.applyConfChange(change));
      if (entry.kind === 'conf-change') {
        this.connectPeers();
        this.options.logger.info('members-changed', { index: entry.index, members: this.state.members.list() });
      }
      if (result !== undefined) this.proposals.applied(entry.index, entry.term, result);
    }
    this.snapshots.note(ready.committed);
  }

  /** The core has decided about a received snapshot by now: installed, or of no use. */
  private settleReceived(): void {
    this.received?.settle.resolve();
    this.received = undefined;
  }

  /** A member alone needs nobody's vote, so it need not wait for a leader that can't exist. */
  private maybeLeadAlone(): void {
    const [first, second] = this.state.confState.voters;
    if (first === this.raftId && second === undefined && this.soft.role === 'follower') this.raw.campaign();
  }

  /** Leader only: keeps what the log says of this member right, and makes voters of learners that have caught up. */
  private maintainMembers(): void {
    if (!this.news.latest.isReadyLeader) return;
    const known = this.state.members.get(this.raftId);
    const own = { address: this.options.self.address, featureLevel: this.featureLevel };
    const hasChanged = known !== undefined && !isUpToDate(known, own);
    const member = hasChanged ? { ...known, ...own } : this.state.members.get(this.learners.tick(this.raw.status()));
    if (member === undefined) return;
    // Refused or pending: the next tick tries again.
    this.raw.proposeConfChange({ kind: 'add-voter', member: member.raftId, context: encodeMember(member) });
  }

  private transportEvents(): RaftTransportEvents {
    const { logStore } = this.member;
    const mustGoOn = (): void => {
      if (this.isEnding) throw this.errors.stopped();
    };
    const intake = new SnapshotIntake({
      logStore,
      view: this.state.store,
      pushEvent: (event) => this.inbox.pushEvent(event),
      mustGoOn,
    });
    return {
      onMessages: (_from, messages) => !this.isEnding && this.inbox.pushMessages(messages),
      onSnapshot: (message, sizeBytes, data) => intake.take(message, sizeBytes, data),
      onPeerDisconnected: (peer) => this.inbox.pushEvent({ kind: 'peer-disconnected', peer }),
      onPeerConnected: () => {},
      onMessagesDropped: (peer) => this.inbox.pushEvent({ kind: 'messages-dropped', peer }),
    };
  }

  private tellMembers(members: readonly MemberAddress[]): void {
    this.state.members.tell(members);
    this.connectPeers();
  }

  private connectPeers(): void {
    this.transport.setPeers(this.state.members.peersOf(this.raftId));
    for (const listener of this.memberListeners) listener();
  }

  private publishLeadership(): void {
    this.news.publish(this.leadership());
  }
}

/** What the driver tells the core at start. */
function coreConfig(options: RaftNodeOptions, id: RaftId): RaftConfig {
  return {
    id,
    electionTimeoutTicks: ELECTION_TIMEOUT_TICKS,
    heartbeatTicks: HEARTBEAT_TICKS,
    maxEntriesBytesPerAppend: ENTRIES_BYTES_PER_APPEND,
    maxInflightAppends: INFLIGHT_APPENDS_MAX,
    maxInflightBytes: INFLIGHT_BYTES_MAX,
    // Callers never meet this limit: Proposals refuses earlier, and also counts what the core has not seen yet.
    maxUncommittedBytes: 2 * PROPOSAL_BYTES_MAX,
    maxCommittedBytesPerReady: COMMITTED_BYTES_PER_READY,
    // See CommitNotices.
    announcesCommits: 'when-told',
    preVote: true,
    checkQuorum: true,
    random: options.random,
  };
}
