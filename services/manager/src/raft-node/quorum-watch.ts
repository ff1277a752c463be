import { quorumSize, type RaftId } from '@skep/raft';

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

  /** One tick has passed with these voters. A member that has not heard of any yet misses none. */
  tick(voters: readonly RaftId[], isReachable: (voter: RaftId) => boolean): void {
    const reachableCount = voters.filter(isReachable).length;
    const isThere = voters.length === 0 || reachableCount >= quorumSize(voters.length);
    this.missingTicks = isThere ? 0 : this.missingTicks + 1;
  }
}
