import { assert } from '@skep/base';
import { DEFAULT_COMMITTED_BYTES_PER_READY, type RaftConfig } from './config.ts';
import { startCampaign, suspectLeader } from './election.ts';
import { entryBytes } from './entry-bytes.ts';
import { addRead } from './leader-reads.ts';
import type { LogReader } from './log-reader.ts';
import { Raft } from './raft.ts';
import { sendAppends } from './replication.ts';
import { type RaftStatus, statusOf } from './status.ts';
import { propose, proposeConfChange, transferLeadership } from './step-leader.ts';
import {
  type ConfChange,
  type ConfState,
  type Entry,
  type HardState,
  type InstallSnapshot,
  type LogIndex,
  type Message,
  NO_RAFT_ID,
  type ProposeOutcome,
  type RaftId,
  type ReadIndexOutcome,
  type Ready,
  type SoftState,
  type TransferOutcome,
} from './types.ts';

/**
 * What the driver holds: one member of the consensus group, as a synchronous state machine. The driver tells it of time
 * (`tick`), messages (`step`) and requests (`propose`, ...), and then works off what `ready` returns:
 *
 * ```
 * while (node.hasReady()) {
 *   const ready = node.ready();
 *   send(ready.messages);
 *   if anything to save: write snapshot, entries, then hardState; sync if ready.mustSync; mirror it in the LogReader
 *   send(ready.messagesAfterDurable);
 *   install ready.snapshot; apply ready.committed, calling applyConfChange for each 'conf-change' entry
 *   serve ready.readStates as soon as their index is applied
 *   node.advance();
 * }
 * ```
 *
 * The driver may await in between and step further messages, ticks and proposals meanwhile; they show in the next
 * Ready. After an error in the middle the member must stop: what is on disk and what is assumed here would differ.
 *
 * Restart: open the same log with `applied` = the index the state machine has been restored to (its snapshot's index, 0
 * without one) and the LogReader's `initialState` as of that index. Committed entries after it come again.
 *
 * Invariant: at most one Ready is outstanding between `ready` and `advance`.
 */
export class RawNode {
  private readonly raft: Raft;
  private readonly log: LogReader;
  private lastSoftState: SoftState;
  private lastHardState: HardState;
  private outstanding: Outstanding | undefined;
  /** A snapshot that came while a Ready was outstanding, see `step`. */
  private heldSnapshot: InstallSnapshot | undefined;

  constructor(config: RaftConfig, log: LogReader, applied: LogIndex) {
    this.log = log;
    this.raft = new Raft(config, log, applied);
    this.lastSoftState = this.softState();
    this.lastHardState = log.initialState().hardState;
  }

  /** One unit of the driver's time has passed. */
  tick(): void {
    this.raft.tick();
  }

  /**
   * Takes a message from another member. What is out of date, malformed, or not for this member is ignored like a lost
   * message; nothing in it makes this throw.
   */
  step(message: Message): void {
    // A snapshot replaces the members. Entries that the driver is just applying must not change the members after it.
    if (message.kind === 'install-snapshot' && this.outstanding !== undefined) this.heldSnapshot = message;
    else this.raft.step(message);
  }

  /** Stands for election now, if this member may: for operators and tests, elections need no help. */
  campaign(): void {
    startCampaign(this.raft, 'normal');
  }

  /**
   * Appends `data` to the log if this member leads. `appended` is not committed yet: the proposal has succeeded when an
   * entry of that index *and* term comes back in `committed`, and failed when that index comes back with another term.
   * The bytes are kept, not copied.
   */
  propose(data: Uint8Array): ProposeOutcome {
    return propose(this.raft, 'normal', data);
  }

  /** Like `propose`, for a membership change; `conf-change-pending` names the index to wait for. */
  proposeConfChange(change: ConfChange): ProposeOutcome {
    return proposeConfChange(this.raft, change);
  }

  /** The driver applies a committed `conf-change` entry (see `decodeConfChange`); returns the members as of it. */
  applyConfChange(change: ConfChange): ConfState {
    return this.raft.applyConfChange(change);
  }

  /**
   * Asks for a linearizable read (thesis 6.4), here or through the leader. A ReadState with this context comes in a
   * later Ready, or never if leadership or a message is lost: the caller keeps a deadline and asks again, with a new
   * context. Contexts must be unique at this member. Reads asked for together share one round of heartbeats.
   */
  readIndex(readContext: string): ReadIndexOutcome {
    const { raft } = this;
    if (raft.role === 'leader') {
      return addRead(raft, { from: raft.id, readContext }) ? 'accepted' : 'too-many-reads';
    }
    if (raft.leader === NO_RAFT_ID) return 'no-leader';
    raft.send({ kind: 'read-index', from: raft.id, to: raft.leader, term: raft.term, readContext });
    return 'accepted';
  }

  /**
   * Followers that do not know of the commit index up to `index` yet are told with the next Ready, though there may be
   * no entries for them. For drivers that chose to say when (see RaftConfig).
   */
  announceCommit(index: LogIndex): void {
    this.raft.announcedCommit = Math.max(this.raft.announcedCommit, index);
  }

  /** Hands leadership to `to`; proposals are refused until that succeeds or an election timeout has passed. */
  transferLeadership(to: RaftId): TransferOutcome {
    return transferLeadership(this.raft, to);
  }

  /**
   * Stops leading, with nobody in its place: for a driver that could send nothing for so long that the others have
   * given this leader up. It must be elected to lead again.
   */
  stepDown(): void {
    const { raft } = this;
    if (raft.role === 'leader') raft.becomeFollower(raft.term, NO_RAFT_ID);
  }

