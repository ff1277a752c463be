import { Permits } from '@skep/adapter-system';

/** Orders the leader's use of the repository, because restic fails on a lock instead of waiting for it. */
export class RepositoryTurns {
  /** Backups and prunes. Tagging a snapshot needs the exclusive lock, so no two backups can overlap. */
  readonly writing = new Permits(1);
  /** Held during a prune. A restore takes no lock, and passes through here before it reads. */
  readonly pruning = new Permits(1);
}
