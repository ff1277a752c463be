import { describe, expect, it } from 'vitest';
import { extendSeries, presentPoint, settledAtMs, splitAtGaps } from './series.ts';

const at = (...seconds) => seconds.map((second) => ({ atMs: second * 1_000 }));

describe('a series', () => {
  it('is split where a step is missing, but not where one is late', () => {
    expect(splitAtGaps(at(15, 32, 62, 100, 115), 15_000)).toEqual([at(15, 32), at(62), at(100, 115)]);
  });

  it('has no present figure once measuring has stopped', () => {
    expect([40_000, 90_000].map((endAtMs) => presentPoint(at(15, 30), endAtMs))).toEqual([...at(30), undefined]);
  });

  it('replaces its unfinished step, and drops what has left the span', () => {
    const before = { series: [{ points: at(300, 600, 700) }], stepMs: 300_000, endAtMs: 700_000, warning: '' };
    const next = { ...before, series: [{ points: at(900, 950) }], startAtMs: 400_000, endAtMs: 950_000 };
    expect(settledAtMs(before)).toBe(600_000);
    expect(extendSeries(before, next).series).toEqual([{ points: at(600, 900, 950) }]);
  });
});
