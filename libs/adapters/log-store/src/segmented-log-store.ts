import { join } from 'node:path';
import { assert, messageOf, mustExist } from '@skep/base';
import {
  type LogStore,
  LogStoreError,
  type LogWrite,
  type OpenSnapshot,
  type RecoveredLog,
  type StagedSnapshot,
} from '@skep/ports';
import type { HardState, LogIndex, SnapshotMeta } from '@skep/raft';
import { type LogDirectory, readLogDirectory, type SegmentFile } from './directory-reader.ts';
import { LOCK_FILE, STAGED_NAME } from './file-names.ts';
import type { FileSystem, Unlock } from './file-system.ts';
import { KeyRing } from './key-ring.ts';
import { JobQueue, type LogJob, type WriteJob } from './job-queue.ts';
import { itemBytes, type LogItem, packItems } from './log-item.ts';
import { writeFormat } from './format-file.ts';
import { LogReplay } from './log-replay.ts';
import type { LogStoreOptions } from './log-store-options.ts';
import { NodeFileSystem } from './node-file-system.ts';
import { listSealedFiles, type SealedFile, withoutUnusedKeys } from './sealed-files.ts';
import { SegmentWriter } from './segment-writer.ts';
import {
  finishSnapshot,
  readSnapshotData,
  type SnapshotFile,
  type UnfinishedSnapshot,
  writeSnapshot,
  writeUnfinished,
} from './snapshot-file.ts';

const SEGMENT_BYTES = 64 * 1024 * 1024;
const PREALLOCATION_BYTES = 4 * 1024 * 1024;
const KEEP_OLD_SNAPSHOTS = 1;

/**
 * The log on a machine's disk: segments of sealed records, and snapshots beside them (see README.md).
 *
 * A queue does all writing to segments. It takes everything that waits as one group: one write, at most one sync. What
 * arrives meanwhile is the next group.
 *
 * The first failed write or sync is final. A sync that failed once may succeed when repeated although the kernel has
 * dropped the data, so there is nothing to retry: only a new process, reading what the disk really holds, can go on.
 */
export class SegmentedLogStore implements LogStore {
  private readonly directory: string;
  private keys: KeyRing;
  private readonly saveDataKeys: LogStoreOptions['saveDataKeys'];
  private readonly segmentBytes: number;
  private readonly preallocationBytes: number;
  private readonly keepOldSnapshots: number;
  private readonly fileSystem: FileSystem;

  private phase: 'new' | 'open' | 'closed' = 'new';
  private failure: LogStoreError | undefined;
  private unlock: Unlock | undefined;
  private writer: SegmentWriter | undefined;
  /** What the log holds, with everything that was handed to the disk. */
  private written = new LogReplay({ keepsEntries: false });
  /** Segments before the writer's, oldest first. */
  private finished: SegmentFile[] = [];
  private writerHighestIndex: LogIndex = 0;
  private snapshot: SnapshotFile | undefined;
  /** Newest first. */
  private olderSnapshots: string[] = [];

  private readonly staged = new WeakMap<StagedSnapshot, UnfinishedSnapshot>();

  private readonly queue = new JobQueue({
    write: (group) => this.orFail(() => this.writeGroup(group)),
    run: (task) => this.orFail(task.run),
  });
  /** Snapshots are written one after the other: they share the retention. */
  private snapshotTurn: Promise<void> = Promise.resolve();

  constructor(options: LogStoreOptions) {
    this.directory = options.directory;
    this.keys = KeyRing.of(options.dataKey, options.earlierDataKeys);
    this.saveDataKeys = options.saveDataKeys;
    this.segmentBytes = options.segmentBytes ?? SEGMENT_BYTES;
    this.preallocationBytes = options.preallocationBytes ?? Math.min(PREALLOCATION_BYTES, this.segmentBytes);
    this.keepOldSnapshots = options.keepOldSnapshots ?? KEEP_OLD_SNAPSHOTS;
    this.fileSystem = options.fileSystem ?? new NodeFileSystem();
  }

