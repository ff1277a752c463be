import { assert } from '@skep/base';
import { entryBytes, takeWithinBytes, totalEntryBytes } from './entry-bytes.ts';
import type { LogReader } from './log-reader.ts';
import {
  type ConfState,
  EMPTY_CONF_STATE,
  EMPTY_HARD_STATE,
  type Entry,
  type HardState,
  type LogIndex,
  type SnapshotMeta,
  type Term,
} from './types.ts';

/** What a MemoryLog starts from: whatever the log store found on disk, each part optional. */
export interface MemoryLogState {
  readonly hardState?: HardState;
  readonly snapshot?: SnapshotMeta;
  /** Entries after the snapshot, contiguous. */
  readonly entries?: readonly Entry[];
}

/**
 * A LogReader over an array: the driver's mirror of the durable log, and the tests' disk. It does no I/O; the driver
 * changes it after the same change is durable. Only `compact` frees memory, which the driver calls as it snapshots: the
 * driver has to take in no more once `bytes` is too much.
 *
 * Invariant: held[i].index = compactedIndex + 1 + i.
 */
export class MemoryLog implements LogReader {
  private held: Entry[] = [];
  private heldBytes = 0;
  private compactedIndex: LogIndex;
  private compactedTerm: Term;
  private newestSnapshot: SnapshotMeta | undefined;
  private hardState: HardState;
  private readonly initialConfState: ConfState;

  constructor(state: MemoryLogState = {}) {
    this.hardState = state.hardState ?? EMPTY_HARD_STATE;
    this.newestSnapshot = state.snapshot;
    this.initialConfState = state.snapshot?.confState ?? EMPTY_CONF_STATE;
    this.compactedIndex = state.snapshot?.index ?? 0;
    this.compactedTerm = state.snapshot?.term ?? 0;
    if (state.entries !== undefined) this.append(state.entries);
  }

  /**
   * The hard state last set, and the members as of the snapshot this log was opened with (later changes are replayed).
   */
  initialState(): { readonly hardState: HardState; readonly confState: ConfState } {
    return { hardState: this.hardState, confState: this.initialConfState };
  }

  firstIndex(): LogIndex {
    return this.compactedIndex + 1;
  }

  lastIndex(): LogIndex {
    return this.compactedIndex + this.held.length;
  }

  term(index: LogIndex): Term | undefined {
    if (index === this.compactedIndex) return this.compactedTerm;
    return this.held[index - this.compactedIndex - 1]?.term;
  }

  entries(low: LogIndex, high: LogIndex, maxBytes: number): readonly Entry[] {
    assert(low > this.compactedIndex, () => `entry ${low} is compacted, the first one is ${this.firstIndex()}`);
    assert(high <= this.lastIndex() + 1, () => `entry ${high - 1} is not there, the last one is ${this.lastIndex()}`);
    const first = this.compactedIndex + 1;
    return takeWithinBytes(this.held, low - first, high - first, maxBytes);
  }

  /** The size of all entries that are held. */
  get bytes(): number {
    return this.heldBytes;
  }

  /**
   * The first of the newest entries up to `last` that come to `maxBytes` at most; `last + 1` when not even one does.
   */
  firstWithin(last: LogIndex, maxBytes: number): LogIndex {
    let bytes = 0;
    for (let position = last - this.compactedIndex - 1; position >= 0; position--) {
      bytes += entryBytes(this.held[position] as Entry);
      if (bytes > maxBytes) return this.compactedIndex + position + 2;
    }
    return this.firstIndex();
  }

  snapshot(): SnapshotMeta | undefined {
    return this.newestSnapshot;
  }

  setHardState(hardState: HardState): void {
    this.hardState = hardState;
  }

  /**
   * Writes `entries`, replacing whatever was at their first index and after. They must connect to the log. Entries that
   * are already compacted are skipped: a Ready may have been made before a compaction that overtook it.
   */
  append(entries: readonly Entry[]): void {
    for (const [position, entry] of entries.entries()) {
      if (entry.index <= this.compactedIndex) continue;
      const at = entry.index - this.compactedIndex - 1;
      assert(at <= this.held.length, () => `entry ${entry.index} leaves a gap after ${this.lastIndex()}`);
      const previous = entries[position - 1];
      assert(
        previous === undefined || previous.index + 1 === entry.index,
        () => `entries break off before ${entry.index}`,
      );
      if (at < this.held.length) this.heldBytes -= totalEntryBytes(this.held.splice(at));
      this.held.push(withOwnMemory(entry));
      this.heldBytes += entryBytes(entry);
    }
  }

  /**
   * Replaces the whole log by a snapshot received from the leader. An older one than the log starts with is ignored.
   */
  applySnapshot(meta: SnapshotMeta): void {
    if (meta.index <= this.compactedIndex) return;
    this.newestSnapshot = meta;
    this.held = [];
    this.heldBytes = 0;
    this.compactedIndex = meta.index;
    this.compactedTerm = meta.term;
  }

  /**
   * Notes that the state up to `index` can be streamed. The entries stay until `compact`, for followers a little
   * behind.
   */
  createSnapshot(index: LogIndex, confState: ConfState): SnapshotMeta {
    const term = this.term(index);
    assert(term !== undefined, `cannot snapshot at ${index}: the log holds ${this.firstIndex()}..${this.lastIndex()}`);
    const meta: SnapshotMeta = { index, term, confState };
    assert(index >= (this.newestSnapshot?.index ?? 0), `snapshot ${index} is older than the one there is`);
    this.newestSnapshot = meta;
    return meta;
  }

  /**
   * Forgets entries up to and including `index`, which a snapshot must cover. Idempotent; a lower index does nothing.
   */
  compact(index: LogIndex): void {
    if (index <= this.compactedIndex) return;
    const snapshotIndex = this.newestSnapshot?.index ?? 0;
    assert(index <= snapshotIndex, `cannot compact to ${index}: the newest snapshot is at ${snapshotIndex}`);
    const term = this.term(index);
    assert(term !== undefined, `cannot compact to ${index}: the last entry is ${this.lastIndex()}`);
    this.heldBytes -= totalEntryBytes(this.held.slice(0, index - this.compactedIndex));
    this.held = this.held.slice(index - this.compactedIndex);
    this.compactedIndex = index;
    this.compactedTerm = term;
  }
}

/** A small view of a shared buffer keeps all of that buffer alive, and entries are held until the next snapshot. */
function withOwnMemory(entry: Entry): Entry {
  const { data } = entry;
  // A Buffer's own `slice` makes no copy.
  return data.buffer.byteLength > 2 * data.length ? { ...entry, data: Uint8Array.prototype.slice.call(data) } : entry;
}