  /** The transport could not deliver to `id`: appends in flight are taken for lost, and it is probed again. */
  reportUnreachable(id: RaftId): void {
    const progress = this.raft.progress.get(id);
    if (progress?.state === 'replicate') progress.becomeProbe();
  }

  /**
   * How streaming the snapshot of an `install-snapshot` message to `id` ended. The driver owes exactly one report for
   * each such message: nothing else is sent to that member before (unless it catches up by itself). Tries that do not
   * help the member wait longer each time, see `Progress.becomeSnapshot`.
   */
  reportSnapshot(id: RaftId, outcome: 'finished' | 'failed'): void {
    const progress = this.raft.progress.get(id);
    if (progress?.state !== 'snapshot') return;
    if (outcome === 'failed') {
      progress.snapshotFailed(this.raft.config.electionTimeoutTicks);
    } else {
      progress.becomeProbe();
      // Its answer is on the way and says more than a probe could find out; a heartbeat's answer goes on if it is lost.
      progress.probeSent = true;
    }
  }

  /**
   * The connection to the leader has closed: a follower looks for a new one at once, or after a few ticks (by rank).
   */
  leaderUnreachable(): void {
    suspectLeader(this.raft);
  }

  /** Whether `ready` would return anything to do; false while a Ready is outstanding. */
  hasReady(): boolean {
    if (this.outstanding !== undefined) return false;
    const { raft } = this;
    sendAppends(raft);
    return (
      raft.messages.length > 0 ||
      raft.messagesAfterDurable.length > 0 ||
      raft.readStates.length > 0 ||
      !raft.log.unstable.isEmpty ||
      raft.log.unstable.snapshot !== undefined ||
      raft.log.hasNextCommitted() ||
      !sameHardState(raft.hardState, this.lastHardState) ||
      !sameSoftState(this.softState(), this.lastSoftState)
    );
  }

  /** Everything to do now, in the order that Ready tells. Nothing is copied out twice: `advance` must follow. */
  ready(): Ready {
    assert(this.outstanding === undefined, 'the Ready before must be advanced first');
    const { raft } = this;
    sendAppends(raft);
    const softState = this.softState();
    const { hardState } = raft;
    const entries = raft.log.unstable.entries();
    const { snapshot } = raft.log.unstable;
    const committed = raft.log.nextCommitted(
      raft.config.maxCommittedBytesPerReady ?? DEFAULT_COMMITTED_BYTES_PER_READY,
    );
    const { term, vote } = this.lastHardState;
    const mustSync = hardState.term !== term || hardState.vote !== vote || entries.length > 0 || snapshot !== undefined;
    const ready: Ready = {
      mustSync,
      entries,
      committed,
      messages: raft.messages,
      messagesAfterDurable: raft.messagesAfterDurable,
      readStates: raft.readStates,
      softState: sameSoftState(softState, this.lastSoftState) ? undefined : softState,
      hardState: sameHardState(hardState, this.lastHardState) ? undefined : hardState,
      snapshot,
    };
    raft.messages = [];
    raft.messagesAfterDurable = [];
    raft.readStates = [];
    raft.uncommittedBytes = Math.max(0, raft.uncommittedBytes - ownProposalBytes(committed, raft.term));
    this.lastSoftState = softState;
    this.lastHardState = hardState;
    this.outstanding = {
      hardState,
      lastEntry: entries.at(-1),
      snapshotIndex: snapshot?.index,
      appliedTo: committed.at(-1)?.index ?? snapshot?.index,
    };
    return ready;
  }

  /** The outstanding Ready is durable, sent and applied. */
  advance(): void {
    const done = this.outstanding;
    assert(done !== undefined, 'there must be a Ready to advance');
    this.outstanding = undefined;
    const { raft } = this;
    const { log } = raft;
    if (done.snapshotIndex !== undefined) log.unstable.stableSnapshotTo(done.snapshotIndex);
    if (done.lastEntry !== undefined) log.unstable.stableTo(done.lastEntry.index, done.lastEntry.term);
    assert(
      this.log.lastIndex() >= log.durableIndex(),
      () => `the LogReader ends at ${this.log.lastIndex()}, before entry ${log.durableIndex()} that should be durable`,
    );
    if (done.appliedTo !== undefined) log.appliedTo(done.appliedTo);
    raft.ownStateDurable(done.hardState.term, done.hardState.vote);
    const held = this.heldSnapshot;
    this.heldSnapshot = undefined;
    if (held !== undefined) raft.step(held);
  }

  status(): RaftStatus {
    return statusOf(this.raft);
  }

  private softState(): SoftState {
    return { leader: this.raft.leader, role: this.raft.role };
  }
}

/** What `advance` may take for done. */
interface Outstanding {
  readonly hardState: HardState;
  readonly lastEntry: Entry | undefined;
  readonly snapshotIndex: LogIndex | undefined;
  readonly appliedTo: LogIndex | undefined;
}

/** Only what this leader proposed was counted: entries of its term, without the empty one. */
function ownProposalBytes(committed: readonly Entry[], term: number): number {
  let bytes = 0;
  for (const entry of committed) {
    if (entry.term === term && entry.kind !== 'empty') bytes += entryBytes(entry);
  }
  return bytes;
}

function sameHardState(a: HardState, b: HardState): boolean {
  return a.term === b.term && a.vote === b.vote && a.commit === b.commit;
}

function sameSoftState(a: SoftState, b: SoftState): boolean {
  return a.leader === b.leader && a.role === b.role;
}
