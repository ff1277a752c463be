import type { VolumeSnapshot } from '@skep/contracts';
import {
  confirmationTag,
  orderTag,
  RECEIPT_TAG,
  type RepositorySnapshot,
  snapshotTag,
  type VerdictKind,
  verdictTag,
} from '@skep/objects';
import { ALL_XATTRS, READ_CAPABILITIES } from '@skep/helper-containers';
import { Interruption } from '../../local-volumes/operation-errors.ts';
import { writeChunk } from '../commands/trailed-command.ts';
import { type LockContext, withLockWait } from './repository-locks.ts';
import { type Restic, type ResticCall, ResticFailure } from './restic.ts';
import { type BackupSummary, parseSummary } from './restic-output.ts';

/** Where a volume's files are in its snapshots, on whichever node they were taken. */
export const DATA_PATH = '/data';
/** The name of a dump's file in its snapshot. */
export const DUMP_FILE = 'dump';
const HOST = 'skep';
/** The volume's users wait for the final pass, so it does not sit out an outage of the storage. */
const FINAL_RETRIES_MAX = 10;
const MARK_LINE = 'skep-mark ';
const WRITABLE_PATH = '/writable';

/**
 * A mark is a time after which every write changes the file's ctime. The flush ensures that for memory-mapped files,
 * and the margin for file systems that keep whole seconds.
 */
const FIRST_PASS = `echo "${MARK_LINE}$(($(date +%s) - 2))"; sync -f ${DATA_PATH}; exec "$@"`;
/**
 * Arguments: the mark, then restic's command. A file that was written while the first pass read it can look unchanged.
 * Setting its access time changes its ctime, so that restic reads it again. If that fails, restic reads everything.
 */
const FINAL_PASS = `
mark=$1
shift
find ${WRITABLE_PATH} -type f -newerct "@$mark" -exec touch -a -c {} + 2>/dev/null || set -- "$@" --force
exec "$@"`;

/** A snapshot that does not count yet. */
export interface Draft extends BackupSummary {
  /** Finds it again, because tagging a snapshot changes its ID. */
  readonly runId: string;
  /** The time taken before a first pass. See FIRST_PASS. */
  readonly mark: number;
}

export interface SaveOptions {
  readonly tags: readonly string[];
  readonly onProgress?: (doneBytes: number, totalBytes: number) => void;
}

/** How a volume is read. A final pass reads only what has changed since its first. */
export type VolumePass =
  | { readonly kind: 'first' | 'live'; readonly parent: string | undefined }
  | { readonly kind: 'final'; readonly first: Draft; readonly isPaused: boolean };

/** Writes snapshots. It takes only restic's shared lock, so any number can be in use at a time. */
export class SnapshotWriter {
  private readonly context: LockContext;
  private readonly restic: Restic;
  private readonly orderTag: string;
  private readonly onWait: (awaited: string | undefined) => void;

  /** Its snapshots count as newer than `earlier`, which are those in the repository. */
  constructor(
    context: LockContext,
    restic: Restic,
    earlier: readonly RepositorySnapshot[],
    onWait: SnapshotWriter['onWait'] = () => undefined,
  ) {
    this.context = context;
    this.restic = restic;
    this.orderTag = orderTag(earlier, context.store.view.cluster()?.id ?? '');
    this.onWait = onWait;
  }

