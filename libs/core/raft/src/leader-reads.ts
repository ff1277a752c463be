import { sendHeartbeats } from './heartbeat.ts';
import type { Raft } from './raft.ts';
import type { PendingRead } from './read-index.ts';

/** Takes a linearizable read; returns false when too many wait. */
export function addRead(raft: Raft, read: PendingRead): boolean {
  if (!raft.reads.add(read)) return false;
  moveReads(raft);
  return true;
}

/**
 * Opens a round when none is open, and answers what is confirmed. Before the first commit of the term a leader does not
 * know which entries are committed, so reads wait (thesis 6.4 step 1).
 */
export function moveReads(raft: Raft): void {
  const { reads } = raft;
  if (!reads.hasOpenRound && !reads.hasWaiting) return;
  while (raft.hasCommittedInTerm) {
    for (const { from, readContext, index } of reads.takeConfirmed(raft.confState.voters, raft.id)) {
      if (from === raft.id) raft.readStates.push({ readContext, index });
      else raft.send({ kind: 'read-index-response', from: raft.id, to: from, term: raft.term, readContext, index });
    }
    if (reads.hasOpenRound || !reads.hasWaiting) return;
    reads.openRound(raft.log.commit);
    sendHeartbeats(raft);
  }
}
