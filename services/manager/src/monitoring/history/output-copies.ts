import { type NodeCredentials, RpcChannel } from '@skep/adapter-grpc';
import type { EmbeddedArchive } from '@skep/adapter-log-store';
import type { OutputCopiesMethods } from '@skep/contracts';
import { type Clock, type Logger, type RpcClient, RpcError, type RpcHandlers } from '@skep/ports';
import { DirtyKeys } from '../../state/reconcile/dirty-keys.ts';
import type { ReplicatedStore } from '../../state/replicated-store.ts';
import type { SeriesArchive } from '../series/series-archive.ts';
import { encodeLine, parseLine } from './entry-codecs.ts';

const OUTPUTS_PER_MESSAGE = 1_000;
const RETRY_MS = 2_000;
const GET_DEADLINE_MS = 10_000;

export interface OutputCopiesDependencies {
  readonly store: ReplicatedStore;
  readonly embedded: EmbeddedArchive;
  readonly series: SeriesArchive;
  readonly credentials: NodeCredentials;
  readonly selfNodeId: string;
  readonly clock: Clock;
  readonly logger: Logger;
}

/**
 * Gives every manager the last output of every task. Each one watches what the others have and fetches what it lacks,
 * so a new manager, or one that was down, catches up in the same way. The series are copied over the same connections.
 */
export class OutputCopies {
  private readonly parts: OutputCopiesDependencies;
  private readonly watchers = new Set<DirtyKeys>();

  constructor(parts: OutputCopiesDependencies) {
    this.parts = parts;
  }

  /** Tells the other managers that the embedded archive has new output. */
  announce(): void {
    for (const watcher of this.watchers) watcher.mark('');
  }

  handlers(): RpcHandlers<OutputCopiesMethods> {
    const { embedded, series } = this.parts;
    return {
      watchSeriesEntries: series.watchEntries,
      watchOutputs: async (_request, { signal }, out) => {
        const stored = new DirtyKeys();
        this.watchers.add(stored);
        try {
          for (let cursor = 0; !signal.aborted; ) {
            stored.take();
            const page = await embedded.listOutputs(cursor, OUTPUTS_PER_MESSAGE, signal);
            ({ cursor } = page);
            if (page.outputs.length > 0) await out.write({ outputs: page.outputs });
            else await stored.wait(undefined, signal);
          }
        } finally {
          this.watchers.delete(stored);
        }
      },
      getOutput: async ({ taskId }, { signal }) => {
        const task = (await embedded.findTasks({ taskIdPrefix: taskId }, signal)).find((one) => one.taskId === taskId);
        if (task === undefined) throw new RpcError('not-found', `There is no archived output of task "${taskId}".`);
        const entries = await embedded.read({ kind: 'logs', task }, { limit: Number.MAX_SAFE_INTEGER }, signal);
        return { ...task, lines: entries.flatMap((entry) => parseLine(entry) ?? []) };
      },
    };
  }

  /** Follows each of the other managers for as long as it is one. */
  async run(signal: AbortSignal): Promise<void> {
    const { store, selfNodeId } = this.parts;
    const changed = new DirtyKeys();
    const subscriptions = [
      store.onLeadershipChange(() => changed.mark('')),
      store.subscribe(({ events }) => {
        if (events.length === 0 || events.some(({ kind }) => kind === 'node')) changed.mark('');
      }),
    ];
    const peers = new Map<string, { readonly stop: AbortController; readonly done: Promise<void> }>();
    while (!signal.aborted) {
      changed.take();
      const addresses = store.members().flatMap(({ nodeId, address }) => (nodeId === selfNodeId ? [] : [address]));
      for (const [address, { stop }] of peers) {
        if (addresses.includes(address)) continue;
        stop.abort();
        peers.delete(address);
      }
      for (const address of addresses.filter((one) => !peers.has(one))) {
        const stop = new AbortController();
        peers.set(address, { stop, done: this.follow(address, AbortSignal.any([signal, stop.signal])) });
      }
      await changed.wait(undefined, signal);
    }
    for (const unsubscribe of subscriptions) unsubscribe();
    await Promise.all([...peers.values()].map(({ done }) => done));
  }

  private async follow(address: string, signal: AbortSignal): Promise<void> {
    const { series, credentials, clock, logger } = this.parts;
    while (!signal.aborted) {
      const channel = new RpcChannel({ address, credentials, keepConnected: false });
      const ended = new AbortController();
      const attempt = AbortSignal.any([signal, ended.signal]);
      try {
        const peer = channel.client<OutputCopiesMethods>('OutputCopies');
        const outputs = this.copyOutputs(peer, attempt);
        await Promise.race([outputs, series.copyFrom(peer, attempt).then(() => outputs)]);
      } catch (error) {
        if (!signal.aborted) logger.debug('outputs-not-copied', { manager: address, error });
      } finally {
        ended.abort();
        channel.close();
      }
      await clock.sleep(RETRY_MS, signal);
    }
  }

  private async copyOutputs(peer: RpcClient<OutputCopiesMethods>, signal: AbortSignal): Promise<void> {
    const { embedded } = this.parts;
    for await (const { outputs } of peer.watchOutputs({}, { signal })) {
      for (const { taskId } of await embedded.findMissing(outputs, signal)) await this.fetch(peer, taskId, signal);
    }
  }

  private async fetch(peer: RpcClient<OutputCopiesMethods>, taskId: string, signal: AbortSignal): Promise<void> {
    try {
      const { lines, ...task } = await peer.getOutput({ taskId }, { deadlineMs: GET_DEADLINE_MS, signal });
      const stream = { kind: 'logs', task: { ...task, taskId } } as const;
      await this.parts.embedded.append([{ stream, entries: lines.map(encodeLine) }], signal);
      this.announce();
    } catch (error) {
      if (!(error instanceof RpcError && error.code === 'not-found')) throw error;
    }
  }
}
