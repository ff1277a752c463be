import type { MemoryLog } from './memory-log.ts';
import type { MemberStatus } from './status.ts';
import type { LogIndex } from './types.ts';

/** How much of the log may stay behind a snapshot. */
export interface TailBounds {
  /** For followers that were away shortly, on every member. */
  readonly entriesMax: number;
  readonly bytesMax: number;
  /** For followers that the leader is bringing up to date: that many bytes behind the snapshot in all. */
  readonly catchUpBytesMax: number;
}

/**
 * The first entry to keep when the log is compacted behind a snapshot at `snapshotIndex`; the one after it, if none.
 * `followers` is what a leader knows of its members, empty elsewhere.
 *
 * A follower that is being sent an older snapshot goes on from there: without the entries since, it would need another
 * snapshot as soon as it had this one, and under steady writes so for ever. One whose wants are beyond the bound is not
 * waited for.
 */
export function firstEntryToKeep(
  log: MemoryLog,
  snapshotIndex: LogIndex,
  followers: Iterable<MemberStatus>,
  bounds: TailBounds,
): LogIndex {
  const byCount = snapshotIndex - bounds.entriesMax + 1;
  const tailStart = Math.max(byCount, log.firstWithin(snapshotIndex, bounds.bytesMax));
  const wanted = [...followers].map(wantedFrom).filter((index) => index < tailStart);
  if (wanted.length === 0) return tailStart;
  const lowest = log.firstWithin(snapshotIndex, bounds.catchUpBytesMax);
  return Math.min(tailStart, ...wanted.filter((index) => index >= lowest));
}

/** The next entry that the follower will ask for; beyond all for one that is away. */
function wantedFrom({ state, match, pendingSnapshot, recentActive }: MemberStatus): LogIndex {
  if (state === 'snapshot') return pendingSnapshot + 1;
  return state === 'replicate' || recentActive ? match + 1 : Number.POSITIVE_INFINITY;
}
