import type { RestartRecord, Task } from '@skep/contracts';
import { type ResolvedRestartPolicy, resolveRestartPolicy } from '@skep/objects';
import { computeBackOff, inheritedRecord, RESTART_HISTORY_MAX } from './back-off.ts';
import { durationText } from './duration-text.ts';
import { holdReason } from './hold.ts';
import { endedByItself, type ServiceContext, stateSinceMs } from './task-condition.ts';

/**
 * Whether an empty place gets a new task.
 * - start: yes, not before the time given (which may have passed).
 * - rest: the restart policy says no; the place stays as it is until the service changes.
 */
export type RestartVerdict =
  | {
      readonly kind: 'start';
      readonly notBeforeMs: number;
      readonly reason: string;
      /** What the new task carries, if it is made from the same spec. */
      readonly restarts?: RestartRecord;
      /** Why it waits longer than the restart delay. */
      readonly holdReason?: string;
    }
  | { readonly kind: 'rest'; readonly reason: string; readonly holdReason?: string };

/**
 * Judges a place without a live task by its youngest task. The verdict rests on stored facts alone and stays the same
 * however often and by whichever leader it is asked for.
 *
 * `history` are the tasks of the place that are not to be forgotten, youngest first, none of them live. `specVersion`
 * is that of the task that would be made.
 */
export function computeRestart(context: ServiceContext, history: readonly Task[], specVersion: number): RestartVerdict {
  const [youngest] = history;
  if (youngest === undefined) return { kind: 'start', notBeforeMs: context.now, reason: 'the slot is empty' };
  if (!endedByItself(youngest)) {
    // Stopped by order or lost with its node: no fault of the task, so no delay and no count.
    const reason = context.evictionReason(youngest) ?? 'the previous task was stopped';
    const restarts = inheritedRecord(youngest, specVersion);
    return { kind: 'start', notBeforeMs: context.now, reason, ...(restarts === undefined ? {} : { restarts }) };
  }
  const state = youngest.status.state;
  const policy = resolveRestartPolicy(context.service.spec.task);
  if (policy.condition === 'none') return { kind: 'rest', reason: 'the restart condition is none' };
  if (policy.condition === 'on-failure' && state === 'complete') {
    return { kind: 'rest', reason: 'the task completed and the restart condition is on-failure' };
  }
  const sinceMs = stateSinceMs(youngest, context.now);
  const reason = `the previous task is ${state}`;
  if (youngest.status.causedByNode === true) {
    const restarts = inheritedRecord(youngest, specVersion);
    return { kind: 'start', notBeforeMs: sinceMs + policy.delayMs, reason, ...(restarts && { restarts }) };
  }
  if (policy.maxAttempts > 0 && isLimitReached(context, history, policy)) {
    const limit = `the task was restarted ${policy.maxAttempts} times, which is the limit`;
    const remedy = `To try again, run "swarmctl service update --force ${context.service.spec.annotations.name}"`;
    return { kind: 'rest', reason: limit, holdReason: holdReason('max-attempts', `${limit}. ${remedy}`) };
  }
  // A new spec may well be the cure: it is not made to wait for the failures of the old one.
  if (youngest.specVersion !== specVersion) {
    return { kind: 'start', notBeforeMs: sinceMs + policy.delayMs, reason };
  }
  const { waitMs, record, isCrashLoop } = computeBackOff(youngest, policy, context.now);
  const verdict = { kind: 'start', notBeforeMs: sinceMs + waitMs, reason, restarts: record } as const;
  if (!isCrashLoop) return verdict;
  const sentence = `exited ${record.inARow} times in a row; backing off for ${durationText(waitMs)}`;
  return { ...verdict, holdReason: holdReason('crash-loop', sentence) };
}

function isLimitReached(context: ServiceContext, history: readonly Task[], policy: ResolvedRestartPolicy): boolean {
  const { maxAttempts, windowMs } = policy;
  const [youngest] = history;
  if (windowMs === 0) return (youngest?.restarts?.count ?? 0) >= maxAttempts;
  const limit = Math.min(maxAttempts, RESTART_HISTORY_MAX);
  return countWithin(context, history, { ...policy, windowMs: (windowMs * limit) / maxAttempts }) >= limit;
}

/**
 * How often the place was restarted within the window that ends with its youngest task. The window is laid back from
 * that end, not from now: otherwise a place that has used up its attempts would start again once the window passes.
 * What back-off has added to the policy's delay is thought away, or it would carry the attempts out of the window.
 */
function countWithin({ now }: ServiceContext, history: readonly Task[], policy: ResolvedRestartPolicy): number {
  const [youngest, ...older] = history;
  if (youngest === undefined) return 0;
  let sinceMs = stateSinceMs(youngest, now) - policy.windowMs;
  let count = 0;
  for (const [at, task] of older.entries()) {
    if (!endedByItself(task) || task.status.causedByNode === true) continue;
    if (task.specVersion !== youngest.specVersion) continue;
    sinceMs -= addedWaitMs(task, history[at] ?? youngest, policy, now);
    if (stateSinceMs(task, now) > sinceMs) count += 1;
  }
  return count;
}

/** How much longer than the policy's delay the next task of the place had to wait after this one. */
function addedWaitMs(ended: Task, next: Task, policy: ResolvedRestartPolicy, now: number): number {
  // It may have been stopped while it waited, or made by a program that knew no such waits.
  const waitedUntilMs = Math.min(next.startNotBeforeMs ?? next.meta.createdAtMs, stateSinceMs(next, now));
  const waitedMs = Math.min(waitedUntilMs - stateSinceMs(ended, now), computeBackOff(ended, policy, now).waitMs);
  return Math.max(0, waitedMs - policy.delayMs);
}

/** How many ended tasks of a place the reaper must leave for restarts to be counted. */
export function restartHistoryNeeded(context: ServiceContext): number {
  const { maxAttempts, windowMs } = resolveRestartPolicy(context.service.spec.task);
  return maxAttempts === 0 || windowMs === 0 ? 0 : Math.min(maxAttempts, RESTART_HISTORY_MAX) + 1;
}
