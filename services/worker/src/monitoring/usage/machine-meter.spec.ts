import { describe, expect, it } from 'vitest';
import { parseMachineCounters } from './machine-counters.ts';
import { MachineMeter } from './machine-meter.ts';

const MEMINFO = 'MemTotal:        4000 kB\nMemFree:          100 kB\nMemAvailable:    3000 kB\n';
const { signal } = new AbortController();

/** Each measurement reads the next line of ticks. */
function aMeter(lines: string[], diskUsage = async () => ({ usedBytes: 30, totalBytes: 100 })) {
  const readCounters = async () => parseMachineCounters(`cpu  ${lines.shift()}\ncpu0 0\ncpu1 0\nintr 5\n`, MEMINFO);
  return new MachineMeter({ readCounters, engine: { diskUsage }, logger: { debug: () => {} } });
}

describe('the usage of a machine', () => {
  it('counts stolen time as busy, waiting as idle, and guests once', async () => {
    const meter = aMeter(['100 0 0 100 0 0 0 0 0 0', '200 0 20 130 20 0 10 20 70 0']);
    expect(await meter.measure(signal)).toBeUndefined();
    expect(await meter.measure(signal)).toEqual({
      nanoCpus: 1.5e9,
      totalNanoCpus: 2e9,
      memoryBytes: 1_024_000,
      totalMemoryBytes: 4_096_000,
      diskBytes: 30,
      totalDiskBytes: 100,
    });
  });

  it('does not wait for a disk that hangs, nor ask it again', async () => {
    let calls = 0;
    const meter = aMeter(['0 0 0 0', '1 0 0 1'], () => new Promise(() => (calls += 1)));
    await meter.measure(signal);
    expect([await meter.measure(signal), calls]).toMatchObject([{ nanoCpus: 1e9, totalDiskBytes: 0 }, 1]);
  });

  it('is unknown if the counters are unreadable, stand still or fall', async () => {
    const lines = ['5 0 0 5', 'none', '5 0 0 5', '5 0 0 5', '1 0 0 20'];
    const meter = aMeter(lines);
    while (lines.length > 0) expect(await meter.measure(signal)).toBeUndefined();
  });
});
