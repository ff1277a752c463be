import { createHistogram } from 'node:perf_hooks';
import { Registry } from 'prom-client';
import { expect, it } from 'vitest';
import { replaceEventLoopLag } from './event-loop-lag.ts';

function aLoop() {
  const registry = new Registry();
  const loop = { periodMs: 0, utilisation: 0, lagsMs: [] as number[] };
  replaceEventLoopLag(registry, {
    utilisation: () => loop.utilisation,
    sample(periodMs) {
      loop.periodMs = periodMs;
      return () => {
        const samples = createHistogram();
        for (const lagMs of loop.lagsMs) samples.record((periodMs + lagMs) * 1e6);
        return samples;
      };
    },
  });
  const scrape = async () => {
    const lines = (await registry.metrics()).matchAll(/^nodejs_eventloop_lag_(\w+)_seconds (.+)$/gm);
    return Object.fromEntries([...lines].map(([, key, seconds]) => [key, Math.round(Number(seconds) * 1_000)]));
  };
  return { loop, scrape };
}

it('samples from the first scrape on, and often only after a scrape that found the process busy', async () => {
  const { loop, scrape } = aLoop();
  const periods = [loop.periodMs];
  for (const utilisation of [0.01, 0.2, 0.9, 0.01]) {
    loop.utilisation = utilisation;
    await scrape();
    periods.push(loop.periodMs);
  }
  expect(periods).toEqual([0, 100, 10, 10, 100]);
});

it('reports the same figures for the same lag at either period', async () => {
  const { loop, scrape } = aLoop();
  await scrape();
  Object.assign(loop, { utilisation: 1, lagsMs: [0, 0, 0, 400] });
  const expected = { min: 10, max: 410, mean: 110, stddev: 173, p50: 10, p90: 410, p99: 410 };
  expect([await scrape(), await scrape()]).toEqual([expected, expected]);
});

it('reports 0 when there was no time for a sample', async () => {
  const { scrape } = aLoop();
  expect(new Set([await scrape(), await scrape()].flatMap(Object.values))).toEqual(new Set([0]));
});
