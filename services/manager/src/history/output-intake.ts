import type { AppendOutputRequest, TaskOutputMethods } from '@skep/contracts';
import {
  type Archive,
  type ArchiveBatch,
  type ArchiveStream,
  type CallContext,
  comparePositions,
  RpcError,
  type RpcHandlers,
} from '@skep/ports';
import { DirtyKeys } from '../reconcile/dirty-keys.ts';
import { APPEND_DEADLINE_MS, type ArchiveFeedsDependencies } from './archive-feeds.ts';
import { encodeLine } from './entry-codecs.ts';
import type { TaskDirectory } from './task-directory.ts';

/** Appends that wait for each archive. Beyond that, nodes are told to try again. */
const APPENDS_MAX = 128;
/** Twice what a worker sends at most. */
const REQUEST_BYTES_MAX = 512 * 1024;

export interface OutputIntakeDependencies extends ArchiveFeedsDependencies {
  readonly tasks: Pick<TaskDirectory, 'find'>;
  /** Called when the embedded archive has taken a task's last output. */
  readonly onStored: () => void;
}

/** Takes the output of tasks from their nodes. */
export class OutputIntake {
  private readonly parts: OutputIntakeDependencies;
  private readonly appendCounts = { embedded: 0, external: 0 };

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
        const [newest] = await this.useExternal((archive, signal) =>
          archive.read(stream, { newestFirst: true, limit: 1 }, signal),
        );
        return { positionMs: newest?.position[0] ?? 0 };
      },
      appendOutput: async (request, context) => {
        const batch = toBatch(this.streamOf(request.taskId, context), request);
        if (request.isLast) await this.storeLast(batch, context.signal);
        else await this.useExternal((archive, signal) => archive.append([batch], signal));
        return {};
      },
    };
  }

  /** The node is not kept waiting for the external archive: it has other tasks' last output to send. */
  private async storeLast(batch: ArchiveBatch, signal: AbortSignal): Promise<void> {
    const { embedded, archives, observer, onStored } = this.parts;
    await this.limited('embedded', () => embedded.append([batch], signal));
    onStored();
    if (archives.external === undefined) return;
    this.useExternal((archive, inTime) => archive.append([batch], inTime)).catch(() =>
      observer.observeArchiveDrop('logs', batch.entries.length),
    );
  }

  private async useExternal<T>(use: (archive: Archive, signal: AbortSignal) => Promise<T>): Promise<T> {
    const { external } = this.parts.archives;
    if (external === undefined) throw new RpcError('unavailable', 'The cluster has no external archive.');
    return this.limited('external', () => use(external, AbortSignal.timeout(APPEND_DEADLINE_MS)));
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
