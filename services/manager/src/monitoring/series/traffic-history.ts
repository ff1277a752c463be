// Traffic as the archive keeps it: the measured time, requests, 4xx, 5xx, and the histogram of response times.
import type { SeriesTraffic } from '@skep/contracts';
import { timeQuantileMs } from '@skep/objects';
import { addCounts } from '../traffic/recent-counts.ts';
import type { TrafficBoard } from '../traffic/traffic-board.ts';
import type { SeriesRow } from './series-frames.ts';

/** A row for each service, with the sums of its routes. The dashboard's route has no service, and is left out. */
export function toTrafficRows(increments: ReturnType<TrafficBoard['takeIncrements']>, spanMs: number): SeriesRow[] {
  if (spanMs < 1) return [];
  const byService = Map.groupBy(increments, ({ serviceId }) => serviceId);
  byService.delete('');
  return Array.from(byService, ([id, routes]) => {
    const sums = [Math.round(spanMs)];
    for (const { requestCount, clientErrorCount, serverErrorCount, timeCounts } of routes) {
      addCounts(sums, [0, requestCount, clientErrorCount, serverErrorCount, ...timeCounts]);
    }
    return [id, routes[0]?.stack ?? '', sums.slice(0, sums.findLastIndex(Boolean) + 1)];
  });
}

/** Of several services together. */
export function toSeriesTraffic(rows: readonly SeriesRow[]): SeriesTraffic {
  const sums: number[] = [];
  for (const [, , values] of rows) addCounts(sums, values.map(Number));
  const [, requests = 0, clientErrors = 0, serverErrors = 0, ...timeCounts] = sums;
  // All routes are measured together, so a service with a shorter time had no route for the rest of it.
  const seconds = rows.reduce((longest, [, , [spanMs]]) => Math.max(longest, spanMs ?? 0), 1) / 1_000;
  const [medianMs, p95Ms] = [0.5, 0.95].map((share) => timeQuantileMs(timeCounts, share));
  return {
    requestsPerSecond: requests / seconds,
    clientErrorsPerSecond: clientErrors / seconds,
    serverErrorsPerSecond: serverErrors / seconds,
    ...(medianMs !== undefined && p95Ms !== undefined && { medianMs, p95Ms }),
  };
}
