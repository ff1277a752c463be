import { hearLeader, startCampaign } from './election.ts';
import type { Raft } from './raft.ts';
import { type AppendRequest, type Heartbeat, type InstallSnapshot, type Message, NO_RAFT_ID } from './types.ts';

/** What a follower does with a message of its term. Learners are followers that nobody asks for votes. */
export function stepFollower(raft: Raft, message: Message): void {
  switch (message.kind) {
    case 'append':
    case 'heartbeat':
    case 'install-snapshot':
      // One leader in a term (paper 5.2): another one is broken, and following it could lose data.
      if (raft.leader !== NO_RAFT_ID && raft.leader !== message.from) return;
      hearLeader(raft, message.from);
      followLeader(raft, message);
      return;
    case 'timeout-now':
      if (message.from === raft.leader) startCampaign(raft, 'transfer');
      return;
    case 'read-index-response':
      raft.readStates.push({ readContext: message.readContext, index: message.index });
      return;
    case 'vote':
    case 'pre-vote':
    case 'vote-response':
    case 'pre-vote-response':
    case 'append-response':
    case 'heartbeat-response':
    case 'read-index':
      return;
  }
}

function followLeader(raft: Raft, message: AppendRequest | Heartbeat | InstallSnapshot): void {
  if (message.kind === 'append') followAppend(raft, message);
  else if (message.kind === 'heartbeat') followHeartbeat(raft, message);
  else followSnapshot(raft, message);
}

function followAppend(raft: Raft, message: AppendRequest): void {
  const { log } = raft;
  // What is committed matches any leader's log: skip to where there is something to learn.
  if (message.prevIndex < log.commit) {
    acceptTo(raft, message.from, log.commit);
    return;
  }
  const matched = log.maybeAppend(message.prevIndex, message.prevTerm, message.entries);
  if (matched !== undefined) {
    // Paper figure 2, AppendEntries step 5. Beyond `matched` our log may still differ from the leader's.
    log.commitTo(Math.min(message.commit, matched));
    acceptTo(raft, message.from, matched);
    return;
  }
  const hint = log.lastIndexWithTermAtMost(message.prevIndex, message.prevTerm);
  raft.send({
    kind: 'append-response',
    from: raft.id,
    to: message.from,
    term: raft.term,
    index: message.prevIndex,
    rejected: true,
    hintIndex: hint.index,
    hintTerm: hint.term,
  });
}

function followHeartbeat(raft: Raft, message: Heartbeat): void {
  // The leader names only what we acknowledged; the bound matters if a disk has lost its end.
  raft.log.commitTo(Math.min(message.commit, raft.log.lastIndex()));
  raft.send({
    kind: 'heartbeat-response',
    from: raft.id,
    to: message.from,
    term: raft.term,
    readContext: message.readContext,
  });
}

function followSnapshot(raft: Raft, message: InstallSnapshot): void {
  const { log } = raft;
  const { snapshot } = message;
  if (snapshot.index <= log.commit) {
    acceptTo(raft, message.from, log.commit);
  } else if (log.matches(snapshot.index, snapshot.term)) {
    // Paper figure 13 step 6: the entries are here already, keep them.
    log.commitTo(snapshot.index);
    acceptTo(raft, message.from, snapshot.index);
  } else {
    log.restore(snapshot);
    acceptTo(raft, message.from, snapshot.index);
  }
}

function acceptTo(raft: Raft, leader: string, index: number): void {
  const { id: from, term } = raft;
  raft.send({ kind: 'append-response', from, to: leader, term, index, rejected: false, hintIndex: 0, hintTerm: 0 });
}
