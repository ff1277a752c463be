import { assert } from '@skep/base';
import type {
  LogBatch,
  LogSubscription,
  PublishLogsRequest,
  SubscribeLogsRequest,
  SubscribeLogsResponse,
} from '@skep/contracts';
import { type CallContext, type Clock, RpcError, type StreamOutput } from '@skep/ports';
import type { StoreView } from '@skep/store';
import type { LogSelection } from './log-selection.ts';
import { type SentLines, SubscribedTasks } from './subscribed-tasks.ts';

/**
 * A node that has not begun to send for so long is left out with a warning. A worker finds the leader again within a
 * second or two after an election.
 */
export const NODE_ANSWER_MS_MAX = 5_000;
/** Changes of the store that come together are looked at together; nobody sees the wait. */
const SETTLE_PAUSE_MS = 50;
/** With nothing to wait for, a look this often; a timer can't wait for ever. */
const IDLE_MS = 60_000;
/** Of a node's warning, which is text that we did not write. */
const WARNING_LENGTH_MAX = 512;

/** What a subscription needs from the broker. */
export interface LogSubscriptionDependencies {
  readonly view: StoreView;
  readonly clock: Clock;
  readonly out: StreamOutput<SubscribeLogsResponse>;
  readonly isListening: (nodeId: string) => boolean;
  /** Signals that `messageFor` has a message for the node. */
  readonly notify: (nodeId: string) => void;
}

/** One node's part in a subscription. */
interface NodeShare {
  /** What its present Listen stream has been told to read. */
  readonly told: Set<string>;
  /** The PublishLogs stream that is open; aborted when another takes its place. */
  publication: AbortController | undefined;
  answerByMs: number;
  isGivenUp: boolean;
}

/**
 * One operator's stream. It holds no lines: a node's batch is written to the operator before the next one is asked for,
 * so what waits is one batch for each node and what the stream itself buffers. Its own loop is level-based: whenever
 * something may have changed it looks at what every node has to send, and ends when that is nothing.
 */
export class LogSubscriptionStream {
  readonly id: string;
  readonly selection: LogSelection;
  private readonly parts: LogSubscriptionDependencies;
  private readonly follow: boolean;
  private readonly wanted: SubscribedTasks;
  private readonly shares = new Map<string, NodeShare>();
  private readonly over = new AbortController();
  private wake = new AbortController();

  constructor(
    parts: LogSubscriptionDependencies,
    options: {
      readonly id: string;
      readonly selection: LogSelection;
      readonly request: SubscribeLogsRequest;
      readonly archived: ReadonlyMap<string, SentLines>;
    },
  ) {
    this.parts = parts;
    this.id = options.id;
    this.selection = options.selection;
    this.follow = options.request.follow;
    this.wanted = new SubscribedTasks(parts.view, options.selection, options.request, options.archived);
  }

  /** Nodes that were told of it. */
  get nodeIds(): readonly string[] {
    return [...this.shares.keys()];
  }

  /** Runs until everything has been sent, the caller goes, or `end` is called. */
  async run({ signal }: CallContext): Promise<void> {
    const stop = (): void => this.end(signal.reason);
    signal.addEventListener('abort', stop, { once: true });
    if (signal.aborted) stop();
    try {
      while (!this.over.signal.aborted) {
        this.wake = new AbortController();
        const { warnings, waitMs } = this.settle();
        for (const warning of warnings) await this.parts.out.write({ lines: [], warning });
        if (waitMs === 'over') return;
        await this.pause(waitMs, this.wake.signal);
        await this.pause(SETTLE_PAUSE_MS, this.over.signal);
      }
      if (this.over.signal.reason instanceof RpcError) throw this.over.signal.reason;
    } finally {
      signal.removeEventListener('abort', stop);
      this.end(undefined);
    }
  }

  /** Something that it looks at may have changed. */
  notify(): void {
    this.wake.abort();
  }

  /** Ends the operator's stream with this error, and what nodes send for it. */
  end(reason: unknown): void {
    if (!this.over.signal.aborted) this.over.abort(reason ?? subscriptionIsOver(this.id));
    this.notify();
  }

  /** The node listens again: it has forgotten what it was told. */
  listenerOpened(nodeId: string): void {
    const share = this.shares.get(nodeId);
    if (share === undefined) return;
    share.told.clear();
    share.publication?.abort(new RpcError('aborted', 'The node has opened a new subscription stream.'));
    share.publication = undefined;
    this.expectAnswer(share);
    if (this.follow) share.isGivenUp = false;
    this.notify();
  }

  /** What the node is to read besides what it was told; undefined for nothing. It counts as told. */
  messageFor(nodeId: string): LogSubscription | undefined {
    const share = this.shares.get(nodeId);
    const untold = (this.wanted.unfinishedByNode().get(nodeId) ?? []).filter((taskId) => !share?.told.has(taskId));
    if (share === undefined || untold.length === 0 || this.over.signal.aborted) return undefined;
    for (const taskId of untold) share.told.add(taskId);
    return { subscriptionId: this.id, follow: this.follow, tasks: untold.map((taskId) => this.wanted.toRead(taskId)) };
  }

