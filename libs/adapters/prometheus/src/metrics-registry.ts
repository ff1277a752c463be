import { collectDefaultMetrics, Registry } from 'prom-client';
import { replaceEventLoopLag } from './event-loop-lag.ts';

/** prom-client's own lag sampler cannot be turned off, only slowed down. */
const UNUSED_SAMPLER_PERIOD_MS = 24 * 60 * 60_000;

/** Buckets for waits within one cluster, in seconds: from a local disk write to a slow image pull. */
export const LATENCY_BUCKETS_SECONDS: readonly number[] = [
  0.0005, 0.001, 0.0025, 0.005, 0.01, 0.025, 0.05, 0.1, 0.25, 0.5, 1, 2.5, 5, 10, 30, 60,
];

/**
 * A registry of its own for each process part that is tested alone, with the process' metrics (CPU, memory, event-loop
 * delay, garbage collection) and one label that tells managers and workers on one machine apart.
 */
export function createMetricsRegistry(process: 'manager' | 'worker'): Registry {
  const registry = new Registry();
  registry.setDefaultLabels({ process });
  collectDefaultMetrics({ register: registry, eventLoopMonitoringPrecision: UNUSED_SAMPLER_PERIOD_MS });
  replaceEventLoopLag(registry);
  return registry;
}