  async recover(): Promise<RecoveredLog> {
    assert(this.phase === 'new', 'a log store is recovered once');
    this.phase = 'open';
    try {
      await this.fileSystem.makeDirectory(this.directory);
      this.unlock = await this.fileSystem.lock(join(this.directory, LOCK_FILE));
      if (this.unlock === undefined) {
        throw new LogStoreError('locked', `${this.directory} is in use by another process; only one may write to it`);
      }
      const found = await readLogDirectory(this.fileSystem, this.directory, this.keys);
      const repairs = await this.repair(found);
      await this.begin(found);
      return {
        hardState: found.hardState,
        entries: found.replay.entries.filter((entry) => entry.index > (found.snapshot?.meta.index ?? 0)),
        ...(found.snapshot && { snapshot: this.reading(found.snapshot) }),
        repairs,
      };
    } catch (error) {
      throw this.fail(error);
    }
  }

  async append(write: LogWrite): Promise<void> {
    const items: LogItem[] = write.entries.map((entry) => ({ kind: 'entry', entry }));
    // After the entries, so that a record torn in between never leaves a commit index without its entries.
    if (write.hardState !== undefined) items.push({ kind: 'hard-state', hardState: write.hardState });
    if (items.length === 0) return this.enqueue({ kind: 'task', run: async () => {} });
    const bytes = items.reduce((sum, item) => sum + itemBytes(item), 0);
    await this.enqueue({ kind: 'write', items, bytes, mustSync: write.mustSync });
  }

  async saveSnapshot(meta: SnapshotMeta, data: AsyncIterable<Uint8Array>): Promise<void> {
    return this.inSnapshotTurn(async () => {
      const { fileSystem, directory, keys } = this;
      const file = await this.writing(data, (watched) =>
        writeSnapshot(fileSystem, directory, keys.current, { meta, source: 'saved', data: watched }),
      );
      await this.keepSnapshot(file);
    });
  }

  async openSnapshot(): Promise<OpenSnapshot | undefined> {
    this.mustBeUsable();
    return this.snapshot && this.reading(this.snapshot);
  }

  async stageSnapshot(meta: SnapshotMeta, data: AsyncIterable<Uint8Array>): Promise<StagedSnapshot> {
    this.mustBeUsable();
    const { fileSystem } = this;
    const path = join(this.directory, STAGED_NAME);
    const unfinished = await this.writing(data, async (watched) => {
      // What one before it has left that was neither installed nor discarded.
      await fileSystem.remove(path);
      return writeUnfinished(fileSystem, path, this.keys.current, { meta, source: 'installed', data: watched });
    });
    const staged = { meta, discard: () => fileSystem.remove(path).catch(() => {}) };
    this.staged.set(staged, unfinished);
    return staged;
  }

  async installSnapshot(staged: StagedSnapshot, hardState: HardState): Promise<void> {
    const unfinished = mustExist(this.staged.get(staged), 'the snapshot that was staged');
    return this.inSnapshotTurn(async () => {
      const file = await this.orFail(() => finishSnapshot(this.fileSystem, this.directory, unfinished));
      // The new segment's name appearing is the moment of change: before it the snapshot is an orphan that a restart
      // removes, after it everything older is void. Only then may older files go.
      await this.enqueue({
        kind: 'task',
        run: () => this.startSegment({ hardState, reset: staged.meta }),
      });
      await this.keepSnapshot(file);
      await this.enqueue({ kind: 'task', run: () => this.removeSegments(this.finished.length) });
    });
  }

  async compact(index: LogIndex): Promise<void> {
    const covered = this.snapshot?.meta.index ?? 0;
    assert(index <= covered, `cannot compact to ${index}: the newest snapshot is at ${covered}`);
    return this.enqueue({
      kind: 'task',
      run: async () => {
        const firstKept = this.finished.findIndex((segment) => segment.highestIndex > index);
        await this.removeSegments(firstKept === -1 ? this.finished.length : firstKept);
      },
    });
  }

  async rotateDataKey(dataKey: Uint8Array): Promise<void> {
    const save = mustExist(this.saveDataKeys, 'a place to keep data keys');
    const rotate = async (): Promise<void> => {
      const keys = this.keys.renewed(dataKey);
      // Before anything is sealed with it. Until something is, the earlier key opens all that a restart finds.
      await save(keys.dataKeys);
      this.keys = keys;
      await this.startSegment({});
    };
    // In the queue, where keys are forgotten too: neither may save them without what the other has changed.
    return this.inSnapshotTurn(() => this.enqueue({ kind: 'task', run: rotate }));
  }

