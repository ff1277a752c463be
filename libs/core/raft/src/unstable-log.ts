import { assert } from '@skep/base';
import { takeWithinBytes } from './entry-bytes.ts';
import type { Entry, LogIndex, SnapshotMeta, Term } from './types.ts';

/**
 * The end of the log that is not known to be durable: a snapshot that replaces everything before it (rarely), then
 * entries. What it holds overrides the LogReader at the same index, because the durable log may still have a tail that
 * a new leader has already replaced.
 *
 * Invariant: held[i].index = offset + i.
 * Invariant: offset = snapshot.index + 1 while a snapshot waits and has not been overtaken by `stableTo`.
 */
export class UnstableLog {
  /** The index of the first held entry, or of the next one to come. Everything below is durable or in the snapshot. */
  offset: LogIndex;
  snapshot: SnapshotMeta | undefined;
  private held: Entry[] = [];

  constructor(offset: LogIndex) {
    this.offset = offset;
  }

  get lastIndex(): LogIndex {
    return this.offset + this.held.length - 1;
  }

  /** The term at `index` if it is held here. */
  term(index: LogIndex): Term | undefined {
    if (this.snapshot !== undefined && index === this.snapshot.index) return this.snapshot.term;
    return index < this.offset ? undefined : this.held[index - this.offset]?.term;
  }

  /** A copy, so that what a Ready handed out never changes under the driver. */
  entries(): Entry[] {
    return this.held.slice();
  }

  get isEmpty(): boolean {
    return this.held.length === 0;
  }

  /** Entries in [low, high) within `maxBytes`; offset <= low, high <= lastIndex + 1. */
  slice(low: LogIndex, high: LogIndex, maxBytes: number): Entry[] {
    return takeWithinBytes(this.held, low - this.offset, high - this.offset, maxBytes);
  }

  /** Appends, dropping what was at the first new index and after. The entries must connect to what is known. */
  truncateAndAppend(entries: readonly Entry[]): void {
    const first = entries[0];
    if (first === undefined) return;
    assert(first.index <= this.lastIndex + 1, () => `entry ${first.index} leaves a gap after ${this.lastIndex}`);
    if (first.index <= this.offset) {
      this.offset = first.index;
      this.held = [];
    } else {
      this.held.length = first.index - this.offset;
    }
    for (const entry of entries) this.held.push(entry);
  }

  /**
   * The entry (index, term) and all before it are durable. Ignored when that entry has been replaced meanwhile: then
   * what is on disk is not what is held here. With one Ready outstanding, an entry that is here with the same term is
   * the one written.
   */
  stableTo(index: LogIndex, term: Term): void {
    if (this.held[index - this.offset]?.term !== term) return;
    this.held.splice(0, index - this.offset + 1);
    this.offset = index + 1;
  }

  /** The snapshot at `index` is durable and installed; ignored when a newer one has come since. */
  stableSnapshotTo(index: LogIndex): void {
    if (this.snapshot?.index === index) this.snapshot = undefined;
  }

  /** Starts over from a snapshot. */
  restore(snapshot: SnapshotMeta): void {
    this.snapshot = snapshot;
    this.offset = snapshot.index + 1;
    this.held = [];
  }
}
