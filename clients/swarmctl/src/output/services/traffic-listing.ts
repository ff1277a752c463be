import type { FailedRequest, TrafficRow } from '@skep/contracts';
import { describeAge } from '../formatting/age.ts';
import type { Listing } from '../formatting/format.ts';
import { nameOrder } from '../formatting/name-order.ts';

const UNKNOWN = '-';

/** One frame of `swarmctl stats --by route`, ordered by route. */
export function trafficListing(unordered: readonly TrafficRow[]): Listing {
  const compareNames = nameOrder();
  const rows = unordered.toSorted((a, b) => compareNames(a.route, b.route));
  return {
    header: ['ROUTE', 'SERVICE', 'REQUESTS/S', '4XX', '5XX', 'MEDIAN', 'P95'],
    rows: rows.map((row) => [
      row.route,
      row.serviceName || '(dashboard)',
      rate(row),
      share(row.clientErrorCount, row.requestCount),
      share(row.serverErrorCount, row.requestCount),
      time(row.medianMs),
      time(row.p95Ms),
    ]),
    objects: rows,
    ids: rows.map(({ route }) => route),
  };
}

/** `swarmctl route errors`. The path comes last, because a visitor chooses its length. */
export function failureListing(requests: readonly FailedRequest[], nowMs: number): Listing {
  return {
    header: ['FIRST', 'LAST', 'COUNT', 'STATUS', 'TASK', 'REVISION', 'HOST', 'METHOD', 'PATH'],
    rows: requests.map((request) => [
      request.firstAtMs === undefined ? UNKNOWN : describeAge(request.firstAtMs, nowMs),
      describeAge(request.atMs, nowMs),
      String(request.count),
      String(request.status),
      request.taskName || UNKNOWN,
      String(request.revision ?? UNKNOWN),
      request.route.replace(/\/.*/, ''),
      request.method,
      request.path,
    ]),
    objects: requests,
    ids: requests.map(({ path }) => path),
  };
}

function rate({ requestCount, spanMs }: TrafficRow): string {
  if (requestCount === undefined || spanMs === undefined) return UNKNOWN;
  const perSecond = (requestCount * 1000) / spanMs;
  return perSecond.toFixed(perSecond > 0 && perSecond < 1 ? 2 : 1);
}

/** A few errors among many requests are not rounded to none. */
function share(count: number | undefined, total = 0): string {
  if (count === undefined || total === 0) return UNKNOWN;
  const percent = (100 * count) / total;
  return count > 0 && percent < 0.1 ? '<0.1%' : `${percent.toFixed(1)}%`;
}

function time(ms: number | undefined): string {
  if (ms === undefined) return UNKNOWN;
  return ms < 1000 ? `${ms}ms` : `${(ms / 1000).toFixed(1)}s`;
}
