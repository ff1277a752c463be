import { backOffMs, SeededRandom } from '@skep/base';
import type { RestartRecord, Task } from '@skep/contracts';
import type { ResolvedRestartPolicy } from '@skep/objects';
import { endedByItself, stateSinceMs } from '../task-condition.ts';

/**
 * The cap on restart backoff, the same as in Kubernetes. A service that recovers by itself is back within five minutes,
 * and one that does not costs its node almost nothing.
 */
export const BACK_OFF_MS_MAX = 5 * 60 * 1000;

/** The smallest base for doubling, because a delay of 0 would never grow. */
const BACK_OFF_BASE_MS_MIN = 1_000;

/** A task that ran this long was stable, so its exit resets the backoff. */
export const STABLE_RUN_MS = 60_000;

/** Waits are shortened by up to this fraction, so that tasks that failed together do not restart together. */
const JITTER_SHARE = 0.2;

/**
 * The maximum number of ended tasks kept per slot to count restarts within a window. A policy that allows more attempts
 * is scaled down to the same rate: 500 in ten minutes becomes 100 in two.
 */
export const RESTART_HISTORY_MAX = 100;

/** How long a slot waits after its newest task has ended by itself. */
export interface BackOff {
  readonly waitMs: number;
  /** The restart counts to store in the slot's next task. */
  readonly record: RestartRecord;
  /** Whether the wait is longer than the policy's delay. */
  readonly isCrashLoop: boolean;
}

/**
 * The first restart waits for the policy's delay, as in Swarm. Each consecutive restart waits twice as long, up to
 * BACK_OFF_MS_MAX. A stable run resets the backoff.
 *
 * A policy that limits attempts within a window gets that many restarts without backoff. If restarts continue after
 * that, the window is too short for the limit ever to be reached, so backoff applies.
 *
 * The jitter is derived from the ended task's ID, so that every leader computes the same time.
 */
export function computeBackOff(ended: Task, policy: ResolvedRestartPolicy, now: number): BackOff {
  const before = ended.restarts ?? { count: 0, inARow: 0 };
  const inARow = wasStable(ended, now) ? 1 : before.inARow + 1;
  const record = { count: before.count + 1, inARow };
  const isLimitedByWindow = policy.maxAttempts > 0 && policy.windowMs > 0;
  const doublings = inARow - (isLimitedByWindow ? Math.min(policy.maxAttempts, RESTART_HISTORY_MAX) : 1);
  if (doublings <= 0) return { waitMs: policy.delayMs, record, isCrashLoop: false };
  const baseMs = Math.max(policy.delayMs, BACK_OFF_BASE_MS_MIN);
  const fullMs = backOffMs(doublings + 1, baseMs, BACK_OFF_MS_MAX);
  const waitMs = Math.max(policy.delayMs, Math.round(fullMs * (1 - JITTER_SHARE * fractionOf(ended.id))));
  return { waitMs, record, isCrashLoop: waitMs > policy.delayMs };
}

/** The restart counts for a replacement that is not a restart: its predecessor's, if the spec version is the same. */
export function inheritedRecord(predecessor: Task, specVersion: number): RestartRecord | undefined {
  return predecessor.specVersion === specVersion ? predecessor.restarts : undefined;
}

function wasStable(ended: Task, now: number): boolean {
  const { runningSinceMs } = ended.status;
  return (
    runningSinceMs !== undefined && endedByItself(ended) && stateSinceMs(ended, now) - runningSinceMs >= STABLE_RUN_MS
  );
}

/** A pseudo-random number in [0, 1), determined by the ID. */
function fractionOf(id: string): number {
  let hash = 0;
  for (let at = 0; at < id.length; at += 1) hash = (Math.imul(hash, 31) + id.charCodeAt(at)) >>> 0;
  return new SeededRandom(hash).nextFloat();
}
