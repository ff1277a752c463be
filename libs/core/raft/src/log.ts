import { assert } from '@skep/base';
import { LogMembers } from './log-members.ts';
import type { LogReader } from './log-reader.ts';
import type { Entry, LogIndex, SnapshotMeta, Term } from './types.ts';
import { UnstableLog } from './unstable-log.ts';

/**
 * One member's log as the algorithm sees it: what the LogReader holds, overridden by what is not durable yet.
 *
 * Invariant: applied <= commit <= lastIndex.
 * Invariant: an entry at or below `commit` is never replaced (state machine safety, paper 5.4.3).
 */
export class RaftLog {
  commit: LogIndex;
  applied: LogIndex;
  readonly unstable: UnstableLog;
  readonly members: LogMembers;
  private readonly reader: LogReader;

  constructor(reader: LogReader, commit: LogIndex, applied: LogIndex) {
    const first = reader.firstIndex();
    const last = reader.lastIndex();
    assert(last >= first - 1, `the log must not end at ${last} before its first entry ${first}`);
    assert(commit <= last, `commit index ${commit} is beyond the last entry ${last}: the log has lost its tail`);
    assert(applied >= first - 1, `applied index ${applied} is before the first entry ${first}: entries are missing`);
    this.reader = reader;
    // A snapshot stands for committed entries, whatever an older hard state says.
    this.commit = Math.max(commit, first - 1, applied);
    assert(this.commit <= last, `applied index ${applied} is beyond the last entry ${last}`);
    this.applied = applied;
    this.unstable = new UnstableLog(last + 1);
    this.members = new LogMembers(reader.initialState().confState);
    for (let low = applied + 1; low <= last; ) {
      const page = reader.entries(low, last + 1, SCAN_PAGE_BYTES);
      this.members.append(page);
      low += page.length;
    }
  }

  firstIndex(): LogIndex {
    const { snapshot } = this.unstable;
    return snapshot === undefined ? this.reader.firstIndex() : snapshot.index + 1;
  }

  lastIndex(): LogIndex {
    return this.unstable.lastIndex;
  }

  lastTerm(): Term {
    const term = this.term(this.lastIndex());
    assert(term !== undefined, () => `the term of the last entry ${this.lastIndex()} must be known`);
    return term;
  }

  /** Everything up to here is on disk, and is what the log says now: nothing of it is waiting to be overwritten. */
  durableIndex(): LogIndex {
    return this.unstable.offset - 1;
  }

  /** The term of an entry, also of firstIndex - 1; undefined when compacted or beyond the end. */
  term(index: LogIndex): Term | undefined {
    if (index > this.lastIndex() || index < this.firstIndex() - 1) return undefined;
    const unstableTerm = this.unstable.term(index);
    if (unstableTerm !== undefined) return unstableTerm;
    return this.reader.term(index);
  }

  matches(index: LogIndex, term: Term): boolean {
    return this.term(index) === term;
  }

  /** Election restriction, paper 5.4.1: the later last term wins, then the longer log. */
  isUpToDate(lastIndex: LogIndex, lastTerm: Term): boolean {
    const ownTerm = this.lastTerm();
    return lastTerm > ownTerm || (lastTerm === ownTerm && lastIndex >= this.lastIndex());
  }

  /**
   * Entries in [low, high), at least one, at most about `maxBytes`; empty when the range is. `low` must not be
   * compacted.
   */
  slice(low: LogIndex, high: LogIndex, maxBytes: number): readonly Entry[] {
    if (low >= high) return [];
    assert(low >= this.firstIndex(), () => `entry ${low} is compacted, the first one is ${this.firstIndex()}`);
    assert(high <= this.lastIndex() + 1, () => `entry ${high - 1} is not there, the last one is ${this.lastIndex()}`);
    const { offset } = this.unstable;
    // A read that crosses into the unstable part stops there: the next one goes on, and no run is ever copied twice.
    if (low < offset) return this.reader.entries(low, Math.min(high, offset), maxBytes);
    return this.unstable.slice(low, high, maxBytes);
  }

