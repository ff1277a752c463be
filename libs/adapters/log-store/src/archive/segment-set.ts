import { join } from 'node:path';
import { mustExist } from '@skep/base';
import {
  type ArchiveBatch,
  type ArchiveEntry,
  type ArchiveRange,
  type ArchiveStream,
  type Clock,
  comparePositions,
} from '@skep/ports';
import type { FileSystem } from '../file-system.ts';
import type { DataKey, KeyRing } from '../key-ring.ts';
import { entryBytes } from './archive-format.ts';
import { ArchiveSegment, type Chunk } from './archive-segment.ts';

/** A segment takes this share of the size limit and of the age limit, and is deleted as a whole. */
const SEGMENT_SHARE = 1 / 16;
/** Before compression. A read decodes whole chunks. */
const CHUNK_BYTES_MAX = 256 * 1024;

export interface SegmentSetOptions {
  readonly fileSystem: FileSystem;
  readonly directory: string;
  readonly clock: Pick<Clock, 'wallTimeMs'>;
  readonly ageMsMax: number;
  /** On disk, for each kind of stream. */
  readonly sizeBytesMax: number;
}

/** The segments of one kind of stream, with an index of their chunks in memory. Runs one call at a time. */
export class SegmentSet {
  /** By task ID, or under '' for the kinds that have one stream. Oldest first, and never empty. */
  readonly streams = new Map<string, Chunk[]>();
  private readonly options: SegmentSetOptions;
  private readonly kind: ArchiveStream['kind'];
  private readonly segments: ArchiveSegment[] = [];
  private writable: { readonly segment: ArchiveSegment; readonly createdAtMs: number } | undefined;
  private lastFileNumber = 0;
  private deletedChunkCount = 0;

  constructor(kind: ArchiveStream['kind'], options: SegmentSetOptions) {
    this.kind = kind;
    this.options = options;
  }

  /** Returns the names of the files that were unreadable, and are now deleted. */
  async load(names: readonly string[], keys: KeyRing): Promise<readonly string[]> {
    const { fileSystem, directory } = this.options;
    const unreadable: string[] = [];
    const pattern = new RegExp(`^${this.kind}-(\\d{12})\\.archive$`);
    for (const name of names.filter((one) => pattern.test(one)).sort()) {
      this.lastFileNumber = Number(pattern.exec(name)?.[1]);
      const segment = await ArchiveSegment.load(fileSystem, join(directory, name), keys);
      if (segment === undefined) {
        await fileSystem.remove(join(directory, name));
        unreadable.push(name);
        continue;
      }
      this.segments.push(segment);
      for (const chunk of segment.chunks) this.index(chunk);
    }
    return unreadable;
  }

  async append({ stream, entries }: ArchiveBatch, key: DataKey): Promise<void> {
    const last = this.streams.get(keyOf(stream))?.at(-1)?.last ?? [0, 0];
    const { oldestAtMs } = this;
    const fresh = entries.filter(({ position, atMs }) => atMs >= oldestAtMs && comparePositions(position, last) > 0);
    for (const piece of inChunks(fresh)) {
      const summary = {
        stream,
        first: mustExist(piece[0], 'an entry').position,
        last: mustExist(piece.at(-1), 'an entry').position,
        newestAtMs: piece.reduce((newest, { atMs }) => Math.max(newest, atMs), 0),
      };
      const segment = await this.segmentToWrite(key);
      try {
        this.index(await segment.append(summary, piece));
      } catch (error) {
        this.writable = undefined;
        throw error;
      }
    }
  }

  async read(stream: ArchiveStream, range: ArchiveRange): Promise<ArchiveEntry[]> {
    const { after, before, newestFirst, limit, bytesMax = Infinity } = range;
    const { oldestAtMs } = this;
    const overlaps = ({ first, last }: Pick<Chunk, 'first' | 'last'>): boolean =>
      (after === undefined || comparePositions(last, after) > 0) &&
      (before === undefined || comparePositions(first, before) < 0);
    const chunks = (this.streams.get(keyOf(stream)) ?? []).filter(
      (one) => one.newestAtMs >= oldestAtMs && overlaps(one),
    );
    const found: ArchiveEntry[] = [];
    let bytes = 0;
    for (const chunk of newestFirst === true ? chunks.reverse() : chunks) {
      const entries = await chunk.segment.read(chunk);
      for (const entry of newestFirst === true ? entries.toReversed() : entries) {
        if (entry.atMs < oldestAtMs || !overlaps({ first: entry.position, last: entry.position })) continue;
        bytes += entry.data.length;
        if (found.push(entry) === limit || bytes >= bytesMax) return found;
      }
    }
    return found;
  }

