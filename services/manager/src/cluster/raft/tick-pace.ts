import type { Clock } from '@skep/ports';
import type { Message, RaftId } from '@skep/raft';
import { QUIET_TICKS } from './limits.ts';

/**
 * Times a member's ticks. While it exchanges nothing but heartbeats, with everyone it should hear from, it wakes only
 * every QUIET_TICKS periods. Any work or silence brings back single ticks. A leader counts every period, and a
 * follower misses at most two after the last heartbeat.
 */
export class TickPace {
  private readonly clock: Clock;
  private readonly periodMs: number;
  /** The members that were heard from since the last tick. */
  private readonly heardIds = new Set<RaftId>();
  private hasWorked = false;
  /** Ends a quiet wait. */
  private quiet = new AbortController();

  constructor(clock: Clock, periodMs: number) {
    this.clock = clock;
    this.periodMs = periodMs;
  }

  noteMessages(messages: readonly Message[]): void {
    for (const { kind, from } of messages) {
      if (kind === 'heartbeat' || kind === 'heartbeat-response') this.heardIds.add(from);
      else this.noteWork();
    }
  }

  noteWork(): void {
    this.hasWorked = true;
    this.quiet.abort('work');
  }

  /**
   * Waits for the next ticks, and returns their number. `peerIds` are those whom a quiet member hears from; undefined
   * if it has work. To end the wait, abort the signal and call `noteWork`.
   */
  async next(peerIds: readonly RaftId[] | undefined, isLeader: boolean, signal: AbortSignal): Promise<number> {
    const { clock, periodMs, heardIds } = this;
    const isQuiet = !this.hasWorked && peerIds?.every((id) => heardIds.has(id)) === true;
    this.hasWorked = false;
    heardIds.clear();
    if (!isQuiet) {
      await clock.sleep(periodMs, signal);
      return 1;
    }
    const sinceMs = clock.monotonicMs();
    if (this.quiet.signal.aborted) this.quiet = new AbortController();
    const { signal: roused } = this.quiet;
    await clock.sleep(QUIET_TICKS * periodMs, roused);
    const passedMs = clock.monotonicMs() - sinceMs;
    const count = Math.min(Math.floor(passedMs / periodMs) + 1, QUIET_TICKS);
    if (roused.aborted) await clock.sleep(Math.max(0, count * periodMs - passedMs), signal);
    // A follower counts from what it last heard, which may have been a moment ago.
    return !isLeader && (roused.aborted || heardIds.size > 0) ? 1 : count;
  }
}