  /** Committed, durable here and not applied yet: the next batch for the state machine. */
  nextCommitted(maxBytes: number): readonly Entry[] {
    // A snapshot replaces the state first; what follows it is applied after it is installed.
    if (this.unstable.snapshot !== undefined) return [];
    const last = Math.min(this.commit, this.durableIndex());
    return this.slice(this.applied + 1, last + 1, maxBytes);
  }

  hasNextCommitted(): boolean {
    return this.unstable.snapshot === undefined && this.applied < Math.min(this.commit, this.durableIndex());
  }

  /** Adds a leader's own new entries; they must follow the last one. */
  append(entries: readonly Entry[]): void {
    const first = entries[0];
    assert(first === undefined || first.index === this.lastIndex() + 1, 'a leader only ever adds to its log');
    this.unstable.truncateAndAppend(entries);
    this.members.append(entries);
  }

  /**
   * A follower's side of AppendEntries (paper figure 2). Returns the last index known to match the leader, or undefined
   * when the entry before does not match, or the leader contradicts a committed entry (then nothing is changed: one of
   * the two is broken, and it is not for a message to decide which).
   */
  maybeAppend(prevIndex: LogIndex, prevTerm: Term, entries: readonly Entry[]): LogIndex | undefined {
    if (!this.matches(prevIndex, prevTerm)) return undefined;
    // Only from the first entry that differs: an old, reordered append must not cut off what came after it.
    const conflict = entries.findIndex((entry) => !this.matches(entry.index, entry.term));
    if (conflict !== -1) {
      const first = entries[conflict] as Entry;
      if (first.index <= this.commit) return undefined;
      const news = conflict === 0 ? entries : entries.slice(conflict);
      this.unstable.truncateAndAppend(news);
      this.members.truncateFrom(first.index);
      this.members.append(news);
    }
    return prevIndex + entries.length;
  }

  /** Raises the commit index; never lowers it. Returns whether it moved. */
  commitTo(index: LogIndex): boolean {
    if (index <= this.commit) return false;
    assert(index <= this.lastIndex(), () => `commit index ${index} is beyond the last entry ${this.lastIndex()}`);
    this.commit = index;
    return true;
  }

  appliedTo(index: LogIndex): void {
    assert(index >= this.applied, () => `applied index must not go back from ${this.applied} to ${index}`);
    assert(index <= this.commit, () => `applied index ${index} must not pass the commit index ${this.commit}`);
    this.applied = index;
  }

  /** Replaces everything by a snapshot that is ahead of the commit index. */
  restore(snapshot: SnapshotMeta): void {
    assert(snapshot.index > this.commit, `snapshot ${snapshot.index} is behind the commit index ${this.commit}`);
    this.unstable.restore(snapshot);
    this.members.restore(snapshot.confState);
    this.commit = snapshot.index;
  }

  /** The snapshot a leader can send: the one it has just received itself, or the newest the driver has. */
  snapshot(): SnapshotMeta | undefined {
    return this.unstable.snapshot ?? this.reader.snapshot();
  }

  /**
   * Where logs may agree (paper 5.3, the optimisation at its end): the last index up to `index` whose term is at most
   * `term`. Everything after it has a later term than the other side had there, so it cannot match. Terms never
   * decrease along a log, so this is a binary search.
   */
  lastIndexWithTermAtMost(index: LogIndex, term: Term): { readonly index: LogIndex; readonly term: Term } {
    let low = this.firstIndex() - 1;
    let high = Math.max(low, Math.min(index, this.lastIndex()));
    while (low < high) {
      const middle = low + Math.ceil((high - low) / 2);
      if ((this.term(middle) ?? 0) <= term) low = middle;
      else high = middle - 1;
    }
    return { index: low, term: this.term(low) ?? 0 };
  }
}

/** The scan for members reads the log in pages, to bound what is held at a time. */
const SCAN_PAGE_BYTES = 1024 * 1024;
