import type { AppendOutputRequest, TaskOutputMethods } from '@skep/contracts';
import {
  type Archive,
  type ArchiveBatch,
  type ArchivePosition,
  type ArchiveStream,
  type CallContext,
  comparePositions,
  RpcError,
  type RpcHandlers,
  timeoutSignal,
} from '@skep/ports';
import { DirtyKeys } from '../../state/reconcile/dirty-keys.ts';
import { APPEND_DEADLINE_MS, type ArchiveFeedsDependencies } from './archive-feeds.ts';
import { encodeLine } from './entry-codecs.ts';
import type { TaskDirectory } from './task-directory.ts';

/** Appends that wait for each archive. Beyond that, nodes are told to try again. */
const APPENDS_MAX = 128;
/** Twice what a worker sends at most. */
const REQUEST_BYTES_MAX = 512 * 1024;
/** Tasks whose position is remembered. Those of a lost node never end, so the least recently written are forgotten. */
const POSITIONS_MAX = 50_000;

export interface OutputIntakeDependencies extends ArchiveFeedsDependencies {
  readonly tasks: Pick<TaskDirectory, 'find'>;
  /** Called when the embedded archive has taken a task's last output. */
  readonly onStored: () => void;
}

/** Takes the output of tasks from their nodes. */
export class OutputIntake {
  private readonly parts: OutputIntakeDependencies;
  private readonly appendCounts = { embedded: 0, external: 0 };
  /** By task: the newest line that an external archive is known to have. */
  private readonly positions = new WeakMap<Archive, Map<string, ArchivePosition>>();

  constructor(parts: OutputIntakeDependencies) {
    this.parts = parts;
  }

  handlers(): RpcHandlers<TaskOutputMethods> {
    const { store, archives } = this.parts;
    return {
      watchArchiveMode: async (_request, { signal }, out) => {
        const changed = new DirtyKeys();
        const subscriptions = [
          archives.onChange(() => changed.mark('')),
          store.onLeadershipChange(() => changed.mark('')),
        ];
        try {
          while (!signal.aborted) {
            changed.take();
            this.mustLead();
            await out.write({ keepsFullLogs: archives.external?.keepsFullLogs === true });
            await changed.wait(undefined, signal);
          }
        } finally {
          for (const unsubscribe of subscriptions) unsubscribe();
        }
      },
      getOutputPosition: async ({ taskId }, context) => {
        const stream = this.streamOf(taskId, context);
        return this.useExternal(async (archive, signal) => {
          const [newest] = await archive.read(stream, { newestFirst: true, limit: 1 }, signal);
          this.notePosition(archive, taskId, newest?.position);
          return { positionMs: newest?.position[0] ?? 0 };
        });
      },
      appendOutput: async (request, context) => {
        const batch = toBatch(this.streamOf(request.taskId, context), request);
        if (request.isLast) await this.storeLast(request.taskId, batch, context.signal);
        else await this.storeFull(request.taskId, batch);
        return {};
      },
    };
  }

  private storeFull(taskId: string, batch: ArchiveBatch): Promise<void> {
    return this.useExternal(async (archive, signal) => {
      await archive.append([batch], signal);
      this.notePosition(archive, taskId, batch.entries.at(-1)?.position);
    });
  }

  /** The node is not kept waiting for the external archive: it has other tasks' last output to send. */
  private async storeLast(taskId: string, batch: ArchiveBatch, signal: AbortSignal): Promise<void> {
    const { embedded, archives, observer, onStored } = this.parts;
    await this.limited('embedded', () => embedded.append([batch], signal));
    onStored();
    if (archives.external === undefined) return;
    const positions = this.positions.get(archives.external);
    const newest = positions?.get(taskId) ?? [0, 0];
    positions?.delete(taskId);
    // The last output repeats the end of the full log. Only what goes beyond that can be dropped.
    const count = batch.entries.filter(({ position }) => comparePositions(position, newest) > 0).length;
    this.useExternal((archive, inTime) => archive.append([batch], inTime)).catch(() =>
      observer.observeArchiveDrop('logs', count),
    );
  }

  private notePosition(archive: Archive, taskId: string, position: ArchivePosition | undefined): void {
    if (position === undefined) return;
    const positions = this.positions.get(archive) ?? new Map<string, ArchivePosition>();
    this.positions.set(archive, positions);
    positions.delete(taskId);
    positions.set(taskId, position);
    if (positions.size > POSITIONS_MAX) positions.delete(positions.keys().next().value ?? '');
  }

  private async useExternal<T>(use: (archive: Archive, signal: AbortSignal) => Promise<T>): Promise<T> {
    const { external } = this.parts.archives;
    if (external === undefined) throw new RpcError('unavailable', 'The cluster has no external archive.');
    return this.limited('external', () => use(external, timeoutSignal(APPEND_DEADLINE_MS)));
  }

  private async limited<T>(name: 'embedded' | 'external', act: () => Promise<T>): Promise<T> {
    if (this.appendCounts[name] >= APPENDS_MAX)
      throw new RpcError('unavailable', `The ${name} archive is busy. Try again.`);
    this.appendCounts[name] += 1;
    try {
      return await act();
    } catch (error) {
      this.parts.logger.debug('output-not-archived', { archive: name, error });
      throw new RpcError('unavailable', `The ${name} archive is unavailable. Try again.`);
    } finally {
      this.appendCounts[name] -= 1;
    }
  }

  private streamOf(taskId: string, { caller }: CallContext): ArchiveStream {
    this.mustLead();
    const task = this.parts.tasks.find(taskId);
    if (task !== undefined && caller.kind === 'certificate' && task.nodeId === caller.nodeId)
      return { kind: 'logs', task };
    throw new RpcError('not-found', `The calling node has no task "${taskId}".`);
  }

  private mustLead(): void {
    if (this.parts.store.leadership().isReadyLeader) return;
    throw new RpcError('unavailable', 'This manager is not the leader, or is not ready yet. Try again.');
  }
}

function toBatch(stream: ArchiveStream, { lines }: AppendOutputRequest): ArchiveBatch {
  const entries = lines.map(encodeLine);
  if (entries.reduce((sum, { data }) => sum + data.length, 0) > REQUEST_BYTES_MAX) {
    throw new RpcError('invalid-argument', `lines: over ${REQUEST_BYTES_MAX} bytes. Send fewer at a time.`);
  }
  if (entries.some(({ position }, at) => comparePositions(position, entries[at - 1]?.position ?? [0, 0]) <= 0)) {
    throw new RpcError('invalid-argument', 'lines: the positions must be positive and in ascending order.');
  }
  return { stream, entries };
}
