// No API tells when an engine began to shut down. But a shutdown signals all containers at once, and kills each after
// its stop timeout. So a container that ran for longer than that after some time shows that none had begun by then.
import type { ContainerJson, InfoJson } from '../api/engine-json.ts';
import { parseEngineTime } from './container-inspection.ts';

const DEFAULT_STOP_TIMEOUT_S = 10;
const MARGIN_MS = 5_000;
/** Killed, or found dead. Either can come long after the signal, if the shutdown was slow or was itself cut off. */
const LATE_EXIT_CODES = [137, 255];

/** A period in which the engine was not shutting down. */
export interface Uptime {
  readonly fromMs: number;
  readonly toMs: number;
}

/** What an exited container proves. Undefined if it proves nothing. */
export function uptimeShownBy({ State: state, Config: config }: ContainerJson): Uptime | undefined {
  const timeoutS = config?.StopTimeout ?? DEFAULT_STOP_TIMEOUT_S;
  if (state?.Status !== 'exited' || LATE_EXIT_CODES.includes(state.ExitCode ?? 0) || timeoutS < 0) return undefined;
  const stopMs = timeoutS * 1000 + MARGIN_MS;
  return { fromMs: parseEngineTime(state.StartedAt), toMs: parseEngineTime(state.FinishedAt) - stopMs };
}

/**
 * Whether exit code 0 from before the engine's start is the container's own. An engine that starts without
 * `live-restore` stops what it finds running, and 24.0.0 to 24.0.2 report 0 for an exit that they have missed.
 */
export function restoresExitCodes({ LiveRestoreEnabled: isLive, ServerVersion: version = '' }: InfoJson): boolean {
  return isLive === true && !/^24\.0\.[0-2]\b/.test(version);
}
