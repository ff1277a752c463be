import type { ControlMethods, WatchEvent, WatchRequest, WatchResponse } from '@skep/contracts';
import { type CallContext, RpcError, type RpcHandlers, type StreamOutput } from '@skep/ports';
import { type CommitEvent, selectWatch } from '@skep/store';
import type { ReplicatedStore } from '../../replicated-store.ts';
import type { ControlDependencies } from '../base/control-dependencies.ts';
import { presentObject } from '../base/presentation.ts';
import type { StoreAccess } from '../base/store-access.ts';
import { watchStartAt } from './watch-start.ts';

/** Commits looked at before a watcher that none of them concerns may be told how far it is. */
const COMMITS_AT_ONCE = 64;

/** Changes as they are committed, on any manager. */
export function watchHandlers(
  access: StoreAccess,
  { store, clock }: ControlDependencies,
): RpcHandlers<Pick<ControlMethods, 'watch'>> {
  return {
    watch: async (request, context, out) => {
      await access.read(context);
      const watcher = new Watcher(store, request, clock.wallTimeMs());
      try {
        await watcher.run(context, out);
      } finally {
        watcher.close();
      }
    },
  };
}

/**
 * One stream: a place in the store's newest changes that moves on as fast as the caller reads. Nothing waits for a slow
 * one: when what it was to get next is no longer held, it is cut off.
 */
class Watcher {
  private readonly store: ReplicatedStore;
  private readonly request: WatchRequest;
  private readonly unsubscribe: () => void;
  private readonly completeSinceAtMs: number | undefined;
  /** Everything up to here has been looked at. */
  private position: number;
  /** The caller knows that it has everything up to here. */
  private told = 0;
  private wake: () => void = () => undefined;

  constructor(store: ReplicatedStore, request: WatchRequest, nowMs: number) {
    this.store = store;
    this.request = request;
    const { versionIndex, changes } = store.view;
    const { sinceAtMs } = request;
    const isByTime = sinceAtMs !== undefined && request.sinceVersion === undefined;
    const start = isByTime ? watchStartAt(store.view, sinceAtMs, nowMs) : undefined;
    const sinceVersion = request.sinceVersion ?? start?.sinceVersion ?? versionIndex;
    this.completeSinceAtMs = start?.completeSinceAtMs;
    if (sinceVersion > versionIndex) {
      throw new RpcError(
        'out-of-range',
        `since_version: ${sinceVersion} is in the future. The newest version is ${versionIndex}.`,
      );
    }
    if (sinceVersion < changes.floor) {
      throw new RpcError(
        'out-of-range',
        `since_version: ${sinceVersion} is too old; only the changes after ${changes.floor} are retained. ` +
          'Start a new watch, then list again.',
      );
    }
    this.position = sinceVersion;
    this.unsubscribe = store.subscribe(() => this.wake());
  }

  /** Until the caller or the server ends it, or the caller falls behind. */
  async run({ signal }: CallContext, out: StreamOutput<WatchResponse>): Promise<void> {
    const onAbort = () => this.wake();
    signal.addEventListener('abort', onAbort);
    try {
      const { completeSinceAtMs } = this;
      await this.tell(out, [], completeSinceAtMs === undefined ? {} : { completeSinceAtMs });
      while (!signal.aborted) {
        const commits = this.store.view.changes.after(this.position, COMMITS_AT_ONCE);
        if (commits === undefined) throw this.fellBehind();
        for (const commit of commits) {
          if (signal.aborted) break;
          await this.pass(commit, out);
        }
        // Or what it would resume from will soon be no longer held.
        if (this.told < this.store.view.changes.middle && this.told < this.position) await this.tell(out, []);
        if (commits.length === 0) await this.nextCommit(signal);
      }
      // A server that stops says so; a caller that gave up hears nothing anyway.
      if (signal.reason instanceof RpcError) throw signal.reason;
    } finally {
      signal.removeEventListener('abort', onAbort);
    }
  }

  close(): void {
    this.unsubscribe();
  }

  private async pass(commit: CommitEvent, out: StreamOutput<WatchResponse>): Promise<void> {
    const events = selectWatch(commit, this.request).flatMap((event) => {
      const object = presentObject(event, this.store);
      return object === undefined ? [] : [{ action: event.action, object }];
    });
    this.position = commit.versionIndex;
    if (events.length > 0) await this.tellAll(out, events);
  }

  /** In as few answers as are small enough: objects may be large, and a transaction changes hundreds. */
  private async tellAll(
    out: StreamOutput<WatchResponse>,
    events: readonly WatchEvent[],
    continues = false,
  ): Promise<void> {
    try {
      await this.tell(out, events, continues ? { continues } : {});
    } catch (error) {
      const isTooLarge = error instanceof RpcError && error.code === 'resource-exhausted';
      if (!isTooLarge || events.length === 1) throw error;
      const half = Math.ceil(events.length / 2);
      await this.tellAll(out, events.slice(0, half), true);
      await this.tellAll(out, events.slice(half), continues);
    }
  }

  /** Resolves when there is room for more. Whoever stops reading is not waited for longer than its place is held. */
  private async tell(
    out: StreamOutput<WatchResponse>,
    events: readonly WatchEvent[],
    marks: Pick<WatchResponse, 'continues' | 'completeSinceAtMs'> = {},
  ): Promise<void> {
    this.told = this.position;
    const overtaken = this.until(() => this.position < this.store.view.changes.floor);
    await Promise.race([
      out.write({ events, versionIndex: this.position, ...marks }),
      overtaken.then(() => {
        throw this.fellBehind();
      }),
    ]);
  }

  private fellBehind(): RpcError {
    const { floor } = this.store.view.changes;
    return new RpcError(
      'out-of-range',
      `The watcher fell behind: it is at version ${this.position}, and only the changes after ${floor} are ` +
        'retained. Start a new watch, then list again.',
    );
  }

  private nextCommit(signal: AbortSignal): Promise<void> {
    return this.until(() => signal.aborted || this.store.view.changes.after(this.position, 1)?.length !== 0);
  }

  /** Resolves once `holds` does, which a commit or the end of the call can change. One at a time is waited for. */
  private until(holds: () => boolean): Promise<void> {
    return new Promise((resolve) => {
      this.wake = () => {
        if (holds()) resolve();
      };
      this.wake();
    });
  }
}