  async filesOfEarlierKeys(): Promise<readonly string[]> {
    this.mustBeUsable();
    const files = await listSealedFiles(this.fileSystem, this.directory);
    const isEarlier = ({ keyCheck }: SealedFile): boolean =>
      keyCheck !== undefined && this.keys.find(keyCheck) !== this.keys.current;
    return files.filter(isEarlier).map(({ name }) => name);
  }

  /** Syncs what is written, unless the disk has failed, and lets go of the directory. */
  async close(): Promise<void> {
    if (this.phase === 'closed') return;
    this.phase = 'closed';
    await this.snapshotTurn;
    await this.queue.idle();
    try {
      if (this.failure === undefined) await this.writer?.finish();
      else await this.writer?.close();
    } finally {
      await this.unlock?.();
    }
  }

  /** Lets go of everything at once without writing or syncing anything more, as the end of the process would. */
  async abandon(): Promise<void> {
    if (this.phase === 'closed') return;
    this.phase = 'closed';
    this.fail(new LogStoreError('failed', `the log in ${this.directory} was abandoned`));
    await this.queue.idle();
    await this.writer?.close().catch(() => {});
    await this.unlock?.();
  }

  /**
   * Brings the directory to the state that `found` describes. Nothing here is reported as repaired before it is
   * durable.
   */
  private async repair(found: LogDirectory): Promise<readonly string[]> {
    const repairs: string[] = [];
    for (const { path, why } of found.rubbish) {
      await this.fileSystem.remove(path);
      repairs.push(why);
    }
    if (found.rubbish.length > 0) await this.fileSystem.syncDirectory(this.directory);
    if (!found.formatted) await writeFormat(this.fileSystem, this.directory);
    const last = found.segments.at(-1);
    if (last !== undefined) {
      // Also without a torn tail: what was read may be only in the kernel's memory, and is about to be relied upon. And
      // written again, not only synced: pages whose sync has failed count as clean, so that no sync would write them.
      const file = await this.fileSystem.openForWrite(last.path);
      await file.write(0, await file.read(0, last.endOffset));
      await file.truncate(last.endOffset);
      await file.syncData();
      await file.close();
    }
    if (found.tornTail !== undefined) repairs.push(found.tornTail);
    return repairs;
  }

  private async begin(found: LogDirectory): Promise<void> {
    this.snapshot = found.snapshot;
    this.olderSnapshots = [...found.olderSnapshots];
    this.finished = [...found.segments];
    const { index, term } = found.replay.end;
    this.follow([{ kind: 'origin', reset: false, lastIndex: index, lastTerm: term }]);
    // Never on in an old file: its record numbers, and with them its nonces, may be used up behind the cut.
    await this.startSegment({ hardState: found.hardState });
  }

  private enqueue(job: LogJob): Promise<void> {
    this.mustBeUsable();
    return this.queue.add(job);
  }

  private async writeGroup(group: readonly WriteJob[]): Promise<void> {
    const writer = mustExist(this.writer, 'the segment to write to');
    const items: LogItem[] = [];
    for (const job of group) for (const item of job.items) items.push(item);
    this.follow(items);
    await writer.append(packItems(items));
    if (group.some((job) => job.mustSync)) await writer.sync();
    if (writer.sizeBytes >= this.segmentBytes) await this.startSegment({});
  }

  /** Goes on in a new segment. `reset`: the log begins anew behind a snapshot. */
  private async startSegment(change: {
    readonly hardState?: HardState;
    readonly reset?: { readonly index: LogIndex; readonly term: number };
  }): Promise<void> {
    const previous = this.writer;
    if (previous !== undefined) {
      await previous.finish();
      this.finished.push({
        sequence: previous.sequence,
        path: previous.path,
        highestIndex: this.writerHighestIndex,
        endOffset: previous.sizeBytes,
      });
    }
    this.writer = undefined;
    this.writerHighestIndex = 0;
    const end = change.reset ?? this.written.end;
    const origin: LogItem[] = [
      { kind: 'origin', reset: change.reset !== undefined, lastIndex: end.index, lastTerm: end.term },
      { kind: 'hard-state', hardState: change.hardState ?? this.written.hardState },
    ];
    const sequence = (this.finished.at(-1)?.sequence ?? 0) + 1;
    const { fileSystem, directory, preallocationBytes } = this;
    this.writer = await SegmentWriter.create(
      { fileSystem, directory, sequence, preallocationBytes, ...this.keys.current },
      origin,
    );
    this.follow(origin);
  }

