import { InflightWindow } from './inflight-window.ts';
import type { LogIndex } from './types.ts';

/**
 * How the leader sends to one follower:
 * - `probe`: it does not know where the logs meet; one append at a time, then wait for the answer or a heartbeat's;
 * - `replicate`: it knows; appends are pipelined ahead of their answers, within the window;
 * - `snapshot`: the entries are compacted; nothing is sent until the driver reports or the follower catches up.
 *
 * ```
 *            accepted                    window, pipelining
 *   probe ─────────────▶ replicate      rejected, unreachable ──▶ probe
 *     │ entry compacted                  entry compacted ──▶ snapshot
 *     ▼
 *   snapshot ── reported, or follower answers within the log ──▶ probe
 * ```
 */
export type ProgressState = 'probe' | 'replicate' | 'snapshot';

export interface ProgressOptions {
  readonly next: LogIndex;
  readonly maxInflightAppends: number;
  readonly maxInflightBytes: number;
}

/**
 * What the leader knows of one member (paper figure 2, "volatile state on leaders").
 *
 * Invariant: 0 <= match < next.
 * Invariant: in `probe` and `snapshot` the window is empty; `pendingSnapshot` is 0 outside `snapshot`.
 */
export class Progress {
  /** The highest index known to be durable at the follower. */
  match: LogIndex = 0;
  /** The next index to send; ahead of what is acknowledged while pipelining. */
  next: LogIndex;
  state: ProgressState = 'probe';
  /** The index of the snapshot being streamed; 0 when none is. */
  pendingSnapshot: LogIndex = 0;
  /** Heard of since the last check-quorum round. */
  recentActive = false;
  /** In `probe`: an append is out and not answered. */
  probeSent = false;
  /** The highest commit index the follower will know if nothing is lost; saves an empty append for each commit. */
  sentCommit: LogIndex = 0;
  /**
   * Send one append even without entries, so that a follower detects lost entries when the window or the log offers
   * none.
   */
  needsEmptyAppend = false;
  /** Snapshots sent since the follower last made progress. */
  snapshotTries = 0;
  /** Ticks until the next snapshot may be tried. */
  snapshotWaitTicks = 0;
  readonly inflight: InflightWindow;

  constructor(options: ProgressOptions) {
    this.next = options.next;
    this.inflight = new InflightWindow(options.maxInflightAppends, options.maxInflightBytes);
  }

  becomeProbe(): void {
    // After a snapshot the follower has it, whether it said so or not; probing decides, from just behind it.
    const resumeAt = this.state === 'snapshot' ? this.pendingSnapshot : 0;
    this.changeState('probe');
    this.next = Math.max(this.match, resumeAt) + 1;
    this.sentCommit = Math.min(this.sentCommit, this.next - 1);
  }

  becomeReplicate(): void {
    this.changeState('replicate');
    this.next = this.match + 1;
  }

  /**
   * A snapshot at `index` is being streamed. The next one, if the follower makes no progress, waits: `unitTicks`,
   * doubled with each try up to 16 times, counted again from a reported failure.
   */
  becomeSnapshot(index: LogIndex, unitTicks: number): void {
    this.changeState('snapshot');
    this.pendingSnapshot = index;
    this.next = index + 1;
    this.sentCommit = index;
    this.snapshotTries += 1;
    this.waitForNextSnapshot(unitTicks);
  }

  /** The streaming failed: what was sent is worth nothing. */
  snapshotFailed(unitTicks: number): void {
    this.pendingSnapshot = 0;
    this.becomeProbe();
    this.waitForNextSnapshot(unitTicks);
  }

  private waitForNextSnapshot(unitTicks: number): void {
    this.snapshotWaitTicks = unitTicks * 2 ** Math.min(this.snapshotTries - 1, SNAPSHOT_BACKOFF_DOUBLINGS_MAX);
  }

  /** The follower holds everything up to `index`. Returns false for an answer that says nothing new. */
  maybeUpdate(index: LogIndex): boolean {
    if (index <= this.match) return false;
    this.match = index;
    this.next = Math.max(this.next, index + 1);
    this.snapshotTries = 0;
    this.snapshotWaitTicks = 0;
    return true;
  }

  /**
   * The follower rejected an append after `rejected`, and the logs may agree at `hint`. Returns false for an answer
   * that is out of date: rejections can be overtaken by later acceptances.
   */
  maybeDecreaseTo(rejected: LogIndex, hint: LogIndex): boolean {
    if (this.state === 'snapshot' || rejected <= this.match) return false;
    if (this.state === 'replicate') {
      this.becomeProbe();
      return true;
    }
    // In probe there is one append out, and it was sent after next - 1.
    if (this.next - 1 !== rejected) return false;
    this.next = Math.max(Math.min(rejected, hint + 1), this.match + 1);
    this.sentCommit = Math.min(this.sentCommit, this.next - 1);
    this.probeSent = false;
    return true;
  }

  private changeState(state: ProgressState): void {
    this.state = state;
    this.probeSent = false;
    this.needsEmptyAppend = false;
    this.pendingSnapshot = 0;
    this.inflight.clear();
  }
}

/**
 * 2^4 election timeouts, about 16 to 30 s by default: long enough not to load a leader, short enough to notice a cure.
 */
const SNAPSHOT_BACKOFF_DOUBLINGS_MAX = 4;
