import { expect, it } from 'vitest';
import { parseCpuMs, parseMemory } from './process-usage.ts';

it('counts the time of a process and of its ended children, whatever its name contains', () => {
  expect(parseCpuMs('7 (a) b) S 1 7 7 0 -1 4194560 900 800 7 6 1 20 300 4000 20 0 11 0 5000')).toBe(43_210);
});

it('tells Pss from the lines that begin like it', () => {
  const rollup = 'Rss:     3 kB\nPss_Dirty:     1 kB\nPss:     2 kB\nAnonymous:     1 kB\nSwapPss:     0 kB\n';
  expect(parseMemory(rollup)).toEqual({ rssBytes: 3_072, pssBytes: 2_048, anonymousBytes: 1_024 });
});
