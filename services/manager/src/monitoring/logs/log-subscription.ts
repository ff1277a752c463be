import { assert } from '@skep/base';
import type {
  LogBatch,
  LogSubscription,
  PublishLogsRequest,
  SubscribeLogsRequest,
  SubscribeLogsResponse,
} from '@skep/contracts';
import { hostnameIn } from '@skep/objects';
import { type CallContext, type Clock, RpcError, type StreamOutput } from '@skep/ports';
import type { StoreView } from '@skep/store';
import type { LogSelection } from './log-selection.ts';
import { type SentLines, SubscribedTasks } from './subscribed-tasks.ts';

/**
 * A node that has not started publishing within this time is skipped with a warning. A worker reconnects to the leader
 * within a second or two after an election.
 */
export const NODE_ANSWER_MS_MAX = 5_000;
/** The pause between passes, which batches a burst of store changes. It is too short for a user to notice. */
const DEBOUNCE_MS = 50;
/** The interval between passes when no deadline is pending, because a timer needs a finite duration. */
const IDLE_MS = 60_000;
/** A node's warning is untrusted text, and is truncated to this length. */
const WARNING_LENGTH_MAX = 512;

export interface LiveResponse extends SubscribeLogsResponse {
  /** Set if the warning says that this task's container no longer exists. */
  readonly missingTaskId?: string | undefined;
}

/** What a subscription needs from the broker. */
export interface LogSubscriptionDependencies {
  readonly view: StoreView;
  readonly clock: Clock;
  readonly out: StreamOutput<LiveResponse>;
  readonly isListening: (nodeId: string) => boolean;
  /** Signals that `messageFor` has a message for the node. */
  readonly notify: (nodeId: string) => void;
}

/** The state of one node in a subscription. */
interface NodeProgress {
  /** The IDs of the tasks that were requested over the node's current ListenSubscriptions stream. */
  readonly requested: Set<string>;
  /** The node's open PublishLogs stream. It is aborted when a new one replaces it. */
  publication: AbortController | undefined;
  answerByMs: number;
  isGivenUp: boolean;
}

/**
 * One client's log stream. It queues no lines: each batch from a node is written to the client before the next one is
 * read, so memory is bounded by one batch per node plus the stream's own buffer.
 *
 * Its loop is level-triggered: after any possible change it checks what every node still has to send, and it ends when
 * nothing is left.
 */
export class LogSubscriptionStream {
  readonly id: string;
  readonly selection: LogSelection;
  private readonly dependencies: LogSubscriptionDependencies;
  private readonly follow: boolean;
  private readonly tasks: SubscribedTasks;
  private readonly progressByNode = new Map<string, NodeProgress>();
  private readonly over = new AbortController();
  private wake = new AbortController();

  constructor(
    dependencies: LogSubscriptionDependencies,
    options: {
      readonly id: string;
      readonly selection: LogSelection;
      readonly request: SubscribeLogsRequest;
      readonly archived: ReadonlyMap<string, SentLines>;
    },
  ) {
    this.dependencies = dependencies;
    this.id = options.id;
    this.selection = options.selection;
    this.follow = options.request.follow;
    this.tasks = new SubscribedTasks(dependencies.view, options.selection, options.request, options.archived);
  }

  /** The nodes that take part in this subscription. */
  get nodeIds(): readonly string[] {
    return [...this.progressByNode.keys()];
  }

  /** Runs until everything has been sent, the client disconnects, or `end` is called. */
  async run({ signal }: CallContext): Promise<void> {
    const stop = (): void => this.end(signal.reason);
    signal.addEventListener('abort', stop, { once: true });
    if (signal.aborted) stop();
    try {
      while (!this.over.signal.aborted) {
        this.wake = new AbortController();
        const { warnings, waitMs } = this.reconcile();
        for (const warning of warnings) await this.dependencies.out.write({ lines: [], warning });
        if (waitMs === 'over') return;
        await this.pause(waitMs, this.wake.signal);
        // A client that does not follow waits for the last pass, which is short with few nodes.
        await this.pause(this.follow ? DEBOUNCE_MS : Math.min(DEBOUNCE_MS, this.progressByNode.size), this.over.signal);
      }
      if (this.over.signal.reason instanceof RpcError) throw this.over.signal.reason;
    } finally {
      signal.removeEventListener('abort', stop);
      this.end(undefined);
    }
  }

