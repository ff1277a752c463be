import { createHistogram, type Histogram, monitorEventLoopDelay, performance } from 'node:perf_hooks';
import { Gauge, type Registry } from 'prom-client';

/** prom-client's default. Its gauges report the time between samples, so they include this. */
const BUSY_PERIOD_MS = 10;
/** Waking up a hundred times a second would be most of what an idle process does. */
const IDLE_PERIOD_MS = 100;
/** A 99th percentile of 250 ms, at which the alert fires, takes a utilisation of at least 0.2. */
const IDLE_UTILISATION_MAX = 0.05;
const NANOSECONDS_PER_MS = 1e6;

/** `timeMs` converts a sample to what the busy period would have measured. */
type Statistic = (samples: Histogram, timeMs: (nanoseconds: number) => number) => number;

const STATISTICS: Readonly<Record<string, Statistic>> = {
  min: (samples, timeMs) => timeMs(samples.min),
  max: (samples, timeMs) => timeMs(samples.max),
  mean: (samples, timeMs) => timeMs(samples.mean),
  stddev: (samples) => samples.stddev / NANOSECONDS_PER_MS,
  p50: (samples, timeMs) => timeMs(samples.percentile(50)),
  p90: (samples, timeMs) => timeMs(samples.percentile(90)),
  p99: (samples, timeMs) => timeMs(samples.percentile(99)),
};

/** What Node.js measures about its event loop. */
export interface EventLoopProbe {
  /** Starts sampling the loop with a timer. Returns a function that stops it and gives the samples. */
  sample(periodMs: number): () => Histogram;
  /** The share of time in which the loop was busy since the previous call. */
  utilisation(): number;
}

/**
 * Replaces prom-client's statistics of event loop lag with the same ones from a sampler that slows down while the
 * process is idle. Each scrape chooses the period until the next one, and nothing is sampled before the first.
 */
export function replaceEventLoopLag(registry: Registry, probe: EventLoopProbe = nodeProbe()): void {
  let periodMs = IDLE_PERIOD_MS;
  let stop: () => Histogram = createHistogram;
  const collect = (): void => {
    const samples = stop();
    const timeMs = (nanoseconds: number): number =>
      Math.max(0, nanoseconds / NANOSECONDS_PER_MS - periodMs + BUSY_PERIOD_MS);
    for (const { gauge, statistic } of gauges) gauge.set(samples.count === 0 ? 0 : statistic(samples, timeMs) / 1_000);
    periodMs = probe.utilisation() < IDLE_UTILISATION_MAX ? IDLE_PERIOD_MS : BUSY_PERIOD_MS;
    stop = probe.sample(periodMs);
  };
  const gauges = Object.entries(STATISTICS).map(([key, statistic], index) => {
    const name = `nodejs_eventloop_lag_${key}_seconds`;
    const help = `Event loop lag since the previous scrape: ${key}.`;
    registry.removeSingleMetric(name);
    // A registry reads its metrics in order, so the first one sets them all.
    return { statistic, gauge: new Gauge({ name, help, registers: [registry], ...(index === 0 ? { collect } : {}) }) };
  });
}

function nodeProbe(): EventLoopProbe {
  let previous = performance.eventLoopUtilization();
  const histograms = new Map<number, ReturnType<typeof monitorEventLoopDelay>>();
  return {
    sample(resolution) {
      const histogram = histograms.get(resolution) ?? monitorEventLoopDelay({ resolution });
      histograms.set(resolution, histogram);
      histogram.reset();
      histogram.enable();
      return () => {
        histogram.disable();
        return histogram;
      };
    },
    utilisation() {
      const { utilization } = performance.eventLoopUtilization(previous);
      previous = performance.eventLoopUtilization();
      return utilization;
    },
  };
}
