import { isInScope, type Principal } from '@skep/access';
import type { GetSeriesRequest, GetSeriesResponse, SeriesPoint, SeriesSubject } from '@skep/contracts';
import { RpcError } from '@skep/ports';
import { HistoryReader, type HistorySources } from '../history/history-reader.ts';
import { fromUsageValues } from '../usage/usage-history.ts';
import { pastFrames } from './past-frames.ts';
import { type SeriesFrame, type SeriesRow, SPANS } from './series-frames.ts';
import { toTrafficPoint } from './traffic-history.ts';

/** Keeps an answer near 1 MB. */
const SUBJECTS_MAX = 24;

interface SeriesCall {
  readonly history: HistorySources;
  readonly principal: Principal;
  readonly nowMs: number;
  readonly signal: AbortSignal;
}

/** Answers Series.GetSeries. */
export async function readSeries(
  { span, subjects, afterAtMs }: GetSeriesRequest,
  { history: { embedded, external }, principal, nowMs, signal }: SeriesCall,
): Promise<GetSeriesResponse> {
  if (subjects.length > SUBJECTS_MAX) {
    throw new RpcError('invalid-argument', `subjects: more than ${SUBJECTS_MAX}. Ask for the rest in another call.`);
  }
  // The external archive has only the week.
  const reader = new HistoryReader({ embedded, external: span === 'week' ? external : undefined }, signal);
  const { lengthMs, stepMs } = SPANS[span];
  const startAtMs = nowMs - lengthMs;
  const series = subjects.map(() => ({ points: [] as SeriesPoint[] }));
  const period = { afterAtMs: Math.max(afterAtMs, startAtMs), untilAtMs: nowMs };
  for await (const frame of subjects.length === 0 ? [] : pastFrames(reader, span, period)) {
    for (const [at, subject] of subjects.entries()) {
      const point = pointOf(frame, subject, principal);
      if (point !== undefined) series[at]?.points.push(point);
    }
  }
  return { series, stepMs, startAtMs, endAtMs: nowMs, warning: reader.takeWarning() };
}

function pointOf(frame: SeriesFrame, { kind, id }: SeriesSubject, principal: Principal): SeriesPoint | undefined {
  const { atMs } = frame;
  // A node has no stack, so a user with stacks sees none.
  const counts = ([rowId, stack]: SeriesRow): boolean =>
    (kind === 'stack-traffic' ? stack : rowId) === id && isInScope(principal, stack || undefined);
  if (kind === 'stack-traffic' || kind === 'service-traffic') return toTrafficPoint(atMs, frame.traffic.filter(counts));
  const grouping = kind === 'node-usage' ? 'node' : 'service';
  const row = frame[grouping].findLast(counts);
  return row && { atMs, usage: fromUsageValues(grouping, id, row[2]) };
}
