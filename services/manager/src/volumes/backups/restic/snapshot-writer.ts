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
import { VolumeNode } from '../../local-volumes/volume-node.ts';
import { writeChunk } from '../commands/trailed-command.ts';
import { type LockContext, withLockWait } from './repository-locks.ts';
import { type Restic, type ResticCall, ResticFailure } from './restic.ts';
import { type BackupSummary, parseReadItem, parseSummary } from './restic-output.ts';
import { DATA_PATH, GATED_SCRIPT, READY_LINE } from './restic-scripts.ts';

/** The name of a dump's file in its snapshot. */
export const DUMP_FILE = 'dump';
const HOST = 'skep';
/** The volume's users wait for the final pass, so it does not sit out an outage of the storage. */
const FINAL_RETRIES_MAX = 10;
/** A dump may wait for a lock in its database. */
const STREAM_SILENCE_MS_MAX = 30 * 60_000;

/** A snapshot that does not count yet. */
export interface Draft extends BackupSummary {
  /** Finds it again, because tagging a snapshot changes its ID. */
  readonly runId: string;
  readonly takenAtMs: number;
  /** False if it lacks files that could not be read. */
  readonly isComplete: boolean;
}

export interface SaveOptions extends Pick<ResticCall, 'number' | 'onProgress'> {
  readonly tags: readonly string[];
  /** On the node's clock. Default: now. */
  readonly takenAtMs?: number;
}

/** Lets restic do all else before a pause, and after it. */
export interface Gate {
  /** restic reads the files when this resolves, and is killed if it rejects. */
  readonly opened: Promise<void>;
  /** restic needs nothing more from the repository before it reads. */
  readonly onReady: () => void;
  /** The files may change again. */
  readonly onRead: () => void;
}

/** How a volume is read. Files that are as in the `parent` snapshot are not read again. */
export type VolumePass = { readonly parent: string | undefined } & (
  | { readonly kind: 'first' | 'live' }
  | { readonly kind: 'final'; readonly gate: Gate }
  /** From a directory of the node that has the volume's files as they were. */
  | { readonly kind: 'copy'; readonly path: string }
);

/** Writes snapshots. It takes only restic's shared lock, so any number can be in use at a time. */
export class SnapshotWriter {
  private readonly context: LockContext;
  private readonly restic: Restic;
  private readonly orderTag: string;
  private readonly onWait: (awaited: string | undefined) => void;
  private clockOffsetMs: Promise<number> | undefined;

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

  /** What the node's clock showed when the leader's monotonic clock showed `atMs`. */
  async nodeTimeMs(atMs = this.context.clock.monotonicMs()): Promise<number> {
    const { clock } = this.context;
    this.clockOffsetMs ??= new VolumeNode(this.restic.engine, this.restic.options.signal)
      .wallTimeMs()
      .then((timeMs) => (timeMs || clock.wallTimeMs()) - clock.monotonicMs());
    return Math.round(atMs + (await this.clockOffsetMs));
  }

  async saveVolume(name: string, pass: VolumePass, options: SaveOptions): Promise<Draft> {
    const source = [...(pass.parent === undefined ? ['--force'] : ['--parent', pass.parent]), DATA_PATH];
    const call: ResticCall = {
      purpose: 'back up the volume',
      command: [],
      capabilities: [...READ_CAPABILITIES, ALL_XATTRS],
      ...(pass.kind === 'copy'
        ? { binds: [{ source: pass.path, target: DATA_PATH }] }
        : { volumes: [{ name, target: DATA_PATH, readOnly: true }] }),
      ...(pass.kind === 'first' && { tolerates: 'unread-files' }),
      ...(pass.kind === 'live' && { tolerates: 'vanished-files' }),
    };
    if (pass.kind === 'final') return this.saveAtGate(source, options, call, pass.gate);
    return this.waitingForLocks(() => this.save(source, options, call));
  }

  private async saveAtGate(source: string[], options: SaveOptions, call: ResticCall, gate: Gate): Promise<Draft> {
    const seen = { isReady: false, isOpen: false, isEarly: false };
    const draft = await this.save(source, options, {
      ...call,
      command: ['sh', '-c', GATED_SCRIPT, 'sh', this.context.random.objectId()],
      feed: async (stdin) => {
        await gate.opened;
        seen.isOpen = true;
        stdin.write('\n');
      },
      onLine: (line) => {
        if (line === READY_LINE) {
          seen.isReady = true;
          gate.onReady();
        } else if (parseReadItem(line) === `${DATA_PATH}/`) {
          seen.isEarly = !seen.isOpen;
          gate.onRead();
        }
      },
      retriesMax: FINAL_RETRIES_MAX,
      isUrgent: true,
    }).catch((error: unknown) => {
      // The users must not wait for another program.
      throw error instanceof ResticFailure && error.isLocked ? new Interruption('the repository was locked') : error;
    });
    if (seen.isReady && !seen.isEarly) return draft;
    throw this.restic.failure(call, 'it read the files before their users were paused');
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
    const call = { purpose: 'save the backup', command: [], feed, silenceMsMax: STREAM_SILENCE_MS_MAX };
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
  private async save(source: readonly string[], given: SaveOptions, call: ResticCall): Promise<Draft> {
    const { tags, takenAtMs = await this.nodeTimeMs(), ...options } = given;
    const runId = this.context.random.objectId();
    const tagFlags = [...tags, this.orderTag, snapshotTag('run', runId)].flatMap((tag) => ['--tag', tag]);
    const time = new Date(takenAtMs).toISOString().replace('T', ' ').replace('Z', '');
    const flags = ['--json', '--host', HOST, '--time', time, ...tagFlags];
    const command = [...call.command, 'restic', 'backup', ...flags, ...source];
    let isComplete = true;
    const lines = await this.restic.run({ ...call, ...options, command, onIncomplete: () => (isComplete = false) });
    const summary = lines.map(parseSummary).find((one) => one !== undefined);
    if (summary === undefined) throw this.restic.failure(call, 'it reported no snapshot');
    return { ...summary, runId, takenAtMs, isComplete };
  }

  private waitingForLocks<T>(work: () => Promise<T>): Promise<T> {
    return withLockWait(this.context, this.restic, work, this.onWait);
  }
}
