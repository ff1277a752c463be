import { backOffMs } from '@skep/base';
import type { AcmeBackoff, AcmeProgress } from '@skep/contracts';

const MINUTE_MS = 60_000;
const HOUR_MS = 60 * MINUTE_MS;

/**
 * The wait after each refused order; the last one repeats. Let's Encrypt allows five failed validations of a name in an
 * hour, and pauses a name only after years at two a day.
 */
const REFUSAL_WAITS_MS = [2, 10, 25, 60, 120, 240, 480, 720].map((minutes) => minutes * MINUTE_MS);
/** If the name did not reach the cluster and now does, the next order need not wait longer than this. */
const REPAIRED_WAIT_MS_MAX = 25 * MINUTE_MS;
const INTERRUPTION_WAIT_MS_MIN = 5_000;
const INTERRUPTION_WAIT_MS_MAX = 15 * MINUTE_MS;
/** The longest period of Let's Encrypt's limits. */
const RETRY_AFTER_MS_MAX = 7 * 24 * HOUR_MS;
/** A cluster behind NAT may not reach its own public address. After this long, the authority is asked all the same. */
const CHECK_PATIENCE_MS = 30_000;

export interface AcmeFailure {
  readonly error: string;
  /** True if the authority has turned the host or the order down. False if the attempt ended without a verdict. */
  readonly isRefusal: boolean;
  readonly retryAfterMs?: number | undefined;
}

export function computeBackoff(
  { backoff, failedCheck }: AcmeProgress,
  { error, isRefusal, retryAfterMs }: AcmeFailure,
  { nowMs, settingsDigest }: { readonly nowMs: number; readonly settingsDigest: string },
): AcmeBackoff {
  const refusalCount = (backoff?.refusalCount ?? 0) + Number(isRefusal);
  const interruptionCount = isRefusal ? 0 : (backoff?.interruptionCount ?? 0) + 1;
  const ownWaitMs = isRefusal
    ? Math.min(refusalWaitMs(refusalCount), failedCheck === undefined ? Infinity : REPAIRED_WAIT_MS_MAX)
    : backOffMs(interruptionCount, INTERRUPTION_WAIT_MS_MIN, INTERRUPTION_WAIT_MS_MAX);
  const waitMs = Math.max(ownWaitMs, Math.min(retryAfterMs ?? 0, RETRY_AFTER_MS_MAX));
  const dependsOnSettings = !isRefusal && retryAfterMs === undefined;
  return {
    failedAtMs: nowMs,
    error,
    waitMs,
    refusalCount,
    interruptionCount,
    ...(dependsOnSettings && { settingsDigest }),
  };
}

/** When the back-off ends. 0 without one. */
export function backoffEndOf({ backoff }: AcmeProgress): number {
  return backoff === undefined ? 0 : backoff.failedAtMs + backoff.waitMs;
}

/** Other settings end a wait that they may have caused. */
export function isBackingOff(progress: AcmeProgress, settingsDigest: string, nowMs: number): boolean {
  return (progress.backoff?.settingsDigest ?? settingsDigest) === settingsDigest && backoffEndOf(progress) > nowMs;
}

/** When the back-off ends, if Retry-After or the budget of orders had a part in it. Otherwise 0. */
export function imposedWaitEndOf(progress: AcmeProgress): number {
  if (progress.backoff === undefined) return 0;
  const { interruptionCount, refusalCount, waitMs, settingsDigest } = progress.backoff;
  const isImposed = interruptionCount === 0 ? waitMs > refusalWaitMs(refusalCount) : settingsDigest === undefined;
  return isImposed ? backoffEndOf(progress) : 0;
}

/** When an order is placed although the host's check fails. Undefined if it has not failed. */
export function uncheckedOrderTimeOf({ backoff, failedCheck }: AcmeProgress): number | undefined {
  if (failedCheck === undefined) return undefined;
  const wasRefused = backoff?.interruptionCount === 0;
  const afterRefusalMs = wasRefused ? backoff.failedAtMs + refusalWaitMs(backoff.refusalCount) : 0;
  return Math.max(failedCheck.sinceMs + CHECK_PATIENCE_MS, afterRefusalMs);
}

function refusalWaitMs(refusalCount: number): number {
  return REFUSAL_WAITS_MS[Math.min(refusalCount, REFUSAL_WAITS_MS.length) - 1] ?? 0;
}
