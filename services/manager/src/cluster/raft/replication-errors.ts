import { NO_RAFT_ID, type RaftId } from '@skep/raft';
import { type Leadership, type ManagerMember, ReplicationError } from '../../state/replicated-store.ts';
import { missingWithout } from './member-choice.ts';
import type { ProposalErrors } from './proposals.ts';

/** What the sentences name. */
export interface ReplicationFacts {
  readonly self: RaftId;
  leadership(): Leadership;
  members(): readonly ManagerMember[];
}

/** Words why a proposal, a read or a change of members did not come to an outcome, naming members as they are now. */
export class ReplicationErrors implements ProposalErrors {
  private readonly facts: ReplicationFacts;

  constructor(facts: ReplicationFacts) {
    this.facts = facts;
  }

  notLeader(): ReplicationError {
    const { leaderAddress, leaderRaftId } = this.facts.leadership();
    if (leaderRaftId === NO_RAFT_ID) return this.noQuorum('There is no leader');
    if (leaderRaftId === this.facts.self) {
      return new ReplicationError('not-leader', 'This manager is transferring leadership.');
    }
    return new ReplicationError('not-leader', `This manager is not the leader; ${leaderAddress || leaderRaftId} is.`);
  }

  noQuorum(what: string): ReplicationError {
    const missing = this.missing();
    const why = missing.length === 0 ? 'an election is in progress' : `no answer from ${namesOf(missing)}`;
    return new ReplicationError('no-quorum', `${what}: ${why}.`, missing);
  }

  quorumLostWithout(raftId: RaftId): ReplicationError | undefined {
    const missing = missingWithout(this.facts.members(), raftId);
    // None is missing when it is the last voter, which the core keeps.
    if (missing === undefined || missing.length === 0) return undefined;
    const why = `the remaining managers would have no quorum. Unreachable: ${namesOf(missing)}`;
    return new ReplicationError('no-quorum', `Cannot remove member ${raftId}: ${why}.`, missing);
  }

  unconfirmedRead(): ReplicationError {
    return this.noQuorum('The read could not be confirmed in time');
  }

  outcomeUnknown(why: string): ReplicationError {
    return new ReplicationError('outcome-unknown', `The change may or may not take effect: ${why}.`, this.missing());
  }

  overloaded(what: string): ReplicationError {
    return new ReplicationError('overloaded', `This manager is overloaded (pending: ${what}). Try again later.`);
  }

  stopped(): ReplicationError {
    return new ReplicationError('stopped', 'This manager is stopping.');
  }

  private missing(): readonly ManagerMember[] {
    return this.facts.members().filter((member) => member.voter && !member.reachable);
  }
}

function namesOf(members: readonly ManagerMember[]): string {
  return members.map((member) => `${member.nodeId} (${member.address})`).join(', ');
}
