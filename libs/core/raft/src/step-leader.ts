import { advanceCommit } from './commit.ts';
import { encodeConfChange, refusalOf } from './conf-change.ts';
import { entryBytes } from './entry-bytes.ts';
import { sendHeartbeats } from './heartbeat.ts';
import { addRead, moveReads } from './leader-reads.ts';
import type { Progress } from './progress.ts';
import { quorumSize } from './quorum.ts';
import type { Raft } from './raft.ts';
import {
  type AppendResponse,
  type ConfChange,
  type Entry,
  type HeartbeatResponse,
  type Message,
  NO_RAFT_ID,
  type ProposeOutcome,
  type RaftId,
  type TransferOutcome,
} from './types.ts';

/** What a leader does with a message of its term. Appends are not sent here but with the next Ready, all at once. */
export function stepLeader(raft: Raft, message: Message): void {
  if (message.kind === 'read-index') {
    addRead(raft, { from: message.from, readContext: message.readContext });
    return;
  }
  const progress = raft.progress.get(message.from);
  // Somebody who is no member, or no longer.
  if (progress === undefined || message.from === raft.id) return;
  if (message.kind === 'append-response') {
    progress.recentActive = true;
    if (message.rejected) appendRejected(raft, progress, message);
    else appendAccepted(raft, progress, message);
  } else if (message.kind === 'heartbeat-response') {
    progress.recentActive = true;
    heartbeatAnswered(raft, progress, message);
  }
}

/**
 * The logs differ before the append. The follower's hint skips its entries of later terms; the leader in turn skips its
 * own entries of terms later than the hint's. So each round trip skips at least one term on one side, and mostly many.
 */
function appendRejected(raft: Raft, progress: Progress, message: AppendResponse): void {
  const hint = raft.log.lastIndexWithTermAtMost(message.hintIndex, message.hintTerm);
  // A hint before our first entry must not be lifted to it: such a follower needs the snapshot.
  progress.maybeDecreaseTo(message.index, Math.min(hint.index, message.hintIndex));
}

function appendAccepted(raft: Raft, progress: Progress, message: AppendResponse): void {
  // A follower cannot hold what we never sent.
  if (message.index > raft.log.lastIndex()) return;
  const hasAdvanced = progress.maybeUpdate(message.index);
  if (progress.state === 'probe' && (hasAdvanced || message.index === progress.match)) progress.becomeReplicate();
  // Caught up to the log again, by the snapshot or otherwise: no need to wait for the driver's report.
  if (progress.state === 'snapshot' && progress.match + 1 >= raft.log.firstIndex()) progress.becomeReplicate();
  if (progress.state === 'replicate') progress.inflight.freeTo(message.index);
  if (!hasAdvanced) return;
  advanceCommit(raft);
  if (message.from === raft.transferee && progress.match === raft.log.lastIndex()) sendTimeoutNow(raft);
}

function heartbeatAnswered(raft: Raft, progress: Progress, message: HeartbeatResponse): void {
  // Messages get through: a lost probe is repeated, and a lost append found out by an empty one after it.
  progress.probeSent = false;
  if (progress.state === 'replicate' && progress.match < raft.log.lastIndex()) progress.needsEmptyAppend = true;
  raft.reads.answered(message.from, message.readContext);
  moveReads(raft);
  // The first order may be lost, or have come before the member had applied a membership change.
  if (message.from === raft.transferee && progress.match === raft.log.lastIndex()) sendTimeoutNow(raft);
}

export function tickLeader(raft: Raft): void {
  raft.electionElapsedTicks += 1;
  raft.heartbeatElapsedTicks += 1;
  for (const progress of raft.progress.values()) {
    if (progress.snapshotWaitTicks > 0) progress.snapshotWaitTicks -= 1;
  }
  if (raft.electionElapsedTicks >= raft.config.electionTimeoutTicks) {
    raft.electionElapsedTicks = 0;
    // Thesis 3.10: a transfer that takes an election timeout has failed, and proposals are taken again.
    raft.transferee = NO_RAFT_ID;
    if (raft.config.checkQuorum && !takeQuorumActivity(raft)) {
      raft.becomeFollower(raft.term, NO_RAFT_ID);
      return;
    }
  }
  if (raft.heartbeatElapsedTicks >= raft.config.heartbeatTicks) {
    raft.heartbeatElapsedTicks = 0;
    if (raft.reads.hasWaiting && raft.hasCommittedInTerm) raft.reads.openRound(raft.log.commit);
    sendHeartbeats(raft);
  }
}

/** Thesis 6.2: whether a majority was heard of since the last time; starts the next period. */
function takeQuorumActivity(raft: Raft): boolean {
  let active = 0;
  for (const voter of raft.confState.voters) {
    if (voter === raft.id || raft.progress.get(voter)?.recentActive === true) active += 1;
  }
  for (const progress of raft.progress.values()) progress.recentActive = false;
  return active >= quorumSize(raft.confState.voters.length);
}

/** Appends one proposal if this member leads and has room. Pure bookkeeping: the entry leaves with the next Ready. */
export function propose(raft: Raft, kind: Entry['kind'], data: Uint8Array): ProposeOutcome {
  if (raft.role !== 'leader') return { kind: 'not-leader', leader: raft.leader };
  if (raft.transferee !== NO_RAFT_ID) return { kind: 'transferring', to: raft.transferee };
  const bytes = entryBytes({ term: raft.term, index: 0, kind, data });
  const isOverLimit = raft.uncommittedBytes + bytes > raft.config.maxUncommittedBytes;
  // One entry is always taken, or one larger than the limit never could be.
  if (raft.uncommittedBytes > 0 && isOverLimit) {
    return { kind: 'too-many-uncommitted', uncommittedBytes: raft.uncommittedBytes };
  }
  raft.uncommittedBytes += bytes;
  const index = raft.appendOwn(kind, data);
  return { kind: 'appended', index, term: raft.term };
}

/**
 * Proposes a membership change, one at a time; it counts from here on. Refused while an earlier one may not be applied,
 * and until this leader has committed an entry of its own term: without that, two leaders' changes could form disjoint
 * majorities.
 */
export function proposeConfChange(raft: Raft, change: ConfChange): ProposeOutcome {
  if (raft.role !== 'leader') return { kind: 'not-leader', leader: raft.leader };
  const reason = refusalOf(raft.confState, change);
  if (reason !== undefined) return { kind: 'conf-change-refused', reason };
  if (raft.pendingConfIndex > raft.log.applied) return { kind: 'conf-change-pending', index: raft.pendingConfIndex };
  const outcome = propose(raft, 'conf-change', encodeConfChange(change));
  if (outcome.kind === 'appended') raft.pendingConfIndex = outcome.index;
  return outcome;
}

/** Hands leadership to a voter that is, or is brought, up to date (thesis 3.10). */
export function transferLeadership(raft: Raft, to: RaftId): TransferOutcome {
  if (raft.role !== 'leader') return 'not-leader';
  if (to === raft.id) return 'already-leader';
  const progress = raft.progress.get(to);
  if (progress === undefined || !raft.confState.voters.includes(to)) return 'not-a-voter';
  if (raft.transferee === to) return 'started';
  raft.transferee = to;
  // The transfer gets one full election timeout.
  raft.electionElapsedTicks = 0;
  if (progress.match === raft.log.lastIndex()) sendTimeoutNow(raft);
  return 'started';
}

function sendTimeoutNow(raft: Raft): void {
  raft.send({ kind: 'timeout-now', from: raft.id, to: raft.transferee, term: raft.term });
}
