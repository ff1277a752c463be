import type { BackupRetention } from '@skep/contracts';
import { GOOD_TAG, RETENTION_PERIODS, type RepositorySnapshot, snapshotTag } from '@skep/objects';
import { READ_CAPABILITIES } from '../../volume-data/helper-containers/helper-spec.ts';
import { Interruption } from '../../volume-data/operation-errors.ts';
import type { VolumeDataContext } from '../../volume-data/volume-data-context.ts';
import { writeChunk } from '../command-streams.ts';
import { withLockRetries } from './repository-locks.ts';
import { type Restic, type ResticCall, ResticFailure } from './restic.ts';
import { type BackupSummary, parseSummary } from './restic-output.ts';

/** Where a volume's files are in its snapshots, on whichever node they were taken. */
export const DATA_PATH = '/data';
/** Where a dump is. */
export const DUMP_FILE = 'dump';
const HOST = 'skep';
/** restic saved a snapshot without some of the files. */
const INCOMPLETE = 3;
/** The volume's users wait for the final pass, so it does not sit out an outage of the storage. */
const FINAL_RETRIES_MAX = 10;
const FORGOTTEN_AT_ONCE_MAX = 500;

/** A snapshot that does not count yet. */
export interface Draft extends BackupSummary {
  /** Finds it again, because tagging a snapshot changes its ID. */
  readonly runTag: string;
}

export interface SaveOptions {
  readonly tags: readonly string[];
  readonly onProgress?: (doneBytes: number, totalBytes: number) => void;
}

/** Writes the snapshots of one volume, or of the cluster's state. Only one may be in use at a time. */
export class SnapshotSeries {
  private readonly context: VolumeDataContext;
  private readonly restic: Restic;
  private readonly tags: readonly string[];

  /** `tags` select the series. */
  constructor(context: VolumeDataContext, restic: Restic, tags: readonly string[]) {
    this.context = context;
    this.restic = restic;
    this.tags = tags;
  }

  /** Files that have not changed since `parent` are not read. Without one, all are. */
  saveVolume(
    name: string,
    options: SaveOptions & { readonly parent: string | undefined; readonly pass?: 'first' | 'final' },
  ): Promise<Draft> {
    const source = [...(options.parent === undefined ? ['--force'] : ['--parent', options.parent]), DATA_PATH];
    return this.save(source, options, {
      purpose: 'back up the volume',
      volumes: [{ name, target: DATA_PATH, readOnly: true }],
      capabilities: READ_CAPABILITIES,
      ...(options.pass === 'first' && { toleratedExitCode: INCOMPLETE }),
      ...(options.pass === 'final' && { retriesMax: FINAL_RETRIES_MAX }),
    });
  }

  /** Saves a stream as one file. It may be produced again if the repository was locked. */
  async saveStream(
    file: string,
    produce: (signal: AbortSignal) => AsyncIterable<Uint8Array>,
    options: SaveOptions,
  ): Promise<Draft> {
    let sent = { bytes: 0, isComplete: false };
    const draft = await this.save(['--stdin', '--stdin-filename', file], options, {
      purpose: 'save the backup',
      feed: async (stdin, signal) => {
        const own = { bytes: 0, isComplete: false };
        sent = own;
        for await (const chunk of produce(signal)) {
          own.bytes += chunk.length;
          if (!(await writeChunk(stdin, chunk, signal))) return;
        }
        own.isComplete = true;
      },
    });
    if (sent.isComplete && draft.sizeBytes === sent.bytes) return draft;
    throw new Interruption(`restic's input ended early, after ${draft.sizeBytes} bytes`);
  }

  /** Makes a snapshot count, and returns its final ID. */
  async commit({ runTag, snapshotId, sizeBytes, fileCount }: Draft): Promise<string> {
    const added = [GOOD_TAG, snapshotTag('size', sizeBytes), snapshotTag('files', fileCount)];
    const call = {
      purpose: 'mark the snapshot as good',
      command: ['restic', 'tag', '--add', added.join(','), snapshotId],
    };
    await this.runLocking(call);
    // restic exits with 0 even if it could not change a snapshot.
    const [good] = await this.restic.snapshots([runTag, GOOD_TAG]);
    if (good === undefined) throw this.restic.failure(call, 'the snapshot did not change');
    return good.id;
  }

  /** Removes those of the snapshots that belong to the series and never became good. */
  forgetUnfinished(snapshots: readonly RepositorySnapshot[]): Promise<string | undefined> {
    const isUnfinished = ({ tags }: RepositorySnapshot): boolean =>
      !tags.includes(GOOD_TAG) && this.tags.every((tag) => tags.includes(tag));
    return this.forget(
      snapshots
        .filter(isUnfinished)
        .map(({ id }) => id)
        .slice(0, FORGOTTEN_AT_ONCE_MAX),
    );
  }

  /** Only good snapshots are counted, so failed ones never displace them. */
  retain(retention: BackupRetention): Promise<string | undefined> {
    const counts = RETENTION_PERIODS.filter((period) => retention[period] > 0);
    const rules = counts.map((period) => `--keep-${period}=${retention[period]}`);
    return this.forget(['--tag', [...this.tags, GOOD_TAG].join(','), '--group-by', 'host', ...rules]);
  }

  /** Returns why it failed, which does not make a backup fail. */
  async forget(selection: readonly string[]): Promise<string | undefined> {
    if (selection.length === 0) return undefined;
    try {
      await this.runLocking({
        purpose: 'remove old snapshots',
        command: ['restic', 'forget', '--quiet', ...selection],
      });
      return undefined;
    } catch (error) {
      if (error instanceof ResticFailure) return error.message;
      throw error;
    }
  }

  private async save(
    source: readonly string[],
    { tags, onProgress }: SaveOptions,
    call: Omit<ResticCall, 'command'>,
  ): Promise<Draft> {
    const runTag = snapshotTag('run', this.context.random.objectId());
    const tagFlags = [...new Set([...this.tags, ...tags, runTag])].flatMap((tag) => ['--tag', tag]);
    const command = ['restic', 'backup', '--json', '--host', HOST, ...tagFlags, ...source];
    const lines = await this.runLocking({ ...call, command, ...(onProgress && { onProgress }) });
    const summary = lines.map(parseSummary).find((one) => one !== undefined);
    if (summary === undefined) throw this.restic.failure(call, 'it reported no snapshot');
    return { ...summary, runTag };
  }

  private runLocking(call: ResticCall): Promise<readonly string[]> {
    return withLockRetries(this.context, this.restic, () => this.restic.run(call));
  }
}
