import { writeState } from '@skep/adapter-manager-state';
import type { Clock, Logger, LogStore, RaftTransport } from '@skep/ports';
import {
  type Entry,
  entryBytes,
  firstEntryToKeep,
  type InstallSnapshot,
  type LogIndex,
  type MemberStatus,
  type MemoryLog,
  type RaftId,
  type TailBounds,
} from '@skep/raft';
import type { AppliedState } from './applied-state.ts';
import type { Inbox } from './inbox.ts';
import { SNAPSHOT_STALL_TIMEOUT_MS } from './limits.ts';
import type { RaftObserver } from './options.ts';

export interface SnapshotsOptions {
  readonly self: RaftId;
  readonly state: AppliedState;
  readonly log: MemoryLog;
  readonly logStore: LogStore;
  readonly inbox: Inbox;
  readonly clock: Clock;
  readonly logger: Logger;
  readonly observer: RaftObserver;
  readonly entriesMax: number;
  readonly bytesMax: number;
  /** A full log makes a snapshot due, too. */
  readonly isLogFull: () => boolean;
  /** What stays in memory behind a snapshot. */
  readonly tail: TailBounds;
  /** What this manager knows of the others while it leads. */
  readonly followers: () => Iterable<MemberStatus>;
}

/**
 * Takes snapshots beside the loop, shortens the log behind them, and streams them to followers that need one. Whatever
 * concerns the core or the log's mirror is done by the loop, through its inbox.
 */
export class Snapshots {
  private readonly options: SnapshotsOptions;
  private entriesSince = 0;
  private bytesSince = 0;
  private hasBegun = false;
  private saving: Promise<void> | undefined;
  private readonly running = new Set<Promise<void>>();
  private readonly ending = new AbortController();
  /** Of snapshots that are being sent: ends each. */
  private readonly streams = new Set<AbortController>();

  constructor(options: SnapshotsOptions) {
    this.options = options;
  }

  get isSaving(): boolean {
    return this.saving !== undefined;
  }

  /** Counts what was applied. */
  note(entries: readonly Entry[]): void {
    this.entriesSince += entries.length;
    for (const entry of entries) this.bytesSince += entryBytes(entry);
  }

  /**
   * Begins a snapshot if one is due. For the loop, between two Readys. While one is being saved the log in memory
   * grows, up to LOG_BYTES_MAX; what was applied meanwhile counts towards the next.
   */
  maybeSave(): void {
    const { entriesMax, bytesMax, isLogFull } = this.options;
    if (this.saving !== undefined || this.entriesSince === 0) return;
    const share = this.hasBegun ? 1 : this.firstShare();
    const isDue = this.entriesSince >= share * entriesMax || this.bytesSince >= share * bytesMax;
    if (isDue || isLogFull()) void this.begin();
  }

  /**
   * The part of the bounds that makes the first snapshot due. All managers apply the same, and while a quorum of them
   * took snapshots every write would wait: so some begin sooner, and after that each keeps its own time.
   */
  private firstShare(): number {
    const { voters } = this.options.state.confState;
    return 1 - Math.max(0, voters.indexOf(this.options.self)) / (2 * Math.max(1, voters.length));
  }

  /** Takes a snapshot of what is applied now, due or not. Resolves when the log is shortened behind it. */
  async saveNow(): Promise<void> {
    while (this.saving !== undefined) await this.saving;
    if (this.options.state.index > 0 && !this.ending.signal.aborted) await this.begin();
  }

  /** Streams the newest snapshot to the follower `message` is for, and lets the core know how it ended. */
  send(transport: RaftTransport, message: InstallSnapshot): void {
    this.track(this.stream(transport, message));
  }

  /** This manager does not lead: followers would ignore its snapshots, and refuse the next leader's meanwhile. */
  endStreams(): void {
    for (const stream of this.streams) stream.abort(new Error('This manager is no longer the leader.'));
  }

  /** Ends streams, and waits for a snapshot that is being saved. */
  async stop(): Promise<void> {
    this.ending.abort();
    this.endStreams();
    await Promise.all(this.running);
  }

  private track(task: Promise<void>): void {
    const tracked = task.finally(() => this.running.delete(tracked));
    this.running.add(tracked);
  }

  private begin(): Promise<void> {
    this.hasBegun = true;
    this.entriesSince = 0;
    this.bytesSince = 0;
    const saving = this.save().finally(() => {
      this.saving = undefined;
    });
    this.saving = saving;
    this.track(saving);
    return saving;
  }