  /** Takes one node's stream of lines to its end, or to the subscription's. */
  async receive(nodeId: string, requests: AsyncIterator<PublishLogsRequest>, context: CallContext): Promise<void> {
    const share = this.shares.get(nodeId);
    if (share === undefined || share.told.size === 0) {
      throw new RpcError('permission-denied', `Node ${nodeId} was not asked for the logs of subscription ${this.id}.`);
    }
    share.publication?.abort(new RpcError('aborted', 'The node has opened another stream for the subscription.'));
    const publication = new AbortController();
    share.publication = publication;
    const ended = Promise.withResolvers<void>();
    const replaced = (): void => ended.reject(publication.signal.reason);
    const over = (): void => ended.resolve();
    publication.signal.addEventListener('abort', replaced, { once: true });
    this.over.signal.addEventListener('abort', over, { once: true });
    this.notify();
    const taking = this.takeBatches(nodeId, share, requests, publication.signal);
    // When the race is lost it ends with the call; its failure is then nobody's business.
    taking.catch(() => undefined);
    try {
      if (this.over.signal.aborted || context.signal.aborted) return;
      await Promise.race([taking, ended.promise]);
    } finally {
      publication.signal.removeEventListener('abort', replaced);
      this.over.signal.removeEventListener('abort', over);
      publication.abort();
      if (share.publication === publication) {
        share.publication = undefined;
        this.expectAnswer(share);
        this.notify();
      }
    }
  }

  private async takeBatches(
    nodeId: string,
    share: NodeShare,
    requests: AsyncIterator<PublishLogsRequest>,
    signal: AbortSignal,
  ): Promise<void> {
    for (;;) {
      const next = await requests.next();
      if (next.done === true || signal.aborted || this.over.signal.aborted) return;
      if (next.value.kind !== 'batch') {
        throw new RpcError('invalid-argument', 'Only the first message of a publication may be "begin".');
      }
      await this.pass(nodeId, share, next.value);
    }
  }

  /** Resolves when the operator's stream has room again: that is what holds the node back. */
  private async pass(nodeId: string, share: NodeShare, batch: LogBatch): Promise<void> {
    const stranger = [...batch.lines.map((line) => line.taskId), ...batch.finishedTaskIds].find(
      (taskId) => !share.told.has(taskId),
    );
    if (stranger !== undefined) {
      throw new RpcError('permission-denied', `Node ${nodeId} was not asked for the logs of task "${stranger}".`);
    }
    const lines = batch.lines.map((line) => ({ ...line, nodeId, serviceId: this.wanted.note(line) }));
    for (const taskId of batch.finishedTaskIds) this.wanted.finish(taskId);
    if (lines.length > 0) await this.parts.out.write({ lines, warning: '' });
    for (const warning of batch.warnings) {
      const text = `node ${this.nameOf(nodeId)}: ${warning.slice(0, WARNING_LENGTH_MAX)}`;
      await this.parts.out.write({ lines: [], warning: text });
    }
    // Only now: what was finished must have gone out before the stream ends.
    if (batch.finishedTaskIds.length > 0) this.notify();
  }

  /** One look at all nodes. Returns what the operator must hear, and how long until the next look is due. */
  private settle(): { readonly warnings: readonly string[]; readonly waitMs: number | 'over' } {
    const warnings = [...this.wanted.refresh()];
    const nowMs = this.parts.clock.monotonicMs();
    let waitMs = IDLE_MS;
    let isAnyAwaited = false;
    for (const [nodeId, taskIds] of this.wanted.unfinishedByNode()) {
      const share = this.shareOf(nodeId, nowMs);
      const isListening = this.parts.isListening(nodeId);
      if (isListening && taskIds.some((taskId) => !share.told.has(taskId))) this.parts.notify(nodeId);
      if (share.publication === undefined && !share.isGivenUp) {
        const isDown = this.isDown(nodeId);
        if ((isDown && !isListening) || nowMs >= share.answerByMs) {
          share.isGivenUp = true;
          warnings.push(`node ${this.nameOf(nodeId)} ${isDown ? 'is down' : 'does not answer'}`);
        } else waitMs = Math.min(waitMs, share.answerByMs - nowMs);
      }
      if (share.isGivenUp) this.wanted.forgetRemoved(taskIds);
      else isAnyAwaited = true;
    }
    return { warnings, waitMs: !isAnyAwaited && this.wanted.isComplete ? 'over' : waitMs };
  }

  private shareOf(nodeId: string, nowMs: number): NodeShare {
    const found = this.shares.get(nodeId);
    if (found !== undefined) return found;
    const share: NodeShare = {
      told: new Set(),
      publication: undefined,
      answerByMs: nowMs + NODE_ANSWER_MS_MAX,
      isGivenUp: false,
    };
    this.shares.set(nodeId, share);
    return share;
  }

  private expectAnswer(share: NodeShare): void {
    share.answerByMs = this.parts.clock.monotonicMs() + NODE_ANSWER_MS_MAX;
  }

  private async pause(durationMs: number, signal: AbortSignal): Promise<void> {
    assert(durationMs >= 0, `a pause of ${durationMs} ms`);
    if (!signal.aborted) await this.parts.clock.sleep(durationMs, signal);
  }

  /** A node that a new leader has not heard of yet is not down: it gets its time to answer. */
  private isDown(nodeId: string): boolean {
    const node = this.parts.view.get('node', nodeId);
    return node === undefined || node.status.state === 'down';
  }

  private nameOf(nodeId: string): string {
    return this.parts.view.get('node', nodeId)?.description?.hostname || nodeId;
  }
}

/** Why a node's stream is refused when nobody wants it any more. */
export function subscriptionIsOver(id: string): RpcError {
  return new RpcError('not-found', `Subscription ${id} has ended or does not exist.`);
}
