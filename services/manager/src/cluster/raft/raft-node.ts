import { DATA_KEY_BYTES, hasMemberFile, keyCheckOf, NodeFileSystem } from '@skep/adapter-log-store';
import { type CapturedState, encodeTransactionEntry, type MemberAddress } from '@skep/adapter-manager-state';
import { assert, mustExist } from '@skep/base';
import type { Runnable } from '@skep/ports';
import { type ConfChange, NO_RAFT_ID, type RaftId, type RaftStatus, type SnapshotMeta } from '@skep/raft';
import {
  type ApplyOutcome,
  type Change,
  type CommitEvent,
  type StoreView,
  ObjectSizes,
  toTransaction,
} from '@skep/store';
import {
  type Leadership,
  type ManagerMember,
  type RaftPosition,
  type ReplicatedStore,
  ReplicationError,
} from '../../state/replicated-store.ts';
import { HAND_OVER_TIMEOUT_MS, STEP_DOWN_TICKS } from './limits.ts';
import { canBeReplaced, chooseSuccessor } from './member-choice.ts';
import { type MemberFile, readMemberFile, writeMemberFile } from './member-file.ts';
import { RAFT_DEFAULTS, type RaftNodeOptions, type RaftObserver } from './options.ts';
import type { ProposalResult, ProposedEntry } from './proposals.ts';
import { RaftLoop } from './raft-loop.ts';
import { type RecoveredMember, raftDirectoryOf, recoverMember } from './recovered-member.ts';
import { openSealedDirectory } from './sealed-log-store.ts';

/**
 * A manager's member of the consensus group: drives the raft core with the disk, the network and the clock (RaftLoop),
 * and applies what is committed to the store.
 *
 * Made by `bootstrap`, `join` or `open`, each of which has read the disk when it resolves; `run` then takes part until
 * its signal aborts, and hands leadership over before it returns. It rejects when the disk fails or an invariant does
 * not hold: the process must stop then.
 */
export class RaftNode implements ReplicatedStore, Runnable {
  readonly name = 'raft';
  readonly raftId: RaftId;
  /** Awaited while the previous data key is still on disk, for other files that it encrypts. */
  onDataKeyRotated: () => Promise<void> = () => Promise.resolve();
  private readonly options: RaftNodeOptions;
  private readonly observer: RaftObserver;
  private readonly member: RecoveredMember;
  private readonly loop: RaftLoop;
  private readonly sizes: ObjectSizes;
  private phase: 'opened' | 'running' | 'stopped' = 'opened';
  /** Aborts when the loop has ended, for whatever reason. */
  private readonly ended = new AbortController();

  /** Whether this machine was ever made a raft member; else it has to be bootstrapped or to join. */
  static async isMember(stateDirectory: string): Promise<boolean> {
    return hasMemberFile(new NodeFileSystem(), raftDirectoryOf(stateDirectory));
  }

  /** Begins a new cluster with this machine as its only member. */
  static async bootstrap(options: RaftNodeOptions): Promise<RaftNode> {
    const raftId = newRaftId(options);
    const { featureLevel = RAFT_DEFAULTS.featureLevel } = options;
    return RaftNode.openAs(options, {
      raftId,
      origin: 'bootstrapped',
      members: [{ ...options.self, raftId, featureLevel }],
    });
  }

  /** Takes part for the first time, as the member that the leader has added (see membership.ts). */
  static async join(
    options: RaftNodeOptions,
    joined: { readonly raftId: RaftId; readonly members: readonly MemberAddress[] },
  ): Promise<RaftNode> {
    return RaftNode.openAs(options, { raftId: joined.raftId, origin: 'joined', members: joined.members });
  }

  /** Goes on as the member this machine is. */
  static async open(options: RaftNodeOptions): Promise<RaftNode> {
    const directory = await openSealedDirectory(raftDirectoryOf(options.stateDirectory), options);
    const member = mustExist(await readMemberFile(directory), `the raft membership in ${directory.raftDirectory}`);
    return new RaftNode(options, await recoverMember(options, member));
  }

  private static async openAs(options: RaftNodeOptions, member: MemberFile): Promise<RaftNode> {
    const directory = await openSealedDirectory(raftDirectoryOf(options.stateDirectory), options);
    const { fileSystem, raftDirectory } = directory;
    const isMember = await hasMemberFile(fileSystem, raftDirectory);
    assert(!isMember, `the machine of ${raftDirectory} must not be a member yet`);
    await writeMemberFile(directory, member);
    return new RaftNode(options, await recoverMember(options, member));
  }

