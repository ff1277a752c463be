import { mustExist } from '@skep/base';
import { deepEqual } from '@skep/objects';
import {
  type Archive,
  type ArchiveEntry,
  type ArchivePosition,
  type ArchiveStream,
  type Clock,
  comparePositions,
  type Logger,
  timeoutSignal,
} from '@skep/ports';
import { type ChangeEvent, type CommitEvent, labelsOf, nameOf, type StoredObject } from '@skep/store';
import { presentObject } from '../../state/presentation.ts';
import { DirtyKeys } from '../../state/reconcile/dirty-keys.ts';
import { inPieces } from '../../state/reconcile/time-slice.ts';
import type { ReplicatedStore } from '../../state/replicated-store.ts';
import type { ArchiveHolder } from './archive-holder.ts';
import {
  AUDIT,
  encodeJson,
  estimateTime,
  EVENTS,
  gapMarker,
  isGapMarker,
  PAGE_LIMITS,
  PIECE_BYTES,
} from './entry-codecs.ts';
import { type ArchivedChange, type ArchivedEvent, encodeEventBlocks, parseEvents } from './event-entries.ts';

/** Commits are collected for this long, so that they share a write. Until then, readers get them from the store. */
const COLLECT_MS = 1_000;
const RETRY_MS = 2_000;
/** An idle archive is checked for expired entries this often. */
const EXPIRY_PERIOD_MS = 60 * 60_000;
export const APPEND_DEADLINE_MS = 5_000;

interface TimedCommit extends CommitEvent {
  readonly atMs: number;
}

export interface ArchiveObserver {
  observeArchiveDrop(kind: ArchiveStream['kind'], count: number): void;
}

export interface ArchiveFeedsDependencies {
  readonly store: ReplicatedStore;
  readonly embedded: Archive;
  readonly archives: ArchiveHolder;
  readonly clock: Clock;
  readonly logger: Logger;
  readonly observer: ArchiveObserver;
}

/**
 * Feeds events and audit records from the store's recent changes to the embedded archive, and on the leader from there
 * to the external one. Each step's source is its bounded queue, so a commit never waits, and each resumes at the newest
 * entry of its target.
 */
export class ArchiveFeeds {
  private readonly parts: ArchiveFeedsDependencies;
  private readonly toRecord = new DirtyKeys();
  private readonly toCopy = new DirtyKeys();
  private readonly urgent = new DirtyKeys();
  /** Every commit up to this version has been recorded. Undefined until the archive has been read. */
  private version: number | undefined;
  private lastAtMs = 0;

  constructor(parts: ArchiveFeedsDependencies) {
    this.parts = parts;
  }

  get recordedVersion(): number | undefined {
    return this.version;
  }

  async run(signal: AbortSignal): Promise<void> {
    const { store, archives, clock } = this.parts;
    const subscriptions = [
      store.subscribe(() => {
        this.toRecord.mark('');
        if ((this.version ?? 0) < store.view.changes.middle) this.urgent.mark('');
      }),
      store.onLeadershipChange(() => this.toCopy.mark('')),
      archives.onChange(() => this.toCopy.mark('')),
    ];
    const recording = this.repeat('embedded', this.toRecord, signal, async () => {
      await this.record(signal);
      await this.urgent.wait({ clock, durationMs: COLLECT_MS }, signal);
      this.urgent.take();
    });
    await Promise.all([recording, this.repeat('external', this.toCopy, signal, () => this.copy(signal))]);
    for (const unsubscribe of subscriptions) unsubscribe();
  }

  private async repeat(archive: string, due: DirtyKeys, signal: AbortSignal, act: () => Promise<void>): Promise<void> {
    const { clock, logger } = this.parts;
    let isFailing = false;
    while (!signal.aborted) {
      due.take();
      try {
        await act();
        if (isFailing) logger.info('archive-available', { archive });
        isFailing = false;
        await due.wait({ clock, durationMs: EXPIRY_PERIOD_MS }, signal);
      } catch (error) {
        if (!isFailing && !signal.aborted) logger.warn('archive-unavailable', { archive, error });
        isFailing = true;
        await clock.sleep(RETRY_MS, signal);
      }
    }
  }

  private async record(signal: AbortSignal): Promise<void> {
    const { store, embedded } = this.parts;
    this.version ??= await this.findVersion(signal);
    await embedded.append([], signal);
    while (this.version < store.view.changes.floor) this.version = await this.recordGap(this.version, signal);
    // All are taken at once, so that the store cannot drop them while they are written.
    const commits = store.view.changes.after(this.version, Number.MAX_SAFE_INTEGER) ?? [];
    if (commits.length > 0) this.version = await this.recordAll(commits, signal);
  }

  /** A crash may have cut the newest commit short, so it is recorded again. */
  private async findVersion(signal: AbortSignal): Promise<number> {
    const { store, embedded } = this.parts;
    const [newest] = await embedded.read(EVENTS, { newestFirst: true, limit: 1 }, signal);
    if (newest === undefined) return 0;
    const [version] = newest.position;
    this.lastAtMs = newest.atMs;
    return version > store.view.changes.floor && !isGapMarker(newest) ? version - 1 : version;
  }

