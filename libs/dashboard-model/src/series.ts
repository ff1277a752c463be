import type { GetSeriesResponse } from '@skep/contracts';

interface Timed {
  readonly atMs: number;
}

/** Steps are not exact, so a point counts as missing only after this many. */
const GAP_STEPS = 1.5;
/** A point can take this long to reach the manager that serves the page. */
const ARRIVAL_MS = 30_000;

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
