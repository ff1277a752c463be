// Generated from proto/ by `npm run contracts`. Do not edit.

import type { Rpc } from '../rpc.ts';
import type { UsageRow } from './usage.ts';

export interface SeriesMethods {
  /**
   * Reads from this manager's archives, and needs no leader. A subject that does not exist, or that the caller may not
   * see, has no points. A user with stacks sees no nodes. INVALID_ARGUMENT for more than 24 subjects. Callers: viewers.
   */
  readonly getSeries: Rpc<'one-one', GetSeriesRequest, GetSeriesResponse>;
}

/** How far back a series reaches. */
export type SeriesSpan =
  /** At steps of 15 seconds. */
  | 'hour'
  /** At steps of 5 minutes. */
  | 'day'
  /** At steps of 30 minutes. */
  | 'week';

export type SeriesKind =
  | 'stack-traffic'
  | 'service-traffic'
  | 'service-usage'
  | 'node-usage';

export interface SeriesSubject {
  readonly kind: SeriesKind;
  /** The name of a stack, or the whole ID of a service or node. It may have been removed. */
  readonly id: string;
}

export interface GetSeriesRequest {
  readonly span: SeriesSpan;
  readonly subjects: readonly SeriesSubject[];
  /** Only later points. The last point of a day or week can still change, so ask for that one again. */
  readonly afterAtMs: number;
}

export interface GetSeriesResponse {
  /** One for each subject, in the same order. */
  readonly series: readonly SeriesPoints[];
  readonly stepMs: number;
  /** The span, by the manager's clock. */
  readonly startAtMs: number;
  readonly endAtMs: number;
  /** Says which archive could not be read. Empty if all could. */
  readonly warning: string;
}

export interface SeriesPoints {
  /** Oldest first. A step in which nothing was measured has no point. */
  readonly points: readonly SeriesPoint[];
}

/** The averages over the measured part of one step. */
export interface SeriesPoint {
  /** The end of the step. */
  readonly atMs: number;
  /** For usage. It has no name and no memory limit. */
  readonly usage?: UsageRow;
  /** For traffic. */
  readonly traffic?: SeriesTraffic;
  /**
   * A proxy did not report during some of the step, so the traffic may have been higher. If that lasted for the whole
   * step and the others had no requests, there is no point.
   */
  readonly partial?: boolean;
}

/** Over all of the subject's routes, on all nodes. */
export interface SeriesTraffic {
  readonly requestsPerSecond: number;
  /** Answers with 4xx. */
  readonly clientErrorsPerSecond: number;
  /** Answers with 5xx. */
  readonly serverErrorsPerSecond: number;
  /** Response times. Unset if none was measured. */
  readonly medianMs?: number;
  readonly p95Ms?: number;
  /** The numbers behind the three rates. */
  readonly requestCount: number;
  readonly clientErrorCount: number;
  readonly serverErrorCount: number;
}