  /** Returns the version of the last commit. */
  private async recordAll(commits: readonly CommitEvent[], signal: AbortSignal): Promise<number> {
    const { store, embedded } = this.parts;
    let atMs = this.lastAtMs;
    const timed = commits.map((commit) => ({ ...commit, atMs: (atMs = estimateTime(commit, atMs)) }));
    // Events come last, because the newest one says where to resume.
    for (const [stream, all] of [
      [AUDIT, encodeAuditRecords(timed)],
      [EVENTS, encodeEventBlocks(toArchivedEvents(timed, store))],
    ] as const) {
      for await (const entries of inPieces(all, PIECE_BYTES, ({ data }) => data.length)) {
        await embedded.append([{ stream, entries }], signal);
        this.toCopy.mark('');
      }
    }
    this.lastAtMs = atMs;
    return mustExist(commits.at(-1), 'a commit').versionIndex;
  }

  /** The store no longer has the commits after `version`. Returns the version to continue from. */
  private async recordGap(version: number, signal: AbortSignal): Promise<number> {
    const { store, embedded, clock, observer } = this.parts;
    const { floor } = store.view.changes;
    const [next] = store.view.changes.after(floor, 1) ?? [];
    const atMs = next === undefined ? clock.wallTimeMs() : estimateTime(next, this.lastAtMs);
    await embedded.append([{ stream: EVENTS, entries: [gapMarker(floor, atMs)] }], signal);
    this.toCopy.mark('');
    // A new manager has dropped nothing. What the lost commits contained is unknown, so each counts as one event.
    if (version > 0) observer.observeArchiveDrop('events', floor - version);
    return floor;
  }

  private async copy(signal: AbortSignal): Promise<void> {
    const { store, embedded, archives } = this.parts;
    const { external } = archives;
    const isDue = (): boolean => archives.external === external && store.leadership().isReadyLeader;
    if (external === undefined || !isDue()) return;
    const inTime = (): AbortSignal => AbortSignal.any([signal, timeoutSignal(APPEND_DEADLINE_MS)]);
    for (const stream of [AUDIT, EVENTS]) {
      const [newest] = await external.read(stream, { newestFirst: true, limit: 1 }, inTime());
      let after = newest?.position;
      for (let isFirst = true; isDue(); isFirst = false) {
        const page = await embedded.read(stream, { after, ...PAGE_LIMITS }, signal);
        const [first, ...rest] = page;
        if (first === undefined) break;
        const hasGap = isFirst && after !== undefined && (await this.hasExpired(stream, after, signal));
        const start = isFirst && after !== undefined && stream === EVENTS ? joinEvents(after, first, hasGap) : [first];
        await external.append([{ stream, entries: [...start, ...rest] }], inTime());
        if (hasGap) this.parts.observer.observeArchiveDrop(stream.kind, 1);
        after = page.at(-1)?.position;
      }
    }
  }

  /** Whether the embedded archive starts after a position, although it once had older entries. */
  private async hasExpired(stream: ArchiveStream, position: ArchivePosition, signal: AbortSignal): Promise<boolean> {
    const [entry] = await this.parts.embedded.read(stream, { limit: 1 }, signal);
    if (entry === undefined || comparePositions(entry.position, position) <= 0) return false;
    // A block starts before its position.
    return parseEvents(entry).every((event) => comparePositions(event.position, position) > 0);
  }
}

/**
 * What to append for the first entry of a copy, where the external archive ends at `after`. A former leader divided
 * the events into other blocks, so this one may start with events that the archive has.
 */
function joinEvents(after: ArchivePosition, entry: ArchiveEntry, hasGap: boolean): readonly ArchiveEntry[] {
  const events = parseEvents(entry);
  const { position, atMs } = events[0] ?? entry;
  if (hasGap && !isGapMarker(entry)) return [gapMarker(position[0] - 1, atMs), entry];
  if (comparePositions(position, after) > 0) return [entry];
  const fresh = events
    .filter((event) => event.change !== undefined)
    .filter((one) => comparePositions(one.position, after) > 0);
  return [...encodeEventBlocks(fresh)];
}

function* encodeAuditRecords(commits: readonly TimedCommit[]): Generator<ArchiveEntry> {
  for (const { versionIndex, atMs, events } of commits) {
    for (const [at, { kind, action, object }] of events.entries()) {
      if (kind !== 'audit' || action !== 'created') continue;
      yield { position: [versionIndex, at], atMs, data: encodeJson(object) };
    }
  }
}

function* toArchivedEvents(commits: readonly TimedCommit[], store: ReplicatedStore): Generator<ArchivedEvent> {
  for (const { versionIndex, atMs, events } of commits) {
    for (const [at, event] of events.entries()) {
      const change = toArchivedChange(event, store);
      if (change !== undefined) yield { position: [versionIndex, at], atMs, change };
    }
  }
}

/** An event as watchers see it, without keys, tokens and the content of secrets. */
function toArchivedChange(event: ChangeEvent, store: ReplicatedStore): ArchivedChange | undefined {
  const presented = presentObject(event, store);
  if (presented === undefined) return undefined;
  const archived = { action: event.action, kind: event.kind, object: presented.object } as ArchivedChange;
  if (event.action !== 'updated') return archived;
  const before = { kind: event.kind, object: event.previous } as StoredObject;
  const isAlike = nameOf(before) === nameOf(event) && deepEqual(labelsOf(before), labelsOf(event));
  return isAlike ? archived : { ...archived, previous: presentObject(withoutVersions(before), store)?.object };
}

/** Drops a service's history, which is most of its size. A previous object is only needed for selecting events. */
function withoutVersions(stored: StoredObject): StoredObject {
  if (stored.kind !== 'service') return stored;
  const { history: _, ...object } = stored.object;
  return { kind: 'service', object };
}
