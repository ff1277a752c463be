import type { Entry, HardState, LogIndex, SnapshotMeta } from '@skep/raft';
import type { SnapshotContent } from './raft-transport.ts';

/** What a restart finds on disk. `entries` follow the snapshot without a gap. */
export interface RecoveredLog {
  readonly hardState: HardState;
  readonly entries: readonly Entry[];
  /** Checked already. `read` gives its bytes piece by piece, so that a large one is never in memory as a whole. */
  readonly snapshot?: OpenSnapshot;
  /** What was repaired on the way, for the log: a torn record truncated, an unfinished snapshot removed. */
  readonly repairs: readonly string[];
}

/** One batch to make durable. Entries may overwrite a suffix of the log that was never committed. */
export interface LogWrite {
  readonly hardState?: HardState | undefined;
  readonly entries: readonly Entry[];
  /** False when losing this write in a crash is harmless (only the commit index moved). */
  readonly mustSync: boolean;
}

/** Damage that must not be papered over. The process stops and tells the operator. */
export class LogStoreError extends Error {
  override readonly name = 'LogStoreError';
  /**
   * corrupt: a record in the middle does not check. failed: the disk refused a write or a sync; nothing after it may be
   * trusted.
   */
  readonly code: 'corrupt' | 'failed' | 'locked' | 'unsupported-version';

  constructor(code: LogStoreError['code'], message: string, options?: ErrorOptions) {
    super(message, options);
    this.code = code;
  }
}

/** A snapshot that can be streamed. */
export interface OpenSnapshot extends SnapshotContent {
  readonly meta: SnapshotMeta;
  read(): AsyncIterable<Uint8Array>;
}

/** A snapshot from the leader that lies on the disk and counts for nothing yet. */
export interface StagedSnapshot {
  readonly meta: SnapshotMeta;
  /** It will not be installed. Never rejects. */
  discard(): Promise<void>;
}

/**
 * The durable half of raft: log, hard state, snapshots. One writer; the driver waits for each call to settle before the
 * messages that depend on it leave, but may have several appends in flight: they settle in order.
 */
export interface LogStore {
  /** Reads what is there. Called once, first. Rejects with LogStoreError `corrupt` rather than guess. */
  recover(): Promise<RecoveredLog>;
  /** Resolves once the batch is on disk (synced when `mustSync`). After a rejection every later call rejects too. */
  append(write: LogWrite): Promise<void>;
  /**
   * Makes a snapshot durable, beside the log and renamed into place. `data` is produced piece by piece so that a large
   * one does not block the process. Entries up to `meta.index` may be dropped afterwards by `compact`.
   */
  saveSnapshot(meta: SnapshotMeta, data: AsyncIterable<Uint8Array>): Promise<void>;
  /** The newest snapshot's bytes, for a follower that needs them; undefined when there is none. */
  openSnapshot(): Promise<OpenSnapshot | undefined>;
  /**
   * Writes a snapshot that arrives to the disk while the log goes on; rejects with whatever `data` gave. One at a time:
   * a restart, or the next one, removes what was neither installed nor discarded.
   */
  stageSnapshot(meta: SnapshotMeta, data: AsyncIterable<Uint8Array>): Promise<StagedSnapshot>;
  /**
   * Replaces the whole log by a snapshot that was staged: after it, the log starts behind its index. With `hardState`
   * so that the two can't disagree after a crash.
   */
  installSnapshot(staged: StagedSnapshot, hardState: HardState): Promise<void>;
  /** Frees segments that hold only entries up to and including `index`; `index` is covered by a saved snapshot. */
  compact(index: LogIndex): Promise<void>;
  /**
   * Seals whatever is written from here on with another data key, which is kept for the next start before that. Files
   * sealed with earlier keys stay readable; each key is forgotten when the last of its files has gone.
   */
  rotateDataKey(dataKey: Uint8Array): Promise<void>;
  /** Names of the files that are sealed with an earlier key. */
  filesOfEarlierKeys(): Promise<readonly string[]>;
  close(): Promise<void>;
}