  private constructor(options: RaftNodeOptions, member: RecoveredMember) {
    this.options = options;
    this.observer = options.observer ?? {};
    this.member = member;
    this.raftId = member.raftId;
    this.loop = new RaftLoop(options, member, newRaftId(options));
    this.sizes = new ObjectSizes(this.view);
  }

  get view(): StoreView {
    return this.loop.state.store;
  }

  async propose(change: Change, options: { readonly deadlineMs: number }): Promise<ApplyOutcome> {
    const { clock } = this.options;
    const startedMs = clock.monotonicMs();
    try {
      this.mustLead();
      const transaction = toTransaction(this.view, change, clock.wallTimeMs());
      const { data, text } = encodeTransactionEntry(transaction);
      const oversize = this.sizes.findOversize(change, transaction, text);
      if (oversize !== undefined) throw new ReplicationError('too-large', oversize);
      const result = await this.enqueue({ kind: 'transaction', data }, startedMs + options.deadlineMs);
      assert(isApplyOutcome(result), `a transaction must not end as ${result.kind}`);
      if (result.kind === 'applied') this.sizes.noteApplied(transaction, text, result.commit.versionIndex);
      const durationMs = clock.monotonicMs() - startedMs;
      this.observer.observeProposal?.(durationMs, result.kind === 'applied' ? 'applied' : 'conflict');
      return result;
    } catch (error) {
      this.observer.observeProposal?.(clock.monotonicMs() - startedMs, 'failed');
      throw error;
    }
  }

  /**
   * Changes the membership and resolves when the change is applied here. Waits for another change to be applied first.
   * Rejects like `propose`; also with `no-quorum` when the core refuses the change (the last voter must stay) or when a
   * removal would leave no majority that can be reached. `isOfMember`: it is about one who is a member, and is refused
   * when that is no longer so.
   */
  async changeMembers(
    change: ConfChange,
    options: { readonly deadlineMs: number; readonly isOfMember?: boolean },
  ): Promise<void> {
    const { clock } = this.options;
    const { deadlineMs, isOfMember = false } = options;
    const deadlineAtMs = clock.monotonicMs() + deadlineMs;
    for (;;) {
      this.mustLead();
      const result = await this.enqueue({ kind: 'conf-change', change, isOfMember }, deadlineAtMs);
      if (result.kind === 'members-changed') return;
      if (result.kind === 'conf-change-refused') {
        throw new ReplicationError('no-quorum', `Cannot change the Raft membership: ${result.reason}.`);
      }
      if (clock.monotonicMs() >= deadlineAtMs) throw this.loop.errors.overloaded('another membership change');
      await clock.sleep(this.tickPeriodMs, this.ended.signal);
    }
  }

  async readBarrier(options: { readonly deadlineMs: number }): Promise<void> {
    const { reads, inbox, errors } = this.loop;
    if (this.phase === 'stopped') throw errors.stopped();
    const deadlineAtMs = this.options.clock.monotonicMs() + options.deadlineMs;
    const done = reads.add(deadlineAtMs, () => errors.overloaded('read barriers'));
    inbox.wake();
    await done;
  }

  subscribe(listener: (commit: CommitEvent) => void): () => void {
    return this.loop.state.subscribe(listener);
  }

  leadership(): Leadership {
    return this.loop.leadership();
  }

  onLeadershipChange(listener: (leadership: Leadership) => void): () => void {
    return this.loop.onLeadershipChange(listener);
  }

  onMembersChange(listener: () => void): () => void {
    return this.loop.onMembersChange(listener);
  }

  members(): readonly ManagerMember[] {
    return this.loop.members();
  }

  position(): RaftPosition {
    const { term, commit } = this.loop.hardState;
    return { term, commitIndex: commit, appliedIndex: this.loop.state.index };
  }

  /** Captures the applied state as of one log index. It is cheap, and unaffected by what is applied later. */
  captureState(): { readonly meta: SnapshotMeta; readonly state: CapturedState } {
    return this.loop.state.capture();
  }

  /**
   * Seals the log and its snapshots with a new key from here on, and takes a snapshot, so that little is left that
   * needs an earlier one. Returns what tells the key from others, and the files that are still sealed with earlier
   * ones. One at a time. Rejects when the manager stops.
   */
  async rotateDataKey(): Promise<{ readonly keyCheck: Uint8Array; readonly filesOfEarlierKeys: readonly string[] }> {
    const { loop, options } = this;
    const { logStore } = this.member;
    if (this.phase !== 'running') throw loop.errors.stopped();
    const dataKey = options.random.bytes(DATA_KEY_BYTES);
    const keyCheck = keyCheckOf(dataKey);
    await logStore.rotateDataKey(dataKey);
    options.logger.info('data-key-rotated', { keyCheck: Buffer.from(keyCheck).toString('hex') });
    await this.onDataKeyRotated();
    await loop.snapshots.saveNow();
    return { keyCheck, filesOfEarlierKeys: await logStore.filesOfEarlierKeys() };
  }

