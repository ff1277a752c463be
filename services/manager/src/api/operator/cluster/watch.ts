import type { ControlMethods, WatchEvent, WatchRequest, WatchResponse } from '@skep/contracts';
import { type CallContext, RpcError, type RpcHandlers, type StreamOutput } from '@skep/ports';
import { type ChangeEvent, type CommitEvent, estimateTaskBytes, sharedBytesOf, watchFilterOf } from '@skep/store';
import { estimateTime } from '../../../monitoring/history/entry-codecs.ts';
import { HistoryReader } from '../../../monitoring/history/history-reader.ts';
import { PastEvents } from '../../../monitoring/history/past-events.ts';
import { presentObject } from '../../../state/presentation.ts';
import { inPieces } from '../../../state/reconcile/time-slice.ts';
import type { ReplicatedStore } from '../../../state/replicated-store.ts';
import type { ControlDependencies } from '../base/control-dependencies.ts';
import type { StoreAccess } from '../base/store-access.ts';

/** Commits looked at before a watcher that none of them concerns may be told how far it is. */
const COMMITS_AT_ONCE = 64;
/** Of the objects in one response, as JSON. About what fits in one message. */
const RESPONSE_BYTES_MAX = 4 * 1024 * 1024;

type Marks = Partial<Omit<WatchResponse, 'events'>>;

/** Changes as they are committed, on any manager. */
export function watchHandlers(
  access: StoreAccess,
  { store, clock, history }: ControlDependencies,
): RpcHandlers<Pick<ControlMethods, 'watch'>> {
  return {
    watch: async (request, context, out) => {
      await access.read(context);
      const { sinceAtMs, sinceVersion, tail } = request;
      const isByTime = sinceAtMs !== undefined && sinceVersion === undefined;
      if (tail !== undefined && sinceAtMs === undefined) {
        throw new RpcError('invalid-argument', 'tail: only past events can be limited. Also set since_at_ms.');
      }
      const watcher = new Watcher(store, request);
      try {
        if (isByTime) {
          const reader = new HistoryReader(history, context.signal);
          await watcher.replay(reader, { sinceAtMs, nowMs: clock.wallTimeMs() }, context, out);
        } else await watcher.tell(out, []);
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
  private readonly isWanted: (event: ChangeEvent) => boolean;
  private readonly unsubscribe: () => void;
  /** Everything up to here has been looked at. */
  private position: number;
  /** The caller knows that it has everything up to here. */
  private told = 0;
  private wake: () => void = () => undefined;

  constructor(store: ReplicatedStore, request: WatchRequest) {
    this.store = store;
    this.request = request;
    this.isWanted = watchFilterOf(request);
    const { versionIndex, changes } = store.view;
    const sinceVersion = request.sinceVersion ?? versionIndex;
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

  /** Sends the past events, up to the version at which this watcher starts. Call it before anything is awaited. */
  async replay(
    reader: HistoryReader,
    { sinceAtMs, nowMs }: { readonly sinceAtMs: number; readonly nowMs: number },
    { signal }: CallContext,
    out: StreamOutput<WatchResponse>,
  ): Promise<void> {
    const past = new PastEvents(this.store.view, reader, this.request);
    const { after, completeSinceAtMs } = await past.findStart(sinceAtMs, nowMs);
    const warn = (): Marks => {
      const warning = reader.takeWarning();
      return warning === '' ? {} : { warning };
    };
    await this.tell(out, [], { versionIndex: after[0], completeSinceAtMs, ...warn() });
    for await (const { events, ...marks } of past.commitsAfter(after)) {
      if (signal.aborted) return;
      await this.tellAll(out, this.present(events), { ...marks, ...warn() });
    }
    await this.tell(out, [], { replayEnded: true, ...warn() });
  }

  /** Until the caller or the server ends it, or the caller falls behind. */
  async run({ signal }: CallContext, out: StreamOutput<WatchResponse>): Promise<void> {
    const onAbort = () => this.wake();
    signal.addEventListener('abort', onAbort);
    try {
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
    const events = this.present(commit.events.filter(this.isWanted));
    this.position = commit.versionIndex;
    if (events.length > 0) await this.tellAll(out, events, { atMs: estimateTime(commit, 0) });
  }

  private present(events: readonly ChangeEvent[]): readonly WatchEvent[] {
    return events.flatMap((event) => {
      const object = presentObject(event, this.store);
      return object === undefined ? [] : [{ action: event.action, object }];
    });
  }

  /** Splits by estimated size first, because encoding hundreds of large objects at once would stall the manager. */
  private async tellAll(out: StreamOutput<WatchResponse>, events: readonly WatchEvent[], marks: Marks): Promise<void> {
    if (events.length <= 1) return this.tell(out, events, marks);
    let left = events.length;
    for await (const piece of inPieces(events, RESPONSE_BYTES_MAX, estimateBytes)) {
      left -= piece.length;
      await this.tellPiece(out, piece, left === 0 ? marks : { ...marks, continues: true });
    }
  }

  /** Halves a piece whose size was underestimated. */
  private async tellPiece(
    out: StreamOutput<WatchResponse>,
    events: readonly WatchEvent[],
    marks: Marks,
  ): Promise<void> {
    try {
      await this.tell(out, events, marks);
    } catch (error) {
      const isTooLarge = error instanceof RpcError && error.code === 'resource-exhausted';
      if (!isTooLarge || events.length === 1) throw error;
      const half = Math.ceil(events.length / 2);
      await this.tellPiece(out, events.slice(0, half), { ...marks, continues: true });
      await this.tellPiece(out, events.slice(half), marks);
    }
  }

  /** Resolves when there is room for more. Whoever stops reading is not waited for longer than its place is held. */
  async tell(out: StreamOutput<WatchResponse>, events: readonly WatchEvent[], marks: Marks = {}): Promise<void> {
    this.told = marks.versionIndex ?? this.position;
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

function estimateBytes({ object }: WatchEvent): number {
  return object.kind === 'task' ? estimateTaskBytes(object.object) : sharedBytesOf(object.object);
}
