import { assert, mustExist } from '@skep/base';
import type { CommitEvent, RecentChanges } from './types.ts';

/** Events held: about those of a large rollout. A watcher further behind does better to list again. */
export const HISTORY_EVENTS_MAX = 16_384;
/** What they take as text, together. In memory it is a small multiple. */
export const HISTORY_BYTES_MAX = 16 * 1024 * 1024;

/** A commit in the history, with its size. */
export interface RetainedCommit {
  readonly commit: CommitEvent;
  readonly sizeBytes: number;
}

/**
 * The newest changes of a store: watches go on from them, and lists of a version that is past are made with them. What
 * is held depends on what was applied alone, so that managers that hold it from the same version on hold the same.
 *
 * Invariants: commits rise strictly in version, the first one is over `floor`; at most HISTORY_EVENTS_MAX events and
 * HISTORY_BYTES_MAX bytes are held, but for one commit that is larger by itself.
 */
export class ChangeHistory implements RecentChanges {
  private held: RetainedCommit[] = [];
  private readonly whole: Stretch;
  private readonly newerHalf: Stretch;

  constructor(floor: number, commits: readonly RetainedCommit[] = []) {
    this.whole = new Stretch(floor, 1);
    this.newerHalf = new Stretch(floor, 1 / 2);
    for (const { commit, sizeBytes } of commits) this.note(commit, sizeBytes);
  }

  get floor(): number {
    return this.whole.floor;
  }

  get middle(): number {
    return this.newerHalf.floor;
  }

  note(commit: CommitEvent, sizeBytes: number): void {
    const last = this.held.at(-1)?.commit.versionIndex ?? this.floor;
    assert(commit.versionIndex > last, () => `change ${commit.versionIndex} must follow ${last}`);
    this.held.push({ commit, sizeBytes });
    this.whole.extend(this.held);
    this.newerHalf.extend(this.held);
    const { start } = this.whole;
    // Dropping one by one would cost a copy each.
    if (start * 2 < this.held.length) return;
    this.held = this.held.slice(start);
    this.whole.start -= start;
    this.newerHalf.start -= start;
  }

  after(versionIndex: number, limit: number): readonly CommitEvent[] | undefined {
    if (versionIndex < this.floor) return undefined;
    let low = this.whole.start;
    let high = this.held.length;
    while (low < high) {
      const middle = (low + high) >>> 1;
      if ((this.held[middle]?.commit.versionIndex ?? 0) <= versionIndex) low = middle + 1;
      else high = middle;
    }
    return this.held.slice(low, low + limit).map(({ commit }) => commit);
  }

  /** What is held now, oldest first; later changes do not show in it. */
  capture(): readonly RetainedCommit[] {
    return this.held.slice(this.whole.start);
  }
}

/** The newest commits of a list, as many as fit into a share of what can be held, and at least the last one. */
class Stretch {
  /** Where the first one is in the list. */
  start = 0;
  /** The version before the first one. */
  floor: number;
  private readonly share: number;
  private eventCount = 0;
  private sizeBytes = 0;

  constructor(floor: number, share: number) {
    this.floor = floor;
    this.share = share;
  }

  /** Takes in the last one of the list, and leaves out the oldest as needed. */
  extend(held: readonly RetainedCommit[]): void {
    this.count(mustExist(held.at(-1), 'the last change'), 1);
    while (this.isOver && held.length - this.start > 1) {
      const oldest = mustExist(held[this.start], 'the oldest change');
      this.count(oldest, -1);
      this.floor = oldest.commit.versionIndex;
      this.start += 1;
    }
  }

  private count({ commit, sizeBytes }: RetainedCommit, sign: 1 | -1): void {
    this.eventCount += sign * commit.events.length;
    this.sizeBytes += sign * sizeBytes;
  }

  private get isOver(): boolean {
    return this.eventCount > this.share * HISTORY_EVENTS_MAX || this.sizeBytes > this.share * HISTORY_BYTES_MAX;
  }
}
