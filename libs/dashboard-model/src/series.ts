import type { GetSeriesResponse, SeriesSpan, SeriesTraffic } from '@skep/contracts';

interface Timed {
  readonly atMs: number;
}

/** Steps are not exact, so a point counts as missing only after this many. */
const GAP_STEPS = 1.5;
/** A point can take this long to reach the manager that serves the page. */
const ARRIVAL_MS = 30_000;
const FINEST_STEP_MS = 15_000;
const SPAN_HOURS = { hour: 1, day: 24, week: 7 * 24 };

/** Divides points where one is missing, so that no line is drawn over a time that was not measured. */
export function splitAtGaps<T extends Timed>(points: readonly T[], stepMs: number): readonly (readonly T[])[] {
  const runs: T[][] = [];
  for (const [at, point] of points.entries()) {
    if (point.atMs - (points[at - 1]?.atMs ?? -Infinity) > GAP_STEPS * stepMs) runs.push([]);
    runs.at(-1)?.push(point);
  }
  return runs;
}

/** The last point, unless it is too old to stand for the present. */
export function presentPoint<T extends Timed>(points: readonly T[], endAtMs: number): T | undefined {
  const last = points.at(-1);
  return last !== undefined && endAtMs - last.atMs <= ARRIVAL_MS ? last : undefined;
}

/** The points of an answer up to this time are final, and need not be read again. */
export function settledAtMs({ endAtMs, stepMs, warning }: GetSeriesResponse): number {
  return warning === '' ? Math.floor((endAtMs - ARRIVAL_MS) / stepMs) * stepMs : 0;
}

/** Joins an answer with the next one, which was asked for the points after `settledAtMs`. */
export function extendSeries(before: GetSeriesResponse, next: GetSeriesResponse): GetSeriesResponse {
  const isKept = ({ atMs }: Timed): boolean => atMs > next.startAtMs && atMs <= settledAtMs(before);
  const series = next.series.map(({ points }, at) => ({
    points: [...(before.series[at]?.points.filter(isKept) ?? []), ...points],
  }));
  return { ...next, series };
}

export type TrafficTotals = Pick<SeriesTraffic, 'requestCount' | 'clientErrorCount' | 'serverErrorCount'>;

/** Sums the steps since a time. One that began up to 15 s earlier counts, so the finest span misses no request. */
export function totalsSince({ series, stepMs }: GetSeriesResponse, sinceAtMs = 0): TrafficTotals {
  const points = series[0]?.points.filter(({ atMs }) => atMs - stepMs > sinceAtMs - FINEST_STEP_MS) ?? [];
  const sum = (key: keyof TrafficTotals): number => points.reduce((all, one) => all + (one.traffic?.[key] ?? 0), 0);
  return {
    requestCount: sum('requestCount'),
    clientErrorCount: sum('clientErrorCount'),
    serverErrorCount: sum('serverErrorCount'),
  };
}

/** The span with the shortest steps that reaches back so far. */
export function spanFor(ageMs: number): SeriesSpan | undefined {
  return (['hour', 'day', 'week'] as const).find((span) => ageMs < SPAN_HOURS[span] * 3_600_000);
}
