// Traffic as the archive keeps it. The order of the columns is a stored format: see the README of ../history.
import type { SeriesPoint } from '@skep/contracts';
import { timeQuantileMs } from '@skep/objects';
import { addCounts } from '../traffic/recent-counts.ts';
import type { Increments } from '../traffic/traffic-board.ts';
import type { SeriesRow } from './series-frames.ts';

/** A row for each service, with the sums of its routes. The dashboard's route has no service, and is left out. */
export function toTrafficRows({ routes: all, spanMs, isPartial }: Increments): SeriesRow[] {
  if (spanMs === 0) return [];
  const byService = Map.groupBy(all, ({ serviceId }) => serviceId);
  byService.delete('');
  return Array.from(byService, ([id, routes]) => {
    const sums = [spanMs, isPartial ? spanMs : 0];
    for (const { requestCount, clientErrorCount, serverErrorCount, timeCounts } of routes) {
      addCounts(sums, [0, 0, requestCount, clientErrorCount, serverErrorCount, ...timeCounts]);
    }
    return [id, routes[0]?.stack ?? '', sums.slice(0, sums.findLastIndex(Boolean) + 1)];
  });
}

/** The combined traffic of several services' rows. Undefined if nothing is known. */
export function toTrafficPoint(atMs: number, rows: readonly SeriesRow[]): SeriesPoint | undefined {
  const sums: number[] = [];
  for (const [, , values] of rows) addCounts(sums, values.map(Number));
  const [measuredMs = 0, partialMs = 0, requests = 0, clientErrors = 0, serverErrors = 0, ...timeCounts] = sums;
  // A silent proxy may have had all the requests.
  if (requests === 0 && partialMs === measuredMs) return undefined;
  // All routes are measured together, so a service with a shorter time had no route for the rest of it.
  const seconds = rows.reduce((longest, [, , [spanMs]]) => Math.max(longest, spanMs ?? 0), 1) / 1_000;
  const [medianMs, p95Ms] = [0.5, 0.95].map((share) => timeQuantileMs(timeCounts, share));
  const traffic = {
    requestsPerSecond: requests / seconds,
    clientErrorsPerSecond: clientErrors / seconds,
    serverErrorsPerSecond: serverErrors / seconds,
    ...{ requestCount: requests, clientErrorCount: clientErrors, serverErrorCount: serverErrors },
    ...(medianMs !== undefined && p95Ms !== undefined && { medianMs, p95Ms }),
  };
  return { atMs, traffic, ...(partialMs > 0 && { partial: true }) };
}
