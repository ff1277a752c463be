// Generated from proto/ by `npm run contracts`. Do not edit.

import type { Rpc } from '../rpc.ts';

export interface TrafficMethods {
  /** Sends a frame every 2 seconds until the caller cancels or the leader changes. Callers: viewers. */
  readonly watchTraffic: Rpc<'one-stream', WatchTrafficRequest, WatchTrafficResponse>;
  /**
   * The latest requests that were answered with 5xx. Callers: viewers, for the services whose logs they may read, and
   * admins for the dashboard's route. NOT_FOUND if the caller sees no route of `host`.
   */
  readonly listFailedRequests: Rpc<'one-one', ListFailedRequestsRequest, ListFailedRequestsResponse>;
}

export interface WatchTrafficRequest {
  /** Only the routes of these services, by name or ID. Empty means all. */
  readonly services: readonly string[];
  /** Only the routes of this stack. */
  readonly stack?: string;
}

/** A frame, or a part of one. */
export interface WatchTrafficResponse {
  readonly atMs: number;
  readonly rows: readonly TrafficRow[];
  /** The next message has more rows of this frame. */
  readonly continues?: boolean;
  /** Why figures are missing. */
  readonly warnings: readonly string[];
}

/** A route's last minute, on all proxies that report. An unset figure is unknown. */
export interface TrafficRow {
  /** The host and path, as in "example.com/api". */
  readonly route: string;
  /** These three are empty for the dashboard's route. */
  readonly serviceId: string;
  readonly serviceName: string;
  readonly stack: string;
  /** The time that the counts cover, which is shorter under a new leader. */
  readonly spanMs?: number;
  readonly requestCount?: number;
  /** Answers with 4xx. */
  readonly clientErrorCount?: number;
  /** Answers with 5xx. */
  readonly serverErrorCount?: number;
  /** From a request's headers to those of a task's response. */
  readonly medianMs?: number;
  readonly p95Ms?: number;
}

export interface ListFailedRequestsRequest {
  /** Only the routes of these services, by name or ID. Empty means all. */
  readonly services: readonly string[];
  /** Only the routes of this stack. */
  readonly stack?: string;
  /** Only the routes of this host. */
  readonly host?: string;
}

export interface ListFailedRequestsResponse {
  /** At most 100, newest first. */
  readonly requests: readonly FailedRequest[];
  /** Why requests may be missing. */
  readonly warnings: readonly string[];
}

/** Requests of a route with the same method, path, status and task. */
export interface FailedRequest {
  /** When the leader heard of the latest. */
  readonly atMs: number;
  readonly route: string;
  readonly serviceId: string;
  readonly serviceName: string;
  readonly stack: string;
  /** The method and the path are a visitor's text, as in FailureSample. */
  readonly method: string;
  readonly path: string;
  readonly status: number;
  /** At least so many have failed. */
  readonly count: number;
  /** Empty if no task got the request. */
  readonly taskId: string;
  readonly taskName: string;
  /** The stack's revision that the task came from. Unset if none that is kept has the task's spec. */
  readonly revision?: number;
  /** When the leader heard of the first. */
  readonly firstAtMs?: number;
  /** As in FailureSample, for the latest. */
  readonly timeout?: ExpiredTimeout;
}

/** The limit of a route at which the proxy stopped waiting for a task. */
export interface ExpiredTimeout {
  readonly durationMs: number;
  /** It was the route's `idle_timeout_ms`, as for gRPC, and not its `response_timeout_ms`. */
  readonly isIdleTimeout: boolean;
}

/**
 * What a node's proxy has answered since its previous report. Maintenance pages, health checks, ACME challenges and
 * requests that got no answer are left out.
 */
export interface TrafficReport {
  readonly spanMs: number;
  /** At most 1,000, with at most 500 failures in all. More go into further reports. */
  readonly samples: readonly TrafficSample[];
  /** Counts a worker's reports from 1. Any other step than 1 means that answers were not reported. */
  readonly sequence: number;
}

/** The answers of one task to the requests of one route. */
export interface TrafficSample {
  readonly route: string;
  /** Empty for the dashboard's route. */
  readonly serviceName: string;
  /** Empty for the answers that involve no task: redirects, refusals, and 503 for want of a task. */
  readonly taskId: string;
  readonly requestCount: number;
  readonly clientErrorCount: number;
  /** Includes the proxy's 502, 503 and 504 for a task that did not answer. */
  readonly serverErrorCount: number;
  /**
   * Responses by their time, without trailing zeros. The buckets end at 1, 2, 3, 5, 7, 10, 15, 20, 30, 50, 75, 100,
   * 150, 200, 300, 500 and 750 ms, at 1, 1.5, 2, 3, 5, 7.5, 10, 20, 30 and 60 s, and never.
   */
  readonly timeCounts: readonly number[];
  /** Some or all of the server errors. One can come a report later than its count. */
  readonly failures: readonly FailureSample[];
}

export interface FailureSample {
  /** At most 16 visible ASCII characters. */
  readonly method: string;
  /** Without the query. At most 200 visible ASCII characters; other bytes are percent-encoded. */
  readonly path: string;
  readonly status: number;
  readonly count: number;
  /**
   * How long ago a task of the route last answered this method and path below 500, to within a second. Unset if this
   * proxy remembers no such answer.
   */
  readonly workedAgoMs?: number;
  /** Set for the proxy's own 504, and not for one that a task has sent. */
  readonly timeout?: ExpiredTimeout;
}
