import { once } from 'node:events';
import path from 'node:path';
import { Worker } from 'node:worker_threads';
import { Permits } from '@skep/adapter-system';
import { raise } from '@skep/base';
import type { StackFileRequest } from '@skep/dashboard-model';
import type { StackRequest, VariableUse } from '@skep/deploy';
import { type Clock, RpcError } from '@skep/ports';

/** Stands for the directory of a file that was pasted. */
export const DIRECTORY = '/pasted-stack-file';

/** The thread's script: beside this file in the source and in dist, and beside the manager's bundle in a release. */
const THREAD_FILE = path.join(import.meta.dirname, `stack-reader${path.extname(import.meta.filename)}`);
const HEAP_MIB_MAX = 512;
const DEADLINE_MS = 30_000;
/** Limits a user's running and waiting reads together, so that one user cannot make the others wait for long. */
const READS_PER_USER_MAX = 2;

/** `stack` is absent if there are problems. */
export interface ReadStack {
  readonly stack?: StackRequest;
  /** The resolved Compose file, for the stack's history. */
  readonly file?: object;
  readonly variables?: readonly VariableUse[];
  readonly problems: readonly string[];
  readonly warnings: readonly string[];
}

export function withoutDirectory(message: string): string {
  return message.replaceAll(`${DIRECTORY}/`, '');
}

/** Reads stack files in a worker thread, one at a time. Aliases can make a small file take seconds. */
export class StackReaders {
  private readonly turn = new Permits(1);
  private readonly readsByUser = new Map<string, number>();

  /** Rejects with RpcError if a limit is reached. */
  async read(request: StackFileRequest, user: string, clock: Clock, signal: AbortSignal): Promise<ReadStack> {
    if ((this.readsByUser.get(user) ?? 0) >= READS_PER_USER_MAX) {
      throw new RpcError(
        'resource-exhausted',
        `${READS_PER_USER_MAX} of your stack files are being read. Wait for them.`,
      );
    }
    raise(this.readsByUser, user, 1);
    try {
      return await this.turn.hold(signal, () => readInThread(request, clock, signal));
    } finally {
      raise(this.readsByUser, user, -1);
    }
  }
}

async function readInThread(request: StackFileRequest, clock: Clock, signal: AbortSignal): Promise<ReadStack> {
  const worker = new Worker(THREAD_FILE, {
    workerData: request,
    resourceLimits: { maxOldGenerationSizeMb: HEAP_MIB_MAX },
  });
  const ended = new AbortController();
  void clock.sleep(DEADLINE_MS, AbortSignal.any([signal, ended.signal])).then(() => ended.abort());
  try {
    const [text] = (await once(worker, 'message', { signal: ended.signal })) as [string];
    return JSON.parse(text) as ReadStack;
  } catch (error) {
    signal.throwIfAborted();
    if (!ended.signal.aborted && (error as { readonly code?: string }).code !== 'ERR_WORKER_OUT_OF_MEMORY') throw error;
    const limits = `${DEADLINE_MS / 1000} s or ${HEAP_MIB_MAX} MiB`;
    throw new RpcError(
      'resource-exhausted',
      `Reading the stack file takes over ${limits}. Use "swarmctl stack deploy".`,
    );
  } finally {
    ended.abort();
    // An error that nobody listens for would end the process.
    await worker.on('error', () => undefined).terminate();
  }
}
