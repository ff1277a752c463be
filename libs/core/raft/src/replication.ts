import type { Progress } from './progress.ts';
import type { Raft } from './raft.ts';
import type { Entry, RaftId } from './types.ts';

/** A leader's sending of its log: appends, and snapshots where entries are compacted. */

/**
 * Sends every member what it may get now. Level-triggered: it looks only at where each member stands, so it is called
 * once for each Ready, and all that was proposed or answered since the last one goes out in as few appends as fit.
 */
export function sendAppends(raft: Raft): void {
  if (raft.role !== 'leader') return;
  for (const [id, progress] of raft.progress) {
    if (id === raft.id) continue;
    while (maybeSendAppend(raft, id, progress)) {
      // Until the window is full or the log's end is reached.
    }
  }
}

/**
 * Sends one append or asks for a snapshot if the state and the window allow. Returns whether there may be more to send.
 */
function maybeSendAppend(raft: Raft, to: RaftId, progress: Progress): boolean {
  if (progress.state === 'snapshot' || (progress.state === 'probe' && progress.probeSent)) return false;
  const { log } = raft;
  // Most rounds find a member with all there is.
  if (progress.next > log.lastIndex() && !isEmptyAppendDue(raft, progress)) return false;
  const prevIndex = progress.next - 1;
  const prevTerm = log.term(prevIndex);
  const isCompacted = prevTerm === undefined || progress.next < log.firstIndex();
  if (isCompacted) {
    maybeSendSnapshot(raft, to, progress);
    return false;
  }
  const entries = entriesToSend(raft, progress);
  if (entries.length === 0 && !isEmptyAppendDue(raft, progress)) return false;
  raft.send({ kind: 'append', from: raft.id, to, term: raft.term, prevIndex, prevTerm, commit: log.commit, entries });
  progress.sentCommit = Math.max(progress.sentCommit, Math.min(log.commit, prevIndex + entries.length));
  progress.needsEmptyAppend = false;
  if (progress.state === 'probe') {
    progress.probeSent = true;
    return false;
  }
  if (entries.length === 0) return false;
  progress.next += entries.length;
  progress.inflight.add(entries);
  return true;
}

function entriesToSend(raft: Raft, progress: Progress): readonly Entry[] {
  if (progress.state === 'replicate' && progress.inflight.isFull) return [];
  return raft.log.slice(progress.next, raft.log.lastIndex() + 1, raft.config.maxEntriesBytesPerAppend);
}

/** Without entries an append still probes, tells a new commit index, or shows a follower that something got lost. */
function isEmptyAppendDue(raft: Raft, progress: Progress): boolean {
  if (progress.state === 'probe' || progress.needsEmptyAppend) return true;
  // Members that a change concerns must not wait for its commit; and the leader may be gone right after its own
  // removal.
  const announced = Math.max(raft.announcedCommit, raft.pendingConfIndex);
  return progress.sentCommit < Math.min(raft.log.commit, progress.next - 1, announced);
}

/**
 * What the member needs is compacted: name the snapshot, and let the driver stream it. Members that have not been heard
 * of lately get none, because a stream is dear and would most likely fail; so do those whom the last streams did not
 * help, for a while that doubles.
 */
function maybeSendSnapshot(raft: Raft, to: RaftId, progress: Progress): void {
  if (!progress.recentActive || progress.snapshotWaitTicks > 0) return;
  const snapshot = raft.log.snapshot();
  // The driver has none yet; the LogReader promises one where entries are compacted, so this is only a matter of time.
  if (snapshot === undefined || snapshot.index < progress.next) return;
  raft.send({ kind: 'install-snapshot', from: raft.id, to, term: raft.term, snapshot });
  progress.becomeSnapshot(snapshot.index, raft.config.electionTimeoutTicks);
}
