// Generated from proto/ by `npm run contracts`. Do not edit.

import type { Rpc } from '../rpc.ts';

/**
 * Logs for operators. Any manager accepts the call, and a follower relays the leader's stream with the caller's
 * identity. If the leader changes, the stream ends with UNAVAILABLE: subscribe again.
 *
 * Callers: a manager's certificate, or its local socket.
 */
export interface LogsMethods {
  /**
   * Streams the logs of all selected tasks. Without `follow`, the stream ends when every node has finished or a warning
   * explains why it cannot. With `follow`, it also includes tasks that start later, and continues until the caller
   * cancels or everything selected is gone.
   */
  readonly subscribeLogs: Rpc<'one-stream', SubscribeLogsRequest, SubscribeLogsResponse>;
}

/**
 * Log collection from nodes. Only the leader serves it; other managers return UNAVAILABLE. A worker listens on the
 * manager that has its session, and opens one PublishLogs stream for each subscription.
 *
 * Callers: any node certificate. The node is identified by the certificate's common name, never by a message field.
 */
export interface LogBrokerMethods {
  /**
   * Streams the subscriptions that the node should serve. A second call from the same node ends the first, and receives
   * all subscriptions again.
   */
  readonly listenSubscriptions: Rpc<'one-stream', ListenSubscriptionsRequest, ListenSubscriptionsResponse>;
  /**
   * Uploads log lines, at most 10 MiB per second for each node. The leader reads only as fast as the client does, and
   * responds when the subscription ends. PERMISSION_DENIED for a task that the node was not asked about; NOT_FOUND if
   * the subscription has ended.
   */
  readonly publishLogs: Rpc<'stream-one', PublishLogsRequest, PublishLogsResponse>;
}

export type LogStream =
  | 'stdout'
  | 'stderr';

export interface SubscribeLogsRequest {
  /**
   * References to services and tasks. At least one of either is required. A removed service is found by its name or
   * whole ID if it has archived output. An entry of `services` that matches no service may be a removed task's ID.
   */
  readonly services: readonly string[];
  readonly tasks: readonly string[];
  /** Keep streaming new output. */
  readonly follow: boolean;
  /**
   * The number of most recent lines of each task. Default: all. Tasks that start while following are read from the
   * beginning.
   */
  readonly tail?: number;
  /** Lines since this time. Default: all. */
  readonly sinceAtMs?: number;
  /** Fill in the details of each line. Default: false. */
  readonly details?: boolean;
  /** Send no warning for a task that has not started yet. Default: false. */
  readonly skipUnstarted?: boolean;
  /**
   * Leave out the services' ended tasks, except the last of a slot that runs nothing or has just crashed.
   * Default: false.
   */
  readonly skipReplaced?: boolean;
}

export interface LogLine {
  readonly serviceId: string;
  readonly taskId: string;
  readonly nodeId: string;
  /** When the line was printed, by the node's clock. */
  readonly timestampMs: number;
  readonly stream: LogStream;
  /** Includes the line ending, unless the engine split a long line. */
  readonly data: Uint8Array;
  /**
   * Attributes that the log driver's options `labels`, `env` and `tag` add: URL-encoded NAME=VALUE, comma-separated.
   * Default: not requested.
   */
  readonly details?: string;
  /** As in listings: "web.1". Set for lines from the archive, whose task may no longer exist. */
  readonly taskName?: string;
  /** The service's stack, or empty for none. Set for lines from the archive. */
  readonly stack?: string;
}

export interface SubscribeLogsResponse {
  readonly lines: readonly LogLine[];
  /** Why some logs are unavailable: "node w2 is down". */
  readonly warning: string;
}

export type ListenSubscriptionsRequest = Readonly<Record<never, never>>;

export type ListenSubscriptionsResponse =
  | ({ readonly kind: 'subscription' } & LogSubscription)
  | ({ readonly kind: 'closed' } & LogSubscriptionClosed);

/** Tasks to read. The first message with an ID starts a subscription, and later ones add to it. */
export interface LogSubscription {
  readonly subscriptionId: string;
  /** Keep reading while the containers run. */
  readonly follow: boolean;
  readonly tasks: readonly LogTask[];
}

export interface LogTask {
  readonly taskId: string;
  /** Default: from the beginning. */
  readonly tail?: number;
  /** Default: no time limit. */
  readonly sinceAtMs?: number;
  /** The number of lines with exactly the timestamp `since_at_ms` to skip, because they were already received. */
  readonly skippedLines: number;
  /** As in SubscribeLogsRequest. */
  readonly details?: boolean;
}

/** The subscription has no reader any more. */
export interface LogSubscriptionClosed {
  readonly subscriptionId: string;
}

export type PublishLogsRequest =
  | ({ readonly kind: 'begin' } & LogPublicationBegin)
  | ({ readonly kind: 'batch' } & LogBatch);

/** First message of a stream. */
export interface LogPublicationBegin {
  readonly subscriptionId: string;
}

export interface LogBatch {
  readonly lines: readonly PublishedLine[];
  /** Tasks that have no more lines. */
  readonly finishedTaskIds: readonly string[];
  /** Why some of this node's logs are unavailable. Each is one sentence without a final period. */
  readonly warnings: readonly string[];
  /** Set if a warning is about a container that no longer exists. */
  readonly missingContainers?: MissingContainers;
}

export interface MissingContainers {
  /** One for each of the batch's warnings: the task whose container is gone, or empty for another kind of warning. */
  readonly taskIds: readonly string[];
}

export interface PublishedLine {
  readonly taskId: string;
  readonly timestampMs: number;
  readonly stream: LogStream;
  readonly data: Uint8Array;
  /** As in LogLine. */
  readonly details?: string;
}

export type PublishLogsResponse = Readonly<Record<never, never>>;
