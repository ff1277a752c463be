import { EARLY_PROBES_LABEL } from '@skep/objects';
import type { Clock, ContainerInspection, EngineDiagnostics } from '@skep/ports';

/** The pause before a probe is a tenth of the container's age, and at least this. */
const PAUSE_MIN_MS = 250;

export interface EarlyProbeDependencies {
  readonly diagnostics?: Pick<EngineDiagnostics, 'runHealthCheck'> | undefined;
  /** Whether a task on this node mounts the Docker socket. */
  readonly isEngineWatched: () => boolean;
  readonly clock: Clock;
}

/**
 * Runs a container's health check until the first probe of an engine that has no start interval. Resolves with whether
 * it has passed. Failures count for nothing, and an error leaves the rest to the engine.
 */
export async function passesEarly(
  { diagnostics, isEngineWatched, clock }: EarlyProbeDependencies,
  { id, labels }: ContainerInspection,
  signal: AbortSignal,
): Promise<boolean> {
  // A proxy that reads the engine's verdict would have no container left to send requests to.
  if (diagnostics === undefined || isEngineWatched()) return false;
  const periodMs = Number(labels[EARLY_PROBES_LABEL] ?? 0);
  const startedAtMs = clock.monotonicMs();
  try {
    while (true) {
      const ageMs = clock.monotonicMs() - startedAtMs;
      const pauseMs = Math.max(PAUSE_MIN_MS, ageMs / 10);
      if (!(ageMs + pauseMs < periodMs)) return false;
      await clock.sleep(pauseMs, signal);
      signal.throwIfAborted();
      if (await diagnostics.runHealthCheck(id, signal)) return true;
    }
  } catch {
    return false;
  }
}
