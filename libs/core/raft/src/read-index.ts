import { majorityIndex } from './quorum.ts';
import type { LogIndex, RaftId } from './types.ts';

/** A read waiting for the leader to prove that it still leads. `from` is who asked: this member or a follower. */
export interface PendingRead {
  readonly from: RaftId;
  readonly readContext: string;
}

export interface ConfirmedRead extends PendingRead {
  readonly index: LogIndex;
}

/**
 * Reads waiting at a leader. More are refused: each holds a request somewhere, and a leader out of touch confirms none.
 */
export const MAX_PENDING_READS = 4096;

/**
 * Linearizable reads without log writes (thesis 6.4). Reads gather until a round opens; a round takes the commit index
 * and is confirmed when a majority answers a heartbeat sent after that. All reads that gathered share one round, and
 * one round is out at a time (a new one also opens with each regular heartbeat, in case messages were lost), so the
 * cost does not grow with the number of reads.
 *
 * A round's number travels as the heartbeat's `readContext`. Numbers restart with each leadership; the term keeps
 * answers to an earlier one out.
 *
 * Invariant: a read's index is the commit index at some moment after it arrived and before its round was confirmed.
 */
export class ReadIndexQueue {
  private waiting: PendingRead[] = [];
  private rounds: { readonly number: number; readonly index: LogIndex; readonly reads: readonly PendingRead[] }[] = [];
  private roundReads = 0;
  private lastRound = 0;
  private answeredRound = new Map<RaftId, number>();

  /** Takes a read, or returns false when too many wait. */
  add(read: PendingRead): boolean {
    if (this.waiting.length + this.roundReads >= MAX_PENDING_READS) return false;
    this.waiting.push(read);
    return true;
  }

  get hasWaiting(): boolean {
    return this.waiting.length > 0;
  }

  get hasOpenRound(): boolean {
    return this.rounds.length > 0;
  }

  /** What heartbeats carry now: the newest round while one is open, otherwise nothing. */
  get heartbeatContext(): string {
    return this.hasOpenRound ? String(this.lastRound) : '';
  }

  /** Starts a round for all that wait. The caller sends heartbeats after it, never before. */
  openRound(commit: LogIndex): void {
    this.lastRound += 1;
    this.rounds.push({ number: this.lastRound, index: commit, reads: this.waiting });
    this.roundReads += this.waiting.length;
    this.waiting = [];
  }

  /** A member answered a heartbeat. Anything that is not a round of ours is ignored. */
  answered(member: RaftId, readContext: string): void {
    if (!this.hasOpenRound || !/^[1-9][0-9]{0,14}$/.test(readContext)) return;
    const round = Number(readContext);
    if (round > this.lastRound) return;
    this.answeredRound.set(member, Math.max(round, this.answeredRound.get(member) ?? 0));
  }

  /** Takes out the reads of all rounds that a majority of `voters` has answered; `self` needs no message to agree. */
  takeConfirmed(voters: readonly RaftId[], self: RaftId): ConfirmedRead[] {
    if (!this.hasOpenRound) return [];
    const confirmedRound = majorityIndex(voters, (voter) =>
      voter === self ? this.lastRound : (this.answeredRound.get(voter) ?? 0),
    );
    const confirmed: ConfirmedRead[] = [];
    while (this.rounds[0] !== undefined && this.rounds[0].number <= confirmedRound) {
      const { index, reads } = this.rounds.shift() as { index: LogIndex; reads: readonly PendingRead[] };
      this.roundReads -= reads.length;
      for (const { from, readContext } of reads) confirmed.push({ from, readContext, index });
    }
    return confirmed;
  }
}
