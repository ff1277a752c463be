import type { WatchRequest } from '@skep/contracts';
import { type ArchivePosition, comparePositions } from '@skep/ports';
import { type ChangeEvent, type CommitEvent, type StoreView, watchFilterOf } from '@skep/store';
import { estimateTime, gapMarker } from './entry-codecs.ts';
import { type ArchivedChange, isArchivedKind, parseEvents, type PastEvent } from './event-entries.ts';
import type { HistoryReader } from './history-reader.ts';

/** A commit's selected events, or the next part of them. */
interface PastCommit extends CommitEvent {
  readonly atMs: number;
  /** More of its events follow. */
  readonly continues?: true;
}

/** Where a replay starts. */
export interface ReplayStart {
  /** The first event is after this position. */
  readonly after: ArchivePosition;
  /** No change from this time on is missing. */
  readonly completeSinceAtMs: number;
}

/**
 * The events up to the store's current version: those that the store still has, and older ones from the archive. A
 * watch that continues from that version misses and repeats nothing.
 */
export class PastEvents {
  private readonly reader: HistoryReader;
  private readonly request: WatchRequest;
  private readonly isWanted: (event: ChangeEvent) => boolean;
  private readonly floor: number;
  private readonly recent: PastEvent[] = [];

  constructor(view: StoreView, reader: HistoryReader, request: WatchRequest) {
    this.reader = reader;
    this.request = request;
    this.isWanted = watchFilterOf(request);
    this.floor = view.changes.floor;
    let atMs = 0;
    for (const commit of view.changes.after(this.floor, Number.MAX_SAFE_INTEGER) ?? []) {
      atMs = estimateTime(commit, atMs);
      for (const [at, event] of commit.events.entries()) {
        if (!isArchivedKind(event.kind)) continue;
        this.recent.push({ position: [commit.versionIndex, at], atMs, change: event as ArchivedChange });
      }
    }
    // An archive that is slow or failing lacks commits that the store has dropped, and has not marked that yet.
    if ((reader.recordedVersion ?? this.floor) < this.floor) {
      this.recent.unshift(...parseEvents(gapMarker(this.floor, this.recent[0]?.atMs ?? atMs)));
    }
  }

  /** Goes back to the first event that is too old, or is one more than the request's tail. */
  async findStart(sinceAtMs: number, nowMs: number): Promise<ReplayStart> {
    let left = this.request.tail;
    let gapAtMs: number | undefined;
    let oldest: PastEvent | undefined;
    /** Of the commit that created the cluster, before which nothing can have happened. */
    let originVersion: number | undefined;
    for await (const page of this.newestFirst()) {
      for (const event of page) {
        const isBeyondTail = left !== undefined && this.select(event) !== undefined && (left -= 1) < 0;
        if (event.atMs < sinceAtMs || isBeyondTail) {
          return { after: event.position, completeSinceAtMs: gapAtMs ?? sinceAtMs };
        }
        if (event.change === undefined && event.isGap) gapAtMs ??= event.atMs;
        if (event.change?.kind === 'cluster' && event.change.action === 'created') [originVersion] = event.position;
        oldest = event;
      }
    }
    const isComplete = this.floor === 0 || (oldest !== undefined && oldest.position[0] === originVersion);
    const oldestAtMs = isComplete ? sinceAtMs : Math.max(sinceAtMs, oldest?.atMs ?? nowMs);
    return { after: [0, 0], completeSinceAtMs: gapAtMs ?? oldestAtMs };
  }

  /** The selected events after a position, by commit. A commit that spans pages of the archive comes in parts. */
  async *commitsAfter(after: ArchivePosition): AsyncGenerator<PastCommit> {
    let commit: { versionIndex: number; atMs: number; events: ChangeEvent[] } | undefined;
    for await (const page of this.oldestFirst(after)) {
      const ofEarlierPage = commit;
      for (const past of page) {
        const event = this.select(past);
        if (event === undefined) continue;
        const [versionIndex] = past.position;
        if (commit?.versionIndex !== versionIndex || commit === ofEarlierPage) {
          if (commit !== undefined)
            yield commit.versionIndex === versionIndex ? { ...commit, continues: true } : commit;
          commit = { versionIndex, atMs: past.atMs, events: [] };
        }
        commit.events.push(event);
      }
    }
    if (commit !== undefined) yield commit;
  }

  private select({ change }: PastEvent): ChangeEvent | undefined {
    const event = change && ({ ...change, previous: change.previous ?? change.object } as ChangeEvent);
    return event !== undefined && this.isWanted(event) ? event : undefined;
  }

  private async *newestFirst(): AsyncGenerator<readonly PastEvent[]> {
    yield this.recent.toReversed();
    if (this.floor > 0) yield* this.reader.events({ before: [this.floor + 1, 0], newestFirst: true });
  }

  private async *oldestFirst(after: ArchivePosition): AsyncGenerator<readonly PastEvent[]> {
    if (this.floor > 0 && after[0] <= this.floor) yield* this.reader.events({ after, before: [this.floor + 1, 0] });
    yield this.recent.filter(({ position }) => comparePositions(position, after) > 0);
  }
}