  private follow(items: readonly LogItem[]): void {
    for (const item of items) {
      const objection = this.written.apply(item);
      assert(objection === undefined, () => `a write must fit the log: ${objection}`);
      if (item.kind === 'entry') this.writerHighestIndex = Math.max(this.writerHighestIndex, item.entry.index);
    }
  }

  /** Oldest first, so that a crash in between leaves no gap. With the last file of an earlier key, the key goes. */
  private async removeSegments(count: number): Promise<void> {
    for (const segment of this.finished.slice(0, count)) {
      await this.fileSystem.remove(segment.path);
      this.finished.shift();
    }
    if (count > 0) await this.fileSystem.syncDirectory(this.directory);
    await this.forgetUnusedKeys();
  }

  private inSnapshotTurn(run: () => Promise<void>): Promise<void> {
    this.mustBeUsable();
    const done = this.snapshotTurn.then(() => {
      this.mustBeUsable();
      return run();
    });
    this.snapshotTurn = done.catch(() => {});
    return done;
  }

  /** What `data` itself throws (a broken stream) is the caller's affair; what the disk does not take is final. */
  private async writing<T>(
    data: AsyncIterable<Uint8Array>,
    write: (watched: AsyncIterable<Uint8Array>) => Promise<T>,
  ): Promise<T> {
    let sourceFailed = false;
    try {
      return await write(notingFailure(data, () => (sourceFailed = true)));
    } catch (error) {
      throw sourceFailed ? error : this.fail(error);
    }
  }

  private reading(snapshot: SnapshotFile): OpenSnapshot {
    const { fileSystem, keys } = this;
    return { ...snapshot, read: () => readSnapshotData(fileSystem, snapshot.path, keys) };
  }

  private async forgetUnusedKeys(): Promise<void> {
    if (this.keys.earlier.length === 0 || this.saveDataKeys === undefined) return;
    const keys = withoutUnusedKeys(this.keys, await listSealedFiles(this.fileSystem, this.directory));
    if (keys.earlier.length === this.keys.earlier.length) return;
    await this.saveDataKeys(keys.dataKeys);
    this.keys = keys;
  }

  private async orFail<T>(run: () => Promise<T>): Promise<T> {
    if (this.failure !== undefined) throw this.failure;
    try {
      return await run();
    } catch (error) {
      throw this.fail(error);
    }
  }

  private async keepSnapshot(file: SnapshotFile): Promise<void> {
    const { snapshot: before } = this;
    // One that was begun before a newer one was installed ends up behind it.
    const isNewest = before === undefined || file.meta.index >= before.meta.index;
    const older = isNewest ? before?.path : file.path;
    if (isNewest) this.snapshot = file;
    this.olderSnapshots = this.olderSnapshots.filter((path) => path !== file.path);
    if (older !== undefined && older !== this.snapshot?.path) this.olderSnapshots.unshift(older);
    const surplus = this.olderSnapshots.splice(this.keepOldSnapshots);
    if (surplus.length === 0) return;
    await this.orFail(async () => {
      for (const path of surplus) await this.fileSystem.remove(path);
      await this.fileSystem.syncDirectory(this.directory);
    });
  }

  private mustBeUsable(): void {
    if (this.failure !== undefined) throw this.failure;
    assert(this.phase === 'open', () => `the log store is ${this.phase}, wanted open`);
  }

  /** Remembers the first failure: all later calls reject with it. */
  private fail(error: unknown): LogStoreError {
    this.failure ??= toLogStoreError(error, `Cannot write the log in ${this.directory}`);
    return this.failure;
  }
}

/** What the disk has refused, as the error that ends the log store. `action` is what could not be done. */
function toLogStoreError(error: unknown, action: string): LogStoreError {
  if (error instanceof LogStoreError) return error;
  return new LogStoreError('failed', `${action}: ${messageOf(error)}`, { cause: error });
}

/** Passes `data` on, and tells `onFailure` when it is `data` that fails, not whoever takes it. */
async function* notingFailure<T>(data: AsyncIterable<T>, onFailure: () => void): AsyncGenerator<T> {
  try {
    for await (const part of data) yield part;
  } catch (error) {
    onFailure();
    throw error;
  }
}
