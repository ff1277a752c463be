import { quorumSize } from '@skep/raft';
import type { ManagerMember } from '../../state/replicated-store.ts';

/**
 * How long a majority must be out of reach before this counts as lost. A member that is back is connected again within
 * the transport's back-off of a second, and nobody should see an error for that.
 */
const PATIENCE_TICKS = 10;

/** Notices when a majority is out of reach for longer than a connection takes to come back: no election helps then. */
export class QuorumWatch {
  private missingTicks = 0;

  get isLost(): boolean {
    return this.missingTicks >= PATIENCE_TICKS;
  }

  /** One tick has passed with these members. One that has not heard of any voter yet misses none. */
  tick(members: readonly ManagerMember[]): void {
    const voters = members.filter((member) => member.voter);
    const reachableCount = voters.filter((member) => member.reachable).length;
    const isThere = voters.length === 0 || reachableCount >= quorumSize(voters.length);
    this.missingTicks = isThere ? 0 : this.missingTicks + 1;
  }
}
