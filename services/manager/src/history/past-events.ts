import type { WatchRequest } from '@skep/contracts';
import { type ArchiveEntry, type ArchivePosition, comparePositions } from '@skep/ports';
import { type ChangeEvent, type CommitEvent, type StoreView, watchFilterOf } from '@skep/store';
import { estimateTime, EVENTS, isGapMarker, parseJson } from './entry-codecs.ts';
import type { HistoryReader } from './history-reader.ts';

export interface TimedCommit extends CommitEvent {
  readonly atMs: number;
}

/** Where a replay starts. */
export interface ReplayStart {
  /** The first event is after this position. */
  readonly after: ArchivePosition;
  /** No change from this time on is missing. */
  readonly completeSinceAtMs: number;
}

interface PastEvent {
  readonly position: ArchivePosition;
  readonly atMs: number;
  readonly isGap: boolean;
  /** Undefined for a gap, or an entry that cannot be read. */
  readonly load: () => ChangeEvent | undefined;
}

const KINDS: readonly unknown[] = ['cluster', 'node', 'service', 'task', 'network', 'volume', 'secret', 'config'];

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
        if (!KINDS.includes(event.kind)) continue;
        this.recent.push({ position: [commit.versionIndex, at], atMs, isGap: false, load: () => event });
      }
    }
  }

  /** Goes back to the first event that is too old, or is one more than the request's tail. */
  async findStart(sinceAtMs: number, nowMs: number): Promise<ReplayStart> {
    let left = this.request.tail;
    let gapAtMs: number | undefined;
    /** The events of the oldest commit so far. */
    let oldest: PastEvent[] = [];
    for await (const page of this.newestFirst()) {
      for (const event of page) {
        const isBeyondTail = left !== undefined && this.select(event) !== undefined && (left -= 1) < 0;
        if (event.atMs < sinceAtMs || isBeyondTail) {
          return { after: event.position, completeSinceAtMs: gapAtMs ?? sinceAtMs };
        }
        if (event.isGap) gapAtMs ??= event.atMs;
        if (event.position[0] !== oldest[0]?.position[0]) oldest = [];
        oldest.push(event);
      }
    }
    const isComplete = this.floor === 0 || oldest.some(isOrigin);
    const oldestAtMs = isComplete ? sinceAtMs : Math.max(sinceAtMs, oldest[0]?.atMs ?? nowMs);
    return { after: [0, 0], completeSinceAtMs: gapAtMs ?? oldestAtMs };
  }

  /** The selected events after a position, by commit. */
  async *commitsAfter(after: ArchivePosition): AsyncGenerator<TimedCommit> {
    let commit: { versionIndex: number; atMs: number; events: ChangeEvent[] } | undefined;
    for await (const page of this.oldestFirst(after)) {
      for (const past of page) {
        const event = this.select(past);
        if (event === undefined) continue;
        if (commit?.versionIndex !== past.position[0]) {
          if (commit !== undefined) yield commit;
          commit = { versionIndex: past.position[0], atMs: past.atMs, events: [] };
        }
        commit.events.push(event);
      }
    }
    if (commit !== undefined) yield commit;
  }

  private select({ load }: PastEvent): ChangeEvent | undefined {
    const event = load();
    return event !== undefined && this.isWanted(event) ? event : undefined;
  }

  private async *newestFirst(): AsyncGenerator<readonly PastEvent[]> {
    yield this.recent.toReversed();
    if (this.floor === 0) return;
    const range = { before: [this.floor + 1, 0], newestFirst: true } as const;
    for await (const page of this.reader.pages(EVENTS, range)) yield page.map(toPastEvent);
  }

  private async *oldestFirst(after: ArchivePosition): AsyncGenerator<readonly PastEvent[]> {
    if (this.floor > 0 && after[0] <= this.floor) {
      const range = { after, before: [this.floor + 1, 0] } as const;
      for await (const page of this.reader.pages(EVENTS, range)) yield page.map(toPastEvent);
    }
    yield this.recent.filter(({ position }) => comparePositions(position, after) > 0);
  }
}

/** Whether nothing can have happened before the event's commit. */
function isOrigin({ load }: PastEvent): boolean {
  const event = load();
  return event?.kind === 'cluster' && event.action === 'created';
}

function toPastEvent(entry: ArchiveEntry): PastEvent {
  const load = (): ChangeEvent | undefined => {
    const event = parseJson(entry) as Partial<Record<'kind' | 'object' | 'previous', unknown>> | undefined;
    if (event === undefined || !KINDS.includes(event.kind)) return undefined;
    return { previous: event.object, ...event } as ChangeEvent;
  };
  return { position: entry.position, atMs: entry.atMs, isGap: isGapMarker(entry), load };
}