  /** What the core knows, for diagnosis. */
  status(): RaftStatus {
    return this.loop.raw.status();
  }

  /**
   * Hands leadership to another voter that is there to take it; does nothing when there is none. Bounded by a second.
   */
  async giveUpLeadership(): Promise<void> {
    if (this.phase === 'running') await this.handOver();
  }

  async run(signal: AbortSignal): Promise<void> {
    assert(this.phase === 'opened', 'a raft node runs once');
    this.phase = 'running';
    const looping = this.loop.run().finally(() => this.ended.abort());
    const ticking = this.tick();
    try {
      await Promise.race([looping, aborted(signal)]);
      await this.handOver();
      this.phase = 'stopped';
      this.loop.end();
      await looping;
    } finally {
      this.phase = 'stopped';
      this.loop.settleAll();
      // After a failure, nothing else ends the wait for a tick.
      this.loop.end();
      await ticking;
      await this.loop.transport.close();
      await this.loop.snapshots.stop();
      await this.member.logStore.close();
    }
  }

  private get tickPeriodMs(): number {
    return this.options.tickPeriodMs ?? RAFT_DEFAULTS.tickPeriodMs;
  }

  private async tick(): Promise<void> {
    while (!this.ended.signal.aborted) {
      await this.loop.tick(this.ended.signal);
      this.expireWaiting();
      this.maybeStepDown();
    }
  }

  /** Rejects the waiting calls whose deadlines have passed, even while the loop itself is blocked. */
  private expireWaiting(): void {
    const { proposals, reads, errors } = this.loop;
    const nowMs = this.options.clock.monotonicMs();
    proposals.expire(nowMs);
    reads.expire(nowMs, () => errors.unconfirmedRead());
  }

  /**
   * A leader whose disk hangs sends no heartbeats, so the others elect another. It steps down, because it cannot hear
   * of that new leader until the disk responds again.
   */
  private maybeStepDown(): void {
    const { loop } = this;
    const { ticksWaiting } = loop.inbox;
    if (ticksWaiting < STEP_DOWN_TICKS || loop.leadership().role !== 'leader') return;
    // Alone, or as one of two, it is the only leader there can be.
    if (!canBeReplaced(loop.raw.status())) return;
    this.options.logger.warn('leader-disk-hangs', { waitedMs: ticksWaiting * this.tickPeriodMs });
    loop.stepDown();
  }

  /**
   * A leader that stops on purpose costs no election timeout. Ends once the new leader is known here: writes that were
   * refused meanwhile go there.
   */
  private async handOver(): Promise<void> {
    const { loop } = this;
    if (loop.leadership().role !== 'leader') return;
    const successor = chooseSuccessor(loop.raw.status(), (id) => loop.transport.isConnected(id));
    if (successor === undefined) return;
    this.options.logger.info('leadership-handing-over', { to: successor });
    const done = new AbortController();
    const unsubscribe = loop.onLeadershipChange(({ leaderRaftId }) => {
      if (leaderRaftId !== NO_RAFT_ID && leaderRaftId !== this.raftId) done.abort();
    });
    loop.inbox.pushEvent({ kind: 'task', run: () => void loop.raw.transferLeadership(successor) });
    await this.options.clock.sleep(HAND_OVER_TIMEOUT_MS, AbortSignal.any([done.signal, this.ended.signal]));
    unsubscribe();
  }

  private enqueue(entry: ProposedEntry, deadlineAtMs: number): Promise<ProposalResult> {
    const done = this.loop.proposals.add(entry, deadlineAtMs);
    this.loop.inbox.wake();
    return done;
  }

  private mustLead(): void {
    if (this.phase === 'stopped') throw this.loop.errors.stopped();
    if (this.loop.leadership().role !== 'leader') throw this.loop.errors.notLeader();
  }
}

/** 64 random bits: never reused, see RaftId. */
function newRaftId(options: Pick<RaftNodeOptions, 'random'>): RaftId {
  return Buffer.from(options.random.bytes(8)).toString('hex');
}

function isApplyOutcome(result: ProposalResult): result is ApplyOutcome {
  return result.kind === 'applied' || result.kind === 'conflict' || result.kind === 'name-taken';
}

function aborted(signal: AbortSignal): Promise<void> {
  const { promise, resolve } = Promise.withResolvers<void>();
  if (signal.aborted) resolve();
  else signal.addEventListener('abort', () => resolve(), { once: true });
  return promise;
}
