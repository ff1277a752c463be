import { nextTurn } from '@skep/adapter-system';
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
} from '@skep/ports';
import { type ChangeEvent, type CommitEvent, labelsOf, nameOf, type StoredObject } from '@skep/store';
import { presentObject } from '../presentation.ts';
import { DirtyKeys } from '../reconcile/dirty-keys.ts';
import { inPieces } from '../reconcile/time-slice.ts';
import type { ReplicatedStore } from '../replicated-store.ts';
import type { ArchiveHolder } from './archive-holder.ts';
import { AUDIT, encodeJson, estimateTime, EVENTS, gapMarker, isGapMarker, PIECE_BYTES } from './entry-codecs.ts';
import type { TimedCommit } from './past-events.ts';

/** Commits are collected for this long, so that they share a write. Until then, readers get them from the store. */
const COLLECT_MS = 1_000;
const RETRY_MS = 2_000;
/** An idle archive is checked for expired entries this often. */
const EXPIRY_PERIOD_MS = 60 * 60_000;
const BATCH_EVENTS = 500;
export const APPEND_DEADLINE_MS = 5_000;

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
    // Later commits wait for the next round, so that they share a write.
    for (const goal = store.view.versionIndex; this.version < goal; ) {
      const { changes } = store.view;
      const commits = changes.after(this.version, BATCH_EVENTS);
      if (commits === undefined) this.version = await this.recordGap(this.version, signal);
      else if (commits.length === 0) return;
      else this.version = await this.recordSome(commits, signal);
      this.toCopy.mark('');
      await nextTurn();
    }
  }

  /** A crash may have cut the newest commit short, so it is recorded again. */
  private async findVersion(signal: AbortSignal): Promise<number> {
    const { store, embedded } = this.parts;
    const [newest] = await embedded.read(EVENTS, { newestFirst: true, limit: 1 }, signal);
    if (newest === undefined) return 0;
    const [version] = newest.position;
    this.lastAtMs = newest.atMs;
    return version > store.view.changes.floor ? version - 1 : version;
  }

  /** Returns the version of the last commit that it recorded. */
  private async recordSome(commits: readonly CommitEvent[], signal: AbortSignal): Promise<number> {
    const { store, embedded } = this.parts;
    const batch: TimedCommit[] = [];
    let eventCount = 0;
    let atMs = this.lastAtMs;
    for (const commit of commits) {
      if (eventCount >= BATCH_EVENTS) break;
      eventCount += commit.events.length;
      atMs = estimateTime(commit, atMs);
      batch.push({ ...commit, atMs });
    }
    for await (const piece of inPieces(encodeCommits(batch, store), PIECE_BYTES, ({ entry }) => entry.data.length)) {
      // Events come last, because the newest one says where to resume.
      const batches = [AUDIT, EVENTS].map((stream) => ({
        stream,
        entries: piece.filter((one) => one.stream === stream).map(({ entry }) => entry),
      }));
      await embedded.append(batches, signal);
    }
    this.lastAtMs = atMs;
    return mustExist(batch.at(-1), 'a commit').versionIndex;
  }

  /** The store no longer has the commits after `version`. Returns the version to continue from. */
  private async recordGap(version: number, signal: AbortSignal): Promise<number> {
    const { store, embedded, clock, observer } = this.parts;
    const { floor } = store.view.changes;
    const [next] = store.view.changes.after(floor, 1) ?? [];
    const atMs = next === undefined ? clock.wallTimeMs() : estimateTime(next, this.lastAtMs);
    await embedded.append([{ stream: EVENTS, entries: [gapMarker(floor, atMs)] }], signal);
    // A new manager has dropped nothing. What the lost commits contained is unknown, so each counts as one event.
    if (version > 0) observer.observeArchiveDrop('events', floor - version);
    return floor;
  }

  private async copy(signal: AbortSignal): Promise<void> {
    const { store, embedded, archives } = this.parts;
    const { external } = archives;
    const isDue = (): boolean => archives.external === external && store.leadership().isReadyLeader;
    if (external === undefined || !isDue()) return;
    const inTime = (): AbortSignal => AbortSignal.any([signal, AbortSignal.timeout(APPEND_DEADLINE_MS)]);
    for (const stream of [AUDIT, EVENTS]) {
      const [newest] = await external.read(stream, { newestFirst: true, limit: 1 }, inTime());
      let after = newest?.position;
      for (let isFirst = true; isDue(); isFirst = false) {
        const entries = await embedded.read(stream, { after, limit: BATCH_EVENTS }, signal);
        const [first] = entries;
        if (first === undefined) break;
        const hasGap = isFirst && newest !== undefined && (await this.hasExpired(stream, newest.position, signal));
        const marker = gapMarker(first.position[0] - 1, first.atMs);
        const isMarked = hasGap && stream === EVENTS && !isGapMarker(first);
        await external.append([{ stream, entries: isMarked ? [marker, ...entries] : entries }], inTime());
        if (hasGap) this.parts.observer.observeArchiveDrop(stream.kind, 1);
        after = entries.at(-1)?.position;
      }
    }
  }

  /** Whether the embedded archive starts after a position, although it once had older entries. */
  private async hasExpired(stream: ArchiveStream, position: ArchivePosition, signal: AbortSignal): Promise<boolean> {
    const [oldest] = await this.parts.embedded.read(stream, { limit: 1 }, signal);
    return oldest !== undefined && comparePositions(oldest.position, position) > 0;
  }
}

function* encodeCommits(
  commits: readonly TimedCommit[],
  store: ReplicatedStore,
): Generator<{ readonly stream: ArchiveStream; readonly entry: ArchiveEntry }> {
  for (const { versionIndex, atMs, events } of commits) {
    for (const [at, event] of events.entries()) {
      const place = { position: [versionIndex, at] as const, atMs };
      const archived = toArchivedEvent(event, store);
      if (archived !== undefined) yield { stream: EVENTS, entry: { ...place, data: encodeJson(archived) } };
      if (event.kind === 'audit' && event.action === 'created') {
        yield { stream: AUDIT, entry: { ...place, data: encodeJson(event.object) } };
      }
    }
  }
}

/**
 * An event as watchers see it, without keys, tokens and the content of secrets. An update has the previous object only
 * if a watch could select that one and not the new one.
 */
function toArchivedEvent(event: ChangeEvent, store: ReplicatedStore): object | undefined {
  const presented = presentObject(event, store);
  if (presented === undefined) return undefined;
  const archived = { action: event.action, kind: event.kind, object: presented.object };
  if (event.action !== 'updated') return archived;
  const before = { kind: event.kind, object: event.previous } as StoredObject;
  const isAlike = nameOf(before) === nameOf(event) && deepEqual(labelsOf(before), labelsOf(event));
  return isAlike ? archived : { ...archived, previous: presentObject(withoutVersions(before), store)?.object };
}

/** A previous object is only for selecting events, and former versions are most of a service. */
function withoutVersions(stored: StoredObject): StoredObject {
  if (stored.kind !== 'service') return stored;
  const { history: _, ...object } = stored.object;
  return { kind: 'service', object };
}