  /** Chunks in the order of writing, and the cursor for those after them. The first cursor is 0. */
  chunksFrom(cursor: number, limit: number): { readonly chunks: readonly Chunk[]; readonly cursor: number } {
    let start = this.deletedChunkCount;
    for (const { chunks } of this.segments) {
      const skipped = Math.max(0, cursor - start);
      const found = chunks.slice(skipped, skipped + limit);
      if (found.length > 0) return { chunks: found, cursor: start + skipped + found.length };
      start += chunks.length;
    }
    return { chunks: [], cursor };
  }

  /** Entries up to this time have been deleted, or will be next. */
  get horizonAtMs(): number {
    const isFull = this.sizeBytes > this.options.sizeBytesMax * (1 - 2 * SEGMENT_SHARE);
    return Math.max(this.oldestAtMs, isFull ? (this.segments[0]?.newestAtMs ?? 0) : 0);
  }

  /** Deletes the oldest segments while they are over a limit. */
  async trim(): Promise<void> {
    for (let [oldest] = this.segments; oldest !== undefined; [oldest] = this.segments) {
      if (oldest.newestAtMs >= this.oldestAtMs && this.sizeBytes <= this.options.sizeBytesMax) return;
      await oldest.remove();
      this.segments.shift();
      if (this.writable?.segment === oldest) this.writable = undefined;
      this.deletedChunkCount += oldest.chunks.length;
      for (const key of new Set(oldest.chunks.map(({ stream }) => keyOf(stream)))) {
        const rest = this.streams.get(key)?.filter(({ segment }) => segment !== oldest) ?? [];
        if (rest.length === 0) this.streams.delete(key);
        else this.streams.set(key, rest);
      }
    }
  }

  async reseal(key: DataKey): Promise<void> {
    this.writable = undefined;
    for (const segment of this.segments) {
      if (Buffer.compare(segment.key.keyCheck, key.keyCheck) !== 0) await segment.reseal(key);
    }
  }

  private get sizeBytes(): number {
    return this.segments.reduce((sum, { sizeBytes }) => sum + sizeBytes, 0);
  }

  private get oldestAtMs(): number {
    return this.options.clock.wallTimeMs() - this.options.ageMsMax;
  }

  private async segmentToWrite(key: DataKey): Promise<ArchiveSegment> {
    const { fileSystem, directory, clock, ageMsMax, sizeBytesMax } = this.options;
    const { writable } = this;
    const nowMs = clock.wallTimeMs();
    const isRecent = writable !== undefined && nowMs - writable.createdAtMs < ageMsMax * SEGMENT_SHARE;
    if (isRecent && writable.segment.sizeBytes < sizeBytesMax * SEGMENT_SHARE) return writable.segment;
    const name = `${this.kind}-${String(this.lastFileNumber + 1).padStart(12, '0')}.archive`;
    const segment = await ArchiveSegment.create(fileSystem, join(directory, name), key);
    this.lastFileNumber += 1;
    this.segments.push(segment);
    this.writable = { segment, createdAtMs: nowMs };
    return segment;
  }

  private index(chunk: Chunk): void {
    const chunks = this.streams.get(keyOf(chunk.stream));
    // A write that was reported as failed may have reached the disk, and was then repeated in the next segment.
    while (chunks !== undefined && comparePositions(chunk.first, chunks.at(-1)?.last ?? [0, 0]) <= 0) chunks.pop();
    if (chunks === undefined) this.streams.set(keyOf(chunk.stream), [chunk]);
    else chunks.push(chunk);
  }
}

function keyOf(stream: ArchiveStream): string {
  return stream.kind === 'logs' ? stream.task.taskId : '';
}

function* inChunks(entries: readonly ArchiveEntry[]): Generator<readonly ArchiveEntry[]> {
  let start = 0;
  let bytes = 0;
  for (const [at, entry] of entries.entries()) {
    bytes += entryBytes(entry);
    if (bytes < CHUNK_BYTES_MAX && at < entries.length - 1) continue;
    yield entries.slice(start, at + 1);
    start = at + 1;
    bytes = 0;
  }
}
