import type { Raft } from './raft.ts';
import { voteResult } from './quorum.ts';
import { NO_RAFT_ID, type RaftId, type VoteRequest } from './types.ts';

/** Elections: paper 5.2 and 5.4.1, thesis 3.10 (transfer), 4.2.3 (disruption) and 9.6 (pre-vote). */

export type CampaignKind = 'normal' | 'transfer';

/** A follower's, pre-candidate's or candidate's clock. */
export function tickElection(raft: Raft): void {
  raft.electionElapsedTicks += 1;
  const isOver = raft.electionElapsedTicks >= raft.electionDeadlineTicks;
  if (!raft.isPromotable) {
    // It can do nothing about a silent leader but no longer believe in it: one that was left out hears of none again.
    if (isOver && raft.leader !== NO_RAFT_ID) raft.becomeFollower(raft.term, NO_RAFT_ID);
    return;
  }
  if (isOver) {
    startCampaign(raft, 'normal');
  } else if (raft.role !== 'follower' && raft.electionElapsedTicks % raft.config.heartbeatTicks === 0) {
    // A lost request, or a voter that was still in its leader's lease, must not cost a whole election timeout.
    requestVotes(raft);
  }
}

/**
 * Stands for election if this member may. Whose votes count stands in its log, applied or not: see LogMembers.
 */
export function startCampaign(raft: Raft, kind: CampaignKind): void {
  if (raft.role === 'leader' || !raft.isPromotable) return;
  // A transfer does not ask first: the leader has already stopped taking proposals for it.
  if (raft.config.preVote && kind === 'normal') {
    raft.becomePreCandidate();
    requestVotes(raft);
    // Nothing on disk depends on a pre-vote, so the own one counts at once.
    recordVote(raft, raft.id, true);
  } else {
    becomeCandidate(raft, kind);
  }
}

function becomeCandidate(raft: Raft, kind: CampaignKind): void {
  raft.becomeCandidate();
  raft.isTransferElection = kind === 'transfer';
  requestVotes(raft);
}

/** Asks the voters that have not answered. */
function requestVotes(raft: Raft): void {
  const isPreVote = raft.role === 'pre-candidate';
  const last = { lastIndex: raft.log.lastIndex(), lastTerm: raft.log.lastTerm() };
  for (const to of raft.confState.voters) {
    if (to === raft.id || raft.votes.has(to)) continue;
    raft.send({
      kind: isPreVote ? 'pre-vote' : 'vote',
      from: raft.id,
      to,
      term: isPreVote ? raft.term + 1 : raft.term,
      ...last,
      transfer: raft.isTransferElection,
    });
  }
}

/** The candidate's term and own vote are on disk: now its vote for itself counts. */
export function countDurableVote(raft: Raft): void {
  recordVote(raft, raft.id, true);
}

/** Counts one answer (the first of each voter) and acts on the result. */
export function recordVote(raft: Raft, from: RaftId, granted: boolean): void {
  if (raft.votes.has(from)) return;
  raft.votes.set(from, granted);
  const result = voteResult(raft.confState.voters, (voter) => raft.votes.get(voter));
  if (result === 'lost') raft.becomeFollower(raft.term, NO_RAFT_ID);
  if (result !== 'won') return;
  if (raft.role === 'pre-candidate') becomeCandidate(raft, 'normal');
  else raft.becomeLeader();
}

/**
 * Whether this member heard its leader within the minimum election timeout: then it ignores candidates (thesis 4.2.3),
 * so that a removed or cut-off member cannot depose a leader that works.
 */
export function isInLease(raft: Raft): boolean {
  return (
    raft.config.checkQuorum &&
    raft.leader !== NO_RAFT_ID &&
    !raft.isLeaderSuspected &&
    raft.electionElapsedTicks < raft.config.electionTimeoutTicks
  );
}

/**
 * Answers a vote or pre-vote request of our term or a later one. Learners and members that do not know the candidate
 * answer too: their configuration may be older than the candidate's, and without their vote a majority could be missed.
 */
export function answerVoteRequest(raft: Raft, message: VoteRequest): void {
  const isPreVote = message.kind === 'pre-vote';
  const isFree =
    raft.vote === message.from ||
    (raft.vote === NO_RAFT_ID && raft.leader === NO_RAFT_ID) ||
    (isPreVote && message.term > raft.term);
  const granted = isFree && raft.log.isUpToDate(message.lastIndex, message.lastTerm);
  // A grant names the term asked for, which for a pre-vote is not ours; a refusal shows ours, to catch up with.
  const term = granted ? message.term : raft.term;
  const kind = isPreVote ? 'pre-vote-response' : 'vote-response';
  raft.send({ kind, from: raft.id, to: message.from, term, rejected: !granted });
  if (granted && !isPreVote) {
    raft.electionElapsedTicks = 0;
    raft.vote = message.from;
  }
}

/** Ticks between two members' campaigns after a leader is lost: long enough for the first to be heard and counted. */
const SUSPICION_STAGGER_TICKS = 2;

/**
 * The connection to the leader has closed. A crashed leader closes all its connections, so waiting for the timeout
 * would only cost time; a pre-vote makes a wrong guess harmless. Members go one after another by rank, since those that
 * lose the leader at the same moment would split the vote; the next in line follows in case the first is gone as well
 * or has the shorter log.
 */
export function suspectLeader(raft: Raft): void {
  if (raft.role !== 'follower' || raft.leader === NO_RAFT_ID || raft.isLeaderSuspected) return;
  raft.isLeaderSuspected = true;
  if (!raft.isPromotable) return;
  const rank = raft.confState.voters.filter((id) => id !== raft.leader).indexOf(raft.id);
  if (rank === 0) {
    startCampaign(raft, 'normal');
    return;
  }
  const deadline = raft.electionElapsedTicks + rank * SUSPICION_STAGGER_TICKS;
  raft.electionDeadlineTicks = Math.min(raft.electionDeadlineTicks, deadline);
}

/** A message from the leader of this term: it lives, so the wait for it starts again. */
export function hearLeader(raft: Raft, leader: RaftId): void {
  raft.leader = leader;
  raft.electionElapsedTicks = 0;
  if (!raft.isLeaderSuspected) return;
  raft.isLeaderSuspected = false;
  raft.electionDeadlineTicks = raft.drawElectionDeadline();
}
