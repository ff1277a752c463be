import { type LogIndex, NO_RAFT_ID, type RaftId, type RaftStatus, type Term } from '@skep/raft';
import { ELECTION_TIMEOUT_TICKS } from './limits.ts';

/** Learners are measured by what was committed at most so long ago. */
const GOAL_TICKS_MAX = ELECTION_TIMEOUT_TICKS / 2;

/**
 * Notices when a learner has caught up: it holds everything that was committed a moment ago, so as a voter it holds
 * nothing up for longer than that (Raft thesis 4.2.1). Time counts, not entries: under load thousands are always under
 * way to every member, and one that had to hold them all would stay a learner for as long as there is any.
 */
export class CatchUpWatch {
  private term: Term = 0;
  private goal: LogIndex = 0;
  private goalTicks = 0;

  /** One tick of a leader has passed. Returns the learner to make a voter now, or NO_RAFT_ID. */
  tick({ term, commit, confState, progress }: RaftStatus): RaftId {
    this.goalTicks += 1;
    if (term !== this.term || this.goalTicks > GOAL_TICKS_MAX) {
      this.term = term;
      this.goal = commit;
      this.goalTicks = 0;
      return NO_RAFT_ID;
    }
    const caughtUp = confState.learners.find((id) => {
      const learner = progress.get(id);
      return learner?.recentActive === true && learner.state === 'replicate' && learner.match >= this.goal;
    });
    return caughtUp ?? NO_RAFT_ID;
  }
}