  private async save(): Promise<void> {
    const { state, log, logStore, inbox, clock, logger, observer } = this.options;
    const startedMs = clock.monotonicMs();
    const { meta, state: captured } = state.capture();
    let sizeBytes = 0;
    const counted = notingTaken(writeState(captured), (piece) => (sizeBytes += piece.length));
    try {
      await logStore.saveSnapshot(meta, counted);
    } catch (error) {
      // The log store has failed for good: the loop must learn of it and end.
      inbox.pushEvent({ kind: 'failed', error });
      return;
    }
    const durationMs = clock.monotonicMs() - startedMs;
    logger.info('snapshot-saved', { index: meta.index, sizeBytes, durationMs });
    observer.observeSnapshot?.(durationMs, sizeBytes);
    await this.inLoop(() => {
      // A newer one may have been installed meanwhile.
      if ((log.snapshot()?.index ?? 0) >= meta.index) return;
      log.createSnapshot(meta.index, meta.confState);
      log.compact(firstEntryToKeep(log, meta.index, this.options.followers(), this.options.tail) - 1);
    });
    if (!this.ending.signal.aborted) await this.compact(meta.index);
  }

  /** Resolves when the loop has done it, or will do nothing more. */
  private inLoop(run: () => void): Promise<void> {
    return new Promise((resolve) => {
      const { signal } = this.ending;
      if (signal.aborted) return resolve();
      const done = (): void => {
        // The signal lives as long as this manager, and would keep the state that was captured.
        signal.removeEventListener('abort', done);
        resolve();
      };
      signal.addEventListener('abort', done);
      const runAndResolve = (): void => {
        run();
        done();
      };
      this.options.inbox.pushEvent({ kind: 'task', run: runAndResolve });
    });
  }

  /** On disk nothing is kept behind the snapshot: a restart reads only what follows it. */
  private async compact(index: LogIndex): Promise<void> {
    try {
      await this.options.logStore.compact(index);
    } catch (error) {
      this.options.inbox.pushEvent({ kind: 'failed', error });
    }
  }

  private async stream(transport: RaftTransport, message: InstallSnapshot): Promise<void> {
    const { logStore, inbox, logger } = this.options;
    const peer = message.to;
    const stream = new AbortController();
    this.streams.add(stream);
    try {
      const snapshot = await logStore.openSnapshot();
      if (snapshot === undefined) throw new Error('there is no snapshot to send');
      stream.signal.throwIfAborted();
      logger.info('snapshot-sending', { peer, index: snapshot.meta.index, sizeBytes: snapshot.sizeBytes });
      // A newer one than the core named serves as well: the follower answers with the index it has reached.
      const named: InstallSnapshot = { ...message, snapshot: snapshot.meta };
      await transport.sendSnapshot(named, snapshot, this.watched(snapshot.read(), stream), stream.signal);
      inbox.pushEvent({ kind: 'snapshot-sent', peer, outcome: 'finished' });
    } catch (error) {
      logger.warn('snapshot-not-sent', { peer, error: (stream.signal.reason as unknown) ?? error });
      inbox.pushEvent({ kind: 'snapshot-sent', peer, outcome: 'failed' });
    } finally {
      this.streams.delete(stream);
      stream.abort();
    }
  }

  /** Passes `data` on, and ends `stream` when nothing more is taken of it for SNAPSHOT_STALL_TIMEOUT_MS. */
  private watched(data: AsyncIterable<Uint8Array>, stream: AbortController): AsyncIterable<Uint8Array> {
    const { clock } = this.options;
    let takenAtMs = clock.monotonicMs();
    const watch = async (): Promise<void> => {
      while (!stream.signal.aborted) {
        const leftMs = takenAtMs + SNAPSHOT_STALL_TIMEOUT_MS - clock.monotonicMs();
        if (leftMs > 0) await clock.sleep(leftMs, stream.signal);
        else stream.abort(new Error(`The follower read nothing for ${SNAPSHOT_STALL_TIMEOUT_MS / 1000} s.`));
      }
    };
    void watch();
    return notingTaken(data, () => (takenAtMs = clock.monotonicMs()));
  }
}

/**
 * Passes `data` on, and tells of each piece once the next is asked for. Not declared where it is used: such a generator
 * gets a hidden class each time, which keeps all that it sees, a captured state too, until the next full collection.
 */
async function* notingTaken(
  data: AsyncIterable<Uint8Array>,
  onTaken: (piece: Uint8Array) => void,
): AsyncGenerator<Uint8Array> {
  for await (const piece of data) {
    yield piece;
    onTaken(piece);
  }
}
