import { join } from 'node:path';
import type { NodeCredentials } from '@skep/adapter-grpc';
import { EmbeddedArchive, NodeFileSystem } from '@skep/adapter-log-store';
import type { StateDirectory } from '@skep/adapter-state-dir';
import type { Archive, Runnable } from '@skep/ports';
import type { RaftNode } from '../../cluster/raft/raft-node.ts';
import { openSealedDirectory } from '../../cluster/raft/sealed-log-store.ts';
import { SeriesArchive } from '../series/series-archive.ts';
import { SPANS } from '../series/series-frames.ts';
import { ArchiveFeeds, type ArchiveFeedsDependencies } from './archive-feeds.ts';
import type { HistorySources } from './history-reader.ts';
import { OutputCopies } from './output-copies.ts';
import { OutputIntake } from './output-intake.ts';
import { TaskDirectory } from './task-directory.ts';

const EMBEDDED_AGE_MS_MAX = 7 * 24 * 60 * 60_000;
/** For each kind of stream, after compression. */
const EMBEDDED_SIZE_BYTES_MAX = 64 * 1024 * 1024;

export interface HistoryOptions extends Omit<ArchiveFeedsDependencies, 'embedded'> {
  readonly store: RaftNode;
  readonly stateDirectory: StateDirectory;
  readonly credentials: NodeCredentials;
  readonly selfNodeId: string;
}

/** A manager's embedded archive, and everything that feeds it and the external one. */
export class History implements Runnable, HistorySources {
  readonly name = 'history';
  readonly embedded: EmbeddedArchive;
  readonly intake: OutputIntake;
  readonly copies: OutputCopies;
  readonly series: SeriesArchive;
  private readonly options: HistoryOptions;
  private readonly feeds: ArchiveFeeds;
  private readonly tasks: TaskDirectory;

  constructor(options: HistoryOptions) {
    const { raftPath, lock } = options.stateDirectory;
    this.options = options;
    // Inside the Raft directory, so that it is deleted with the log and its key.
    this.embedded = new EmbeddedArchive({
      fileSystem: new NodeFileSystem(),
      directory: join(raftPath, 'archive'),
      dataKeys: async () => (await openSealedDirectory(raftPath, { lock })).keys,
      ageMsMax: EMBEDDED_AGE_MS_MAX,
      shorterAgesMs: { 'series-hour': SPANS.hour.lengthMs, 'series-day': SPANS.day.lengthMs },
      sizeBytesMax: EMBEDDED_SIZE_BYTES_MAX,
      clock: options.clock,
      logger: options.logger,
    });
    this.tasks = new TaskDirectory(options.store);
    const parts = { ...options, embedded: this.embedded };
    this.feeds = new ArchiveFeeds(parts);
    this.series = new SeriesArchive(parts);
    this.copies = new OutputCopies({ ...parts, series: this.series });
    this.intake = new OutputIntake({ ...parts, tasks: this.tasks, onStored: () => this.copies.announce() });
  }

  get external(): Archive | undefined {
    return this.options.archives.external;
  }

  get recordedVersion(): number | undefined {
    return this.feeds.recordedVersion;
  }

  async run(signal: AbortSignal): Promise<void> {
    const { embedded, options } = this;
    const unfollow = this.tasks.follow();
    options.store.onDataKeyRotated = () =>
      embedded.rotateKey().catch((error: unknown) => options.logger.warn('archive-key-not-rotated', { error }));
    try {
      await Promise.all([this.feeds.run(signal), this.copies.run(signal)]);
    } finally {
      unfollow();
      await embedded.close();
    }
  }
}
