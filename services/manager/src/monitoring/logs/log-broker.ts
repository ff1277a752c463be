import type {
  ListenSubscriptionsResponse,
  PublishLogsRequest,
  SubscribeLogsRequest,
  SubscribeLogsResponse,
} from '@skep/contracts';
import {
  type CallContext,
  type Clock,
  type Logger,
  type Random,
  RpcError,
  type Runnable,
  type StreamOutput,
} from '@skep/ports';
import { DirtyKeys } from '../../state/reconcile/dirty-keys.ts';
import type { ReplicatedStore } from '../../state/replicated-store.ts';
import { affectsSelection, resolveSelection } from './log-selection.ts';
import { LogSubscriptionStream, subscriptionIsOver } from './log-subscription.ts';
import type { SentLines } from './subscribed-tasks.ts';

/** Each log stream may buffer a megabyte or two. Users who are not admins get a part: see call-quotas.ts. */
export const SUBSCRIPTIONS_MAX = 192;
/** The deadline of the read barrier, which needs at most one Raft round trip. */
export const READ_DEADLINE_MS = 10_000;

export interface LogBrokerDependencies {
  readonly store: ReplicatedStore;
  readonly clock: Clock;
  readonly random: Random;
  readonly logger: Logger;
}

/** One node's ListenSubscriptions stream, with the subscriptions that have an update to send to the node. */
interface NodeListener {
  readonly subscriptionIds: DirtyKeys;
  readonly ended: AbortController;
}

/**
 * Connects clients that request logs with the nodes that run the containers. It runs only on the leader. When
 * leadership is lost it fails all streams, and clients must retry.
 */
export class LogBroker implements Runnable {
  readonly name = 'log-broker';
  private readonly dependencies: LogBrokerDependencies;
  private readonly listeners = new Map<string, NodeListener>();
  private readonly subscriptions = new Map<string, LogSubscriptionStream>();
  private running = false;

  constructor(dependencies: LogBrokerDependencies) {
    this.dependencies = dependencies;
  }

  async run(signal: AbortSignal): Promise<void> {
    const unsubscribe = this.dependencies.store.subscribe((commit) => {
      for (const subscription of this.subscriptions.values()) {
        if (commit.events.some((event) => affectsSelection(event, subscription.selection))) subscription.notify();
      }
    });
    this.running = true;
    try {
      if (!signal.aborted) {
        await new Promise<void>((resolve) => signal.addEventListener('abort', () => resolve(), { once: true }));
      }
    } finally {
      this.running = false;
      unsubscribe();
      for (const subscription of this.subscriptions.values()) subscription.end(leadershipLost());
      for (const { ended } of this.listeners.values()) ended.abort(leadershipLost());
    }
  }

  /** Serves one client's log stream. `archived` says, by task ID, which lines the client has already received. */
  async subscribe(
    request: SubscribeLogsRequest,
    context: CallContext,
    out: StreamOutput<SubscribeLogsResponse>,
    archived: ReadonlyMap<string, SentLines> = new Map(),
  ): Promise<void> {
    const { store, clock, random, logger } = this.dependencies;
    this.mustRun();
    await store.readBarrier({ deadlineMs: READ_DEADLINE_MS });
    this.mustRun();
    const selection = resolveSelection(store.view, request);
    if (this.subscriptions.size >= SUBSCRIPTIONS_MAX) {
      throw new RpcError(
        'resource-exhausted',
        `The cluster's limit of ${SUBSCRIPTIONS_MAX} open log streams is reached. Close one and try again.`,
      );
    }
    const id = random.objectId();
    const subscription = new LogSubscriptionStream(
      {
        view: store.view,
        clock,
        out,
        isListening: (nodeId) => this.listeners.has(nodeId),
        notify: (nodeId) => this.listeners.get(nodeId)?.subscriptionIds.mark(id),
      },
      { id, selection, request, archived },
    );
    this.subscriptions.set(id, subscription);
    logger.debug('log-subscription-opened', { subscriptionId: id, follow: request.follow });
    try {
      await subscription.run(context);
    } finally {
      this.subscriptions.delete(id);
      for (const nodeId of subscription.nodeIds) this.listeners.get(nodeId)?.subscriptionIds.mark(id);
      logger.debug('log-subscription-closed', { subscriptionId: id });
    }
  }

  /**
   * Serves one node's ListenSubscriptions stream. Each message is built only when the stream is ready for it, so no
   * messages queue up.
   */
  async listen(context: CallContext, out: StreamOutput<ListenSubscriptionsResponse>): Promise<void> {
    const nodeId = this.callerNode(context);
    this.listeners
      .get(nodeId)
      ?.ended.abort(new RpcError('aborted', `Node ${nodeId} has opened a new subscription stream.`));
    const listener: NodeListener = { subscriptionIds: new DirtyKeys(), ended: new AbortController() };
    const { signal } = listener.ended;
    const stop = (): void => listener.ended.abort(context.signal.reason);
    context.signal.addEventListener('abort', stop, { once: true });
    if (context.signal.aborted) stop();
    this.listeners.set(nodeId, listener);
    for (const subscription of this.subscriptions.values()) subscription.listenerOpened(nodeId);
    try {
      while (!signal.aborted) {
        await listener.subscriptionIds.wait(undefined, signal);
        if (signal.aborted) break;
        for (const id of listener.subscriptionIds.take()) await this.sendUpdate(nodeId, id, out);
      }
      throw signal.reason;
    } finally {
      context.signal.removeEventListener('abort', stop);
      if (this.listeners.get(nodeId) === listener) {
        this.listeners.delete(nodeId);
        for (const subscription of this.subscriptions.values()) subscription.notify();
      }
    }
  }

  /** Serves one node's PublishLogs stream, which carries the lines for one subscription. */
  async publish(requests: AsyncIterable<PublishLogsRequest>, context: CallContext): Promise<void> {
    const nodeId = this.callerNode(context);
    const iterator = requests[Symbol.asyncIterator]();
    const first = await iterator.next();
    if (first.done === true || first.value.kind !== 'begin') {
      throw new RpcError('invalid-argument', 'The first message of a publication must be "begin".');
    }
    const subscription = this.subscriptions.get(first.value.subscriptionId);
    if (subscription === undefined) throw subscriptionIsOver(first.value.subscriptionId);
    await subscription.receive(nodeId, iterator, context);
  }

  private async sendUpdate(nodeId: string, id: string, out: StreamOutput<ListenSubscriptionsResponse>): Promise<void> {
    const subscription = this.subscriptions.get(id);
    if (subscription === undefined) {
      await out.write({ kind: 'closed', subscriptionId: id });
      return;
    }
    const message = subscription.messageFor(nodeId);
    if (message !== undefined) await out.write({ kind: 'subscription', ...message });
  }

  /** Returns the ID of the calling node. Throws unless the node is still a member of the cluster. */
  private callerNode({ caller }: CallContext): string {
    this.mustRun();
    if (caller.kind === 'certificate' && this.dependencies.store.view.get('node', caller.nodeId) !== undefined) {
      return caller.nodeId;
    }
    throw new RpcError('permission-denied', 'Only nodes of this cluster may publish logs.');
  }

  private mustRun(): void {
    if (!this.running) throw new RpcError('unavailable', 'This manager has only just become the leader. Try again.');
  }
}

function leadershipLost(): RpcError {
  return new RpcError('unavailable', 'The manager that collected the logs is no longer the leader. Try again.');
}
