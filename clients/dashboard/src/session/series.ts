import type { GetSeriesResponse, SeriesSpan, SeriesSubject } from '@skep/contracts';
import { extendSeries, settledAtMs } from '@skep/dashboard-model';
import { useMemo } from 'preact/hooks';
import { type Loading, useLoad } from './hooks.ts';
import { useTick } from './polling.ts';
import { call, socket } from './socket.ts';

/** The unfinished step of a longer span costs the manager more to compute. */
const POLL_PERIODS_MS = { hour: 5_000, day: 15_000, week: 30_000 };

/** Past traffic or usage. It is read whole once on each connection, and after that only its end. */
export function useSeries(span: SeriesSpan, subjects: readonly SeriesSubject[]): Loading<GetSeriesResponse> {
  const key = JSON.stringify([span, subjects]);
  const known = useMemo((): { answer?: GetSeriesResponse } => ({}), [key, socket.value]);
  const load = async (): Promise<GetSeriesResponse> => {
    const { answer } = known;
    const next = await call('getSeries', { span, subjects, afterAtMs: answer ? settledAtMs(answer) : 0 });
    return (known.answer = answer ? extendSeries(answer, next) : next);
  };
  return useLoad(load, key, useTick(POLL_PERIODS_MS[span]));
}
