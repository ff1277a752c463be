import type { Clock } from '@skep/ports';
import type { LogIndex, RawNode } from '@skep/raft';
import type { Inbox } from './inbox.ts';
import { COMMIT_NOTICE_DELAY_MS } from './limits.ts';

/**
 * Lets followers know what is committed, a moment later than the leader does: mostly the next entries have told them by
 * then, and a message to each of them, its answer and what both cost are saved for each write.
 */
export class CommitNotices {
  private readonly dependencies: { readonly clock: Clock; readonly raw: RawNode; readonly inbox: Inbox };
  private committed: LogIndex = 0;
  private isWaiting = false;
  /** The wait is too short to need cutting. */
  private readonly never = new AbortController().signal;

  constructor(dependencies: { readonly clock: Clock; readonly raw: RawNode; readonly inbox: Inbox }) {
    this.dependencies = dependencies;
  }

  /** This leader has committed everything up to `index`. */
  note(index: LogIndex): void {
    if (index <= this.committed) return;
    this.committed = index;
    if (!this.isWaiting) void this.announceLater();
  }

  private async announceLater(): Promise<void> {
    const { clock, raw, inbox } = this.dependencies;
    this.isWaiting = true;
    let announced: LogIndex;
    do {
      announced = this.committed;
      await clock.sleep(COMMIT_NOTICE_DELAY_MS, this.never);
      const upTo = announced;
      inbox.pushEvent({ kind: 'task', run: () => raw.announceCommit(upTo) });
    } while (announced < this.committed);
    this.isWaiting = false;
  }
}