  async saveVolume(name: string, pass: VolumePass, options: SaveOptions): Promise<Draft> {
    const data = { name, target: DATA_PATH, readOnly: true };
    const call = { purpose: 'back up the volume', volumes: [data], capabilities: [...READ_CAPABILITIES, ALL_XATTRS] };
    if (pass.kind !== 'final') {
      const source = [...(pass.parent === undefined ? ['--force'] : ['--parent', pass.parent]), DATA_PATH];
      const command = pass.kind === 'first' ? ['sh', '-c', FIRST_PASS, 'sh'] : [];
      const tolerates = pass.kind === 'first' ? 'unread-files' : 'vanished-files';
      return this.waitingForLocks(() => this.save(source, options, { ...call, command, tolerates }));
    }
    // The next backup trusts this snapshot, so a frozen process's later writes to mapped pages must be noticed too.
    const script = `${pass.isPaused ? `sync -f ${DATA_PATH}` : ''}${FINAL_PASS}`;
    return this.save(['--parent', pass.first.snapshotId, DATA_PATH], options, {
      ...call,
      command: ['sh', '-c', script, 'sh', String(pass.first.mark)],
      volumes: [data, { name, target: WRITABLE_PATH, readOnly: false }],
      capabilities: [...call.capabilities, 'DAC_OVERRIDE', 'FOWNER'],
      retriesMax: FINAL_RETRIES_MAX,
      isUrgent: true,
    }).catch((error: unknown) => {
      // The users must not wait for another program.
      throw error instanceof ResticFailure && error.isLocked ? new Interruption('the repository was locked') : error;
    });
  }

  /** Saves a stream as one file. It is produced again if the repository was locked. */
  async saveStream(
    file: string,
    produce: (signal: AbortSignal) => AsyncIterable<Uint8Array> | Iterable<Uint8Array>,
    options: SaveOptions,
  ): Promise<Draft> {
    let sent = { bytes: 0, isComplete: false };
    const feed: ResticCall['feed'] = async (stdin, signal) => {
      const own = { bytes: 0, isComplete: false };
      sent = own;
      for await (const chunk of produce(signal)) {
        own.bytes += chunk.length;
        if (!(await writeChunk(stdin, chunk, signal))) return;
      }
      own.isComplete = true;
    };
    const call = { purpose: 'save the backup', command: [], feed };
    const draft = await this.waitingForLocks(() => this.save(['--stdin', '--stdin-filename', file], options, call));
    if (sent.isComplete && draft.sizeBytes === sent.bytes) return draft;
    throw new Interruption(`restic's input ended early, after ${draft.sizeBytes} bytes`);
  }

  /** Makes all of the snapshots count at once. */
  async commit(clusterId: string, drafts: readonly Draft[]): Promise<void> {
    const confirmations = drafts.map(({ runId, sizeBytes, fileCount }) => confirmationTag(runId, sizeBytes, fileCount));
    const text = Buffer.from(`${drafts.map(({ snapshotId }) => snapshotId).join('\n')}\n`);
    const tags = [RECEIPT_TAG, snapshotTag('cluster', clusterId), ...confirmations];
    await this.saveStream(RECEIPT_TAG, () => [text], { tags });
  }

  /** Records that the snapshots have passed or failed a verification. */
  async recordVerdict(clusterId: string, kind: VerdictKind, snapshots: readonly VolumeSnapshot[]): Promise<void> {
    const text = Buffer.from(`${snapshots.map(({ id }) => id).join('\n')}\n`);
    const tags = [kind, snapshotTag('cluster', clusterId), ...snapshots.map((one) => verdictTag(kind, one))];
    await this.saveStream(kind, () => [text], { tags });
  }

  /** `call.command` goes before restic's. */
  private async save(source: readonly string[], { tags, onProgress }: SaveOptions, call: ResticCall): Promise<Draft> {
    const runId = this.context.random.objectId();
    const tagFlags = [...tags, this.orderTag, snapshotTag('run', runId)].flatMap((tag) => ['--tag', tag]);
    const command = [...call.command, 'restic', 'backup', '--json', '--host', HOST, ...tagFlags, ...source];
    const lines = await this.restic.run({ ...call, command, ...(onProgress && { onProgress }) });
    const summary = lines.map(parseSummary).find((one) => one !== undefined);
    if (summary === undefined) throw this.restic.failure(call, 'it reported no snapshot');
    const mark = Number(lines.find((line) => line.startsWith(MARK_LINE))?.slice(MARK_LINE.length)) || 0;
    return { ...summary, runId, mark };
  }

  private waitingForLocks<T>(work: () => Promise<T>): Promise<T> {
    return withLockWait(this.context, this.restic, work, this.onWait);
  }
}
