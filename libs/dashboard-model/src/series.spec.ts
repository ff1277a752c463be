import { describe, expect, it } from 'vitest';
import { extendSeries, presentPoint, settledAtMs, spanFor, splitAtGaps, totalsSince } from './series.ts';

const at = (...seconds) => seconds.map((second) => ({ atMs: second * 1_000 }));

describe('a series', () => {
  it('is split where a step is missing, but not where one is late', () => {
    expect(splitAtGaps(at(15, 32, 62, 100, 115), 15_000)).toEqual([at(15, 32), at(62), at(100, 115)]);
  });

  it('has no present figure once measuring has stopped', () => {
    expect([40_000, 90_000].map((endAtMs) => presentPoint(at(15, 30), endAtMs))).toEqual([...at(30), undefined]);
  });

  it.each([
    [15, 44, 2],
    [15, 45, 1],
    [300, 610, 2],
    [300, 700, 1],
  ])('counts steps of %i s since second %i, of which one may begin up to 15 s earlier', (step, since, count) => {
    const traffic = { requestCount: 10, clientErrorCount: 2, serverErrorCount: 1 };
    const points = at(step, 2 * step, 3 * step, 4 * step).map((point) => ({ ...point, traffic }));
    expect(totalsSince({ series: [{ points }], stepMs: step * 1_000 }, since * 1_000)).toEqual({
      requestCount: 10 * count,
      clientErrorCount: 2 * count,
      serverErrorCount: count,
    });
  });

  it('is read in the finest span that reaches back to a time', () => {
    expect([0.5, 2, 30, 200].map((hours) => spanFor(hours * 3_600_000))).toEqual(['hour', 'day', 'week', undefined]);
  });

  it('replaces its unfinished step, and drops what has left the span', () => {
    const before = { series: [{ points: at(300, 600, 700) }], stepMs: 300_000, endAtMs: 700_000, warning: '' };
    const next = { ...before, series: [{ points: at(900, 950) }], startAtMs: 400_000, endAtMs: 950_000 };
    expect(settledAtMs(before)).toBe(600_000);
    expect(extendSeries(before, next).series).toEqual([{ points: at(600, 900, 950) }]);
  });
});
