import type { TaskStatus } from '@skep/contracts';
import { isTerminal } from '@skep/objects';
import { endedWithoutEngine, moveTo, type TaskInProgress } from './task-progress.ts';
import { hasBegunToStart, mustStop } from './task-step.ts';

/**
 * How long a task waits for an engine that does not answer, where waiting may help: an upgrade of the engine takes
 * less.
 */
export const ENGINE_GRACE_MS = 120_000;

/** What is known about a task while its engine is unavailable. */
export interface EngineUnavailableFacts {
  readonly unavailableMs: number;
  /** Of its container's first process; unknown when it was never heard of. */
  readonly process: 'runs' | 'ended' | 'unknown';
  /** The task may only run while managers know of its node, because there must never be two. */
  readonly isSingle: boolean;
  /** The task may have run to its end, and only the engine knows how that was. */
  readonly mayComplete: boolean;
  /** It may complete although it is to be shut down, because no stop can have reached it. */
  readonly outlastsOrder?: boolean;
  /** The engine's words, where it answers but can't look at the container; undefined when it does not answer. */
  readonly problem?: string | undefined;
}

/**
 * The status of a task whose engine does not answer. An engine that has died takes nothing with it by itself, and with
 * `live-restore` not even when it is stopped, so what runs stays as it is, however long. The rest must not wait for the
 * engine, because it can run elsewhere:
 *
 * process ended over: failed, or shut down if that was the order. A task that may complete waits for its exit code
 *                 until the grace ends, and so does a container that the engine can't look at
 *   being started    failed after the grace, unless there must never be two: it may run by now
 *   not yet started  rejected after the grace
 */
export function judgeWithoutEngine(task: TaskInProgress, facts: EngineUnavailableFacts, nowMs: number): TaskStatus {
  const { status, desired } = task;
  if (isTerminal(status.state) || facts.process === 'runs') return status;
  const hasBegun = hasBegunToStart({ desired, observed: status.state });
  const isOver = facts.process === 'ended' || !hasBegun;
  const isGraceOver = facts.unavailableMs >= ENGINE_GRACE_MS;
  if (mustStop(desired)) {
    if (!isOver || (hasBegun && facts.outlastsOrder === true && !isGraceOver)) return status;
    const message = task.stopReason ?? 'exited while the container engine was unavailable';
    return moveTo(status, { state: 'shutdown', message, error: '', nowMs });
  }
  const mayStillSay = facts.mayComplete || facts.problem !== undefined;
  if (facts.process === 'ended' && (!mayStillSay || isGraceOver)) return endedWithoutEngine(status, nowMs);
  if (!isGraceOver || (hasBegun && facts.isSingle)) return status;
  const grace = `${ENGINE_GRACE_MS / 1000} s`;
  const error =
    facts.problem === undefined
      ? `the container engine has been unavailable for ${grace}`
      : `the container engine could not inspect the container for ${grace}: ${facts.problem}`;
  const message = hasBegun ? 'could not be started' : 'could not be prepared';
  return moveTo(status, { state: hasBegun ? 'failed' : 'rejected', message, error, nowMs, causedByNode: true });
}
