// An engine first runs a health check after a whole interval, 30 s by default, and a release would wait for that.
import { posix } from 'node:path';
import type { HealthConfig } from '@skep/contracts';
import { EARLY_PROBES_LABEL, NEW_VOLUME_LABEL } from '@skep/objects';
import type { ContainerCreation } from '@skep/ports';
import { API_SINCE } from '../api/api-versions.ts';
import type { ImageJson } from '../api/engine-json.ts';

const ENGINE_INTERVAL_MS = 30_000;
const ENGINE_START_INTERVAL_MS = 5_000;
const START_INTERVAL_MIN_MS = 500;
/** A long start period gets no more probes than this, unless the engine's own start interval gives it more. */
const START_PROBES_MAX = 60;
const UNSET: HealthConfig = { test: [], intervalMs: 0, timeoutMs: 0, startPeriodMs: 0, startIntervalMs: 0, retries: 0 };

/**
 * Shortens the health check's interval until it first passes, without letting a failure count sooner. If the engine has
 * no start intervals, a label tells the worker to run the early probes itself.
 */
export function withEarlyProbes(
  creation: ContainerCreation,
  image: ImageJson['Config'],
  apiMinor: number,
): ContainerCreation {
  const { spec, labels } = creation;
  const own = spec.health ?? UNSET;
  // The engine takes each field that is not set from the image.
  const { Test, Interval = 0, StartPeriod = 0, StartInterval = 0 } = image?.Healthcheck ?? {};
  if ((own.test[0] ?? Test?.[0] ?? 'NONE') === 'NONE' || mayInitialise(creation, image)) return creation;
  const intervalMs = own.intervalMs || Interval / 1e6 || ENGINE_INTERVAL_MS;
  const periodMs = own.startPeriodMs || StartPeriod / 1e6;
  const givenMs = own.startIntervalMs || StartInterval / 1e6;
  if ((givenMs || START_INTERVAL_MIN_MS) >= intervalMs) return creation;
  if (apiMinor < API_SINCE.startInterval) {
    return { ...creation, labels: { ...labels, [EARLY_PROBES_LABEL]: String(intervalMs) } };
  }
  // The period ends at the probe whose failure would have been the first to count.
  const stepMs = givenMs ? 1 : ENGINE_START_INTERVAL_MS;
  const startPeriodMs = Math.ceil(periodMs / stepMs) * stepMs || intervalMs;
  const spreadMs = Math.max(START_INTERVAL_MIN_MS, Math.ceil(startPeriodMs / START_PROBES_MAX));
  const startIntervalMs = givenMs || Math.min(spreadMs, intervalMs, ENGINE_START_INTERVAL_MS);
  return { ...creation, spec: { ...spec, health: { ...own, startPeriodMs, startIntervalMs } } };
}

/**
 * Whether the container may initialise a volume. PostgreSQL and MySQL do that with a temporary server, which passes
 * their usual checks. An existing volume may still be empty, as before a dump is loaded or after a failed first start.
 */
function mayInitialise({ spec, labels, hasRunBefore }: ContainerCreation, image: ImageJson['Config']): boolean {
  const isKept = (target: string): boolean =>
    hasRunBefore === true &&
    spec.mounts.some((one) => one.source !== '' && posix.resolve('/', one.target) === posix.resolve('/', target));
  return NEW_VOLUME_LABEL in labels || !Object.keys(image?.Volumes ?? {}).every(isKept);
}