  /** Wakes the loop, because the selected tasks or their nodes may have changed. */
  notify(): void {
    this.wake.abort();
  }

  /** Ends the client's stream with this error, and the nodes' PublishLogs streams with it. */
  end(reason: unknown): void {
    if (!this.over.signal.aborted) this.over.abort(reason ?? subscriptionIsOver(this.id));
    this.notify();
  }

  /** Handles a node's new ListenSubscriptions stream. The node has forgotten earlier requests, so they are resent. */
  listenerOpened(nodeId: string): void {
    const progress = this.progressByNode.get(nodeId);
    if (progress === undefined) return;
    progress.requested.clear();
    progress.publication?.abort(new RpcError('aborted', 'The node has opened a new subscription stream.'));
    progress.publication = undefined;
    this.expectAnswer(progress);
    if (this.follow) progress.isGivenUp = false;
    this.notify();
  }

  /**
   * Builds a request for the tasks that the node has not been asked for yet, and records them as requested. Undefined
   * if there are none.
   */
  messageFor(nodeId: string): LogSubscription | undefined {
    const progress = this.progressByNode.get(nodeId);
    const unrequested = (this.tasks.unfinishedByNode().get(nodeId) ?? []).filter(
      (taskId) => !progress?.requested.has(taskId),
    );
    if (progress === undefined || unrequested.length === 0 || this.over.signal.aborted) return undefined;
    for (const taskId of unrequested) progress.requested.add(taskId);
    return {
      subscriptionId: this.id,
      follow: this.follow,
      tasks: unrequested.map((taskId) => this.tasks.toRead(taskId)),
    };
  }

  /** Reads one node's PublishLogs stream until it or the subscription ends. */
  async receive(nodeId: string, requests: AsyncIterator<PublishLogsRequest>, context: CallContext): Promise<void> {
    const progress = this.progressByNode.get(nodeId);
    if (progress === undefined || progress.requested.size === 0) {
      throw new RpcError('permission-denied', `Node ${nodeId} was not asked for the logs of subscription ${this.id}.`);
    }
    progress.publication?.abort(new RpcError('aborted', 'The node has opened another stream for the subscription.'));
    const publication = new AbortController();
    progress.publication = publication;
    const ended = Promise.withResolvers<void>();
    const replaced = (): void => ended.reject(publication.signal.reason);
    const over = (): void => ended.resolve();
    publication.signal.addEventListener('abort', replaced, { once: true });
    this.over.signal.addEventListener('abort', over, { once: true });
    this.notify();
    const reading = this.readBatches(nodeId, progress, requests, publication.signal);
    // If the race below ends first, this loop ends with the call, and its error no longer matters.
    reading.catch(() => undefined);
    try {
      if (this.over.signal.aborted || context.signal.aborted) return;
      await Promise.race([reading, ended.promise]);
    } finally {
      publication.signal.removeEventListener('abort', replaced);
      this.over.signal.removeEventListener('abort', over);
      publication.abort();
      if (progress.publication === publication) {
        progress.publication = undefined;
        this.expectAnswer(progress);
        this.notify();
      }
    }
  }

  private async readBatches(
    nodeId: string,
    progress: NodeProgress,
    requests: AsyncIterator<PublishLogsRequest>,
    signal: AbortSignal,
  ): Promise<void> {
    for (;;) {
      const next = await requests.next();
      if (next.done === true || signal.aborted || this.over.signal.aborted) return;
      if (next.value.kind !== 'batch') {
        throw new RpcError('invalid-argument', 'Only the first message of a publication may be "begin".');
      }
      await this.forward(nodeId, progress, next.value);
    }
  }

