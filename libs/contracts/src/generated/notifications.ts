// Generated from proto/ by `npm run contracts`. Do not edit.

import type { Rpc } from '../rpc.ts';
import type { Problem } from './problems.ts';
import type { Meta } from './types.ts';

export interface NotificationsMethods {
  /** Callers: admins. Errors: INVALID_ARGUMENT, ALREADY_EXISTS, RESOURCE_EXHAUSTED, FAILED_PRECONDITION. */
  readonly addReceiver: Rpc<'one-one', AddReceiverRequest, AddReceiverResponse>;
  /** Callers: admins. */
  readonly listReceivers: Rpc<'one-one', ListReceiversRequest, ListReceiversResponse>;
  /** Also discards its waiting messages. Callers: admins. Errors: NOT_FOUND. */
  readonly removeReceiver: Rpc<'one-one', RemoveReceiverRequest, RemoveReceiverResponse>;
  /** The leader sends a test message or a heartbeat, once. Callers: admins. Errors: NOT_FOUND. */
  readonly testReceiver: Rpc<'one-one', TestReceiverRequest, TestReceiverResponse>;
}

export interface AddReceiverRequest {
  readonly name: string;
  /** HTTP or HTTPS. It is a secret, and no answer contains it. */
  readonly url: string;
  readonly format: ReceiverFormat;
  /** How long a problem must last, or be gone, before it is reported. Default: 30 s. Not for heartbeats. */
  readonly delayMs?: number;
  /** The time between heartbeats. Default: 1 minute. Only for heartbeats. */
  readonly intervalMs?: number;
  /** It is also told of each newer image, once. Not for heartbeats. */
  readonly imageUpdates?: boolean;
}

export type AddReceiverResponse = Readonly<Record<never, never>>;

export type ListReceiversRequest = Readonly<Record<never, never>>;

export interface ListReceiversResponse {
  readonly receivers: readonly ReceiverStatus[];
}

export interface RemoveReceiverRequest {
  readonly name: string;
}

export type RemoveReceiverResponse = Readonly<Record<never, never>>;

export interface TestReceiverRequest {
  readonly name: string;
}

export interface TestReceiverResponse {
  /** Why the delivery failed. Empty if it succeeded. */
  readonly error: string;
  /** What to do about the error, as a sentence. */
  readonly remedy?: string;
}

export type ReceiverFormat =
  | 'json'
  | 'slack'
  | 'discord'
  | 'ntfy'
  /** No messages, but a GET request at every interval while the cluster has a quorum. */
  | 'heartbeat';

/** A receiver as callers see it. */
export interface ReceiverStatus {
  readonly name: string;
  /** The scheme, host and port of its URL. */
  readonly origin: string;
  readonly format: ReceiverFormat;
  readonly delayMs?: number;
  readonly intervalMs?: number;
  readonly lastAttempt?: DeliveryAttempt;
  readonly waitingCount: number;
  readonly droppedCount: number;
  readonly imageUpdates?: boolean;
}

export interface DeliveryAttempt {
  /** For heartbeats, the time of the first attempt in a row with this outcome. */
  readonly atMs: number;
  /** Empty after a success. */
  readonly error: string;
  /** The failures in a row, counted up to 3. A dropped message counts as 3. Unset after a success. */
  readonly failureCount?: number;
}

/** A receiver as it is stored, with all that a new leader needs to continue. */
export interface Receiver {
  /** Its name. */
  readonly id: string;
  readonly meta: Meta;
  readonly url: string;
  readonly format: ReceiverFormat;
  /** The delay of messages, or the interval of heartbeats. */
  readonly periodMs: number;
  /** The problems whose end has not been reported yet. */
  readonly reported: readonly ReportedProblem[];
  /** When recent problems ended, to recognize those that flap. */
  readonly ended: readonly EndedProblem[];
  /** The messages to deliver, oldest first. */
  readonly outbox: readonly Notification[];
  readonly lastAttempt?: DeliveryAttempt;
  /** How many messages were given up. */
  readonly droppedCount: number;
  readonly imageUpdates?: boolean;
  /** The IDs of the news that it was told, for as long as they are true. */
  readonly told?: NewsItems;
}

export interface ReportedProblem {
  readonly id: string;
  /** Empty for an effect. */
  readonly title: string;
  /** Set for an effect, which the messages about this other problem cover. */
  readonly causeId: string;
  readonly reportedAtMs: number;
  /** It came back soon after it had ended. */
  readonly isFlapping: boolean;
}

export interface EndedProblem {
  readonly id: string;
  readonly endedAtMs: number;
}

export interface Notification {
  /** The same in every attempt. */
  readonly id: string;
  readonly createdAtMs: number;
  /** The first of the problems that began, causes before effects. */
  readonly problems: readonly Problem[];
  readonly problemCount: number;
  /** The first of the problems that ended, without effects. */
  readonly resolved: readonly ReportedProblem[];
  readonly resolvedCount: number;
  readonly failureCount: number;
  /** In place of problems: lines about newer images, and scheduled upgrades that have succeeded. */
  readonly news?: NewsItems;
}

export interface NewsItems {
  readonly items: readonly string[];
}
