import { emptyContainerSpec } from '@skep/objects';
import { describe, expect, it } from 'vitest';
import { withEarlyProbes } from './early-probes.ts';

const UNSET = { test: [], intervalMs: 0, timeoutMs: 0, startPeriodMs: 0, startIntervalMs: 0, retries: 0 };
const test = ['CMD', 'ok'];
const data = { type: 'volume', source: 'data', target: '/data/' };

function creationOf({ own, mounts = [], labels = {}, hasRunBefore = true }) {
  return {
    spec: { ...emptyContainerSpec('web:1'), mounts, health: own && { ...UNSET, ...own } },
    labels,
    hasRunBefore,
  };
}

describe('early probes', () => {
  it.each([
    { own: { test }, want: [30_000, 500] },
    { own: { test, intervalMs: 5_000 }, want: [5_000, 500] },
    { own: { test, startPeriodMs: 120_000 }, want: [120_000, 2_000] },
    { own: { test, startPeriodMs: 120_000, intervalMs: 1_000 }, want: [120_000, 1_000] },
    { own: { test, startPeriodMs: 3_600_000 }, want: [3_600_000, 5_000] },
    { own: { test, startPeriodMs: 2_000 }, want: [5_000, 500] },
    { own: { test, startPeriodMs: 2_000, startIntervalMs: 100 }, want: [2_000, 100] },
    { own: { test, startIntervalMs: 3_000 }, want: [30_000, 3_000] },
    { image: { Healthcheck: { Test: test, Interval: 10e9 } }, want: [10_000, 500] },
    { own: { intervalMs: 4_000 }, image: { Healthcheck: { Test: test, Interval: 10e9 } }, want: [4_000, 500] },
    { own: { test }, image: { Healthcheck: { StartPeriod: 60e9, StartInterval: 7e9 } }, want: [60_000, 7_000] },
    { own: { test }, mounts: [data], image: { Volumes: { '/data': {} } }, want: [30_000, 500] },
  ])('have the period and interval $want with $own and the image $image', ({ image, want, ...given }) => {
    const { health } = withEarlyProbes(creationOf(given), image, 44).spec;
    expect(health).toEqual({ ...UNSET, ...given.own, startPeriodMs: want[0], startIntervalMs: want[1] });
  });

  it('are left to the worker before Engine 25', () => {
    const creation = creationOf({ own: { test } });
    expect(withEarlyProbes(creation, {}, 43)).toEqual({ ...creation, labels: { 'com.skep.early-probes': '30000' } });
  });

  it.each([
    { what: 'no check' },
    { what: 'a disabled check', own: { test: ['NONE'] }, image: { Healthcheck: { Test: test } } },
    { what: 'a frequent check', own: { test, intervalMs: 200 } },
    { what: 'equal intervals', own: { test, intervalMs: 9_000, startIntervalMs: 9_000 } },
    { what: 'a new volume', own: { test }, labels: { 'com.skep.new-volume': 'data' } },
    {
      what: 'no predecessor that has run',
      own: { test },
      mounts: [data],
      hasRunBefore: false,
      image: { Volumes: { '/data': {} } },
    },
    { what: "an image's volume", own: { test }, image: { Volumes: { '/data': {} } } },
  ])('are not given to a container with $what', ({ image, ...given }) => {
    const creation = creationOf(given);
    for (const apiMinor of [41, 44]) expect(withEarlyProbes(creation, image, apiMinor)).toBe(creation);
  });
});