  /** Forwards a batch. Resolves when the client's stream can take more, which applies backpressure to the node. */
  private async forward(nodeId: string, progress: NodeProgress, batch: LogBatch): Promise<void> {
    const unexpected = [...batch.lines.map((line) => line.taskId), ...batch.finishedTaskIds].find(
      (taskId) => !progress.requested.has(taskId),
    );
    if (unexpected !== undefined) {
      throw new RpcError('permission-denied', `Node ${nodeId} was not asked for the logs of task "${unexpected}".`);
    }
    const lines = batch.lines.map((line) => ({ ...line, nodeId, serviceId: this.tasks.note(line) }));
    for (const taskId of batch.finishedTaskIds) this.tasks.finish(taskId);
    if (lines.length > 0) await this.dependencies.out.write({ lines, warning: '' });
    for (const [index, warning] of batch.warnings.entries()) {
      const text = `node ${this.nameOf(nodeId)}: ${warning.slice(0, WARNING_LENGTH_MAX)}`;
      const missingTaskId = batch.finishedTaskIds.find((id) => id === batch.missingContainers?.taskIds[index]);
      // A container goes with its task, as when an update pushes that out of the task history.
      const task = this.dependencies.view.get('task', missingTaskId ?? '');
      const isExpected = missingTaskId !== undefined && (task === undefined || task.desiredState === 'remove');
      await this.dependencies.out.write({ lines: [], warning: isExpected ? '' : text, missingTaskId });
    }
    // Wake the loop only now, so that it cannot end the stream before a finished task's last lines are written.
    if (batch.finishedTaskIds.length > 0) this.notify();
  }

  /** One pass over all nodes. Returns warnings for the client, and the time until the next pass or 'over' if done. */
  private reconcile(): { readonly warnings: readonly string[]; readonly waitMs: number | 'over' } {
    const warnings = [...this.tasks.refresh()];
    const nowMs = this.dependencies.clock.monotonicMs();
    let waitMs = IDLE_MS;
    let isAnyAwaited = false;
    for (const [nodeId, taskIds] of this.tasks.unfinishedByNode()) {
      const progress = this.progressOf(nodeId, nowMs);
      const isListening = this.dependencies.isListening(nodeId);
      if (isListening && taskIds.some((taskId) => !progress.requested.has(taskId))) this.dependencies.notify(nodeId);
      if (progress.publication === undefined && !progress.isGivenUp) {
        const isDown = this.isDown(nodeId);
        if ((isDown && !isListening) || nowMs >= progress.answerByMs) {
          progress.isGivenUp = true;
          warnings.push(`node ${this.nameOf(nodeId)} ${isDown ? 'is down' : 'does not answer'}`);
        } else waitMs = Math.min(waitMs, progress.answerByMs - nowMs);
      }
      if (progress.isGivenUp) this.tasks.forgetRemoved(taskIds);
      else isAnyAwaited = true;
    }
    return { warnings, waitMs: !isAnyAwaited && this.tasks.isComplete ? 'over' : waitMs };
  }

  private progressOf(nodeId: string, nowMs: number): NodeProgress {
    const found = this.progressByNode.get(nodeId);
    if (found !== undefined) return found;
    const progress: NodeProgress = {
      requested: new Set(),
      publication: undefined,
      answerByMs: nowMs + NODE_ANSWER_MS_MAX,
      isGivenUp: false,
    };
    this.progressByNode.set(nodeId, progress);
    return progress;
  }

  private expectAnswer(progress: NodeProgress): void {
    progress.answerByMs = this.dependencies.clock.monotonicMs() + NODE_ANSWER_MS_MAX;
  }

  private async pause(durationMs: number, signal: AbortSignal): Promise<void> {
    assert(durationMs >= 0, `a pause of ${durationMs} ms`);
    if (!signal.aborted) await this.dependencies.clock.sleep(durationMs, signal);
  }

  /** A node that a new leader has not heard from yet does not count as down, so it gets the full time to answer. */
  private isDown(nodeId: string): boolean {
    const node = this.dependencies.view.get('node', nodeId);
    return node === undefined || node.status.state === 'down';
  }

  private nameOf(nodeId: string): string {
    return hostnameIn(this.dependencies.view, nodeId);
  }
}

/** The error for a node that publishes to a subscription that has ended. */
export function subscriptionIsOver(id: string): RpcError {
  return new RpcError('not-found', `Subscription ${id} has ended or does not exist.`);
}
