import { assert, mustExist } from '@skep/base';
import type { Clock } from '@skep/ports';
import type { HardState, Ready } from '@skep/raft';
import type { RaftObserver } from './options.ts';
import type { ReceivedSnapshot } from './received-snapshot.ts';
import type { RecoveredMember } from './recovered-member.ts';

/**
 * Writes what Readys hold to the log store, and then to the log's mirror in memory. For the loop, one write at a time.
 *
 * A commit index by itself is not worth a write, which everything behind it would wait for: it goes with the next
 * entries, or with the next tick. What a sync then finds is no older than if it had been written at once, which is all
 * that the core counts on.
 */
export class LogWriter {
  private readonly member: RecoveredMember;
  private readonly clock: Clock;
  private readonly observer: RaftObserver;
  private written: HardState;

  constructor(member: RecoveredMember, clock: Clock, observer: RaftObserver) {
    this.member = member;
    this.clock = clock;
    this.observer = observer;
    this.written = member.hardState;
  }

  /** Whether this is the hard state that the log store was last given. */
  hasWritten(hardState: HardState): boolean {
    return hardState === this.written;
  }

  /** Resolves when a Ready that must be synced is durable. `received` is needed for one with a snapshot. */
  async persist({ entries, snapshot }: Ready, hardState: HardState, received?: ReceivedSnapshot): Promise<void> {
    const { logStore, log } = this.member;
    const startedMs = this.clock.monotonicMs();
    if (snapshot !== undefined) {
      const { message, staged } = mustExist(received, 'the snapshot to install');
      assert(message.snapshot.index === snapshot.index, 'the snapshot received must be the one to install');
      await logStore.installSnapshot(staged, hardState);
      log.applySnapshot(snapshot);
    }
    if (snapshot === undefined || entries.length > 0) {
      await logStore.append({ hardState: this.hasWritten(hardState) ? undefined : hardState, entries, mustSync: true });
    }
    this.written = hardState;
    log.append(entries);
    log.setHardState(hardState);
    this.observer.observeLogWrite?.(this.clock.monotonicMs() - startedMs);
  }

  /** For a hard state of which only the commit index is new. */
  writeCommit(hardState: HardState): Promise<void> {
    this.written = hardState;
    return this.member.logStore.append({ hardState, entries: [], mustSync: false });
  }
}
