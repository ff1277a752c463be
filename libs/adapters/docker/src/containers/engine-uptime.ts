// No API tells when an engine began to shut down. But a shutdown signals all containers at once, and kills each after
// its stop timeout. So a container that ran for longer than that after some time shows that none had begun by then.
import type { ContainerJson } from '../api/engine-json.ts';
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
