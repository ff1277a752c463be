import type { LogIndex, RaftId } from './types.ts';

export type VoteResult = 'pending' | 'won' | 'lost';

/** The smallest majority of `voterCount` voters. */
export function quorumSize(voterCount: number): number {
  return Math.floor(voterCount / 2) + 1;
}

/**
 * The highest index that a majority of `voters` has reached (paper 5.3 and figure 2, leaders' last rule). No voters, no
 * index: 0, because nobody could have agreed.
 */
export function majorityIndex(voters: readonly RaftId[], reachedBy: (voter: RaftId) => LogIndex): LogIndex {
  const needed = quorumSize(voters.length);
  const reached = voters.map(reachedBy);
  let highest = 0;
  // Voters are a handful, for which to count is many times faster than to sort.
  for (const index of reached) {
    let count = 0;
    for (const other of reached) if (other >= index) count += 1;
    if (count >= needed && index > highest) highest = index;
  }
  return highest;
}

/** How an election stands: true is a vote for, false against, undefined not answered. Without voters it is lost. */
export function voteResult(voters: readonly RaftId[], voteOf: (voter: RaftId) => boolean | undefined): VoteResult {
  let granted = 0;
  let missing = 0;
  for (const voter of voters) {
    const vote = voteOf(voter);
    if (vote === true) granted += 1;
    else if (vote === undefined) missing += 1;
  }
  const needed = quorumSize(voters.length);
  if (granted >= needed) return 'won';
  return granted + missing >= needed ? 'pending' : 'lost';
}
