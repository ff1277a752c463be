import type { RestartRecord, Task } from '@skep/contracts';
import { durationText, OPERATION_LABEL, type ResolvedRestartPolicy, resolveRestartPolicy } from '@skep/objects';
import { computeBackOff, inheritedRecord, RESTART_HISTORY_MAX } from './back-off.ts';
import { hasHoldCode, hasUnknownOutcome, holdReason } from '../hold.ts';
import { endedByItself, hasBegunWork, type ServiceContext, stateSinceMs, wasInterrupted } from '../task-condition.ts';
import { pinsOf } from '../volumes/pinned-volumes.ts';

/** How long after its return a node may take to find out that its containers are gone. */
const REPORT_AFTER_REBOOT_MS_MAX = 60_000;
/** A clean stop, SIGKILL, SIGTERM, and a container that its engine has lost. */
const EXIT_CODES_OF_STOPS = [0, 137, 143, 255];

/**
 * Whether a slot without a live task gets a new one.
 * - start: yes, at `notBeforeMs` or later. That time may have passed.
 * - rest: no. The restart policy forbids it, and the slot stays empty until the service changes.
 */
export type RestartVerdict =
  | {
      readonly kind: 'start';
      readonly notBeforeMs: number;
      readonly reason: string;
      /** The restart counts for the new task. Set only if it has the same spec version as its predecessor. */
      readonly restarts?: RestartRecord;
      /** Why the task waits longer than the restart delay. */
      readonly holdReason?: string;
    }
  | { readonly kind: 'rest'; readonly reason: string; readonly holdReason?: string };

/**
 * Applies the restart policy to a slot without a live task. The verdict depends only on stored state, so it is the same
 * on every call and on every leader.
 *
 * `history` holds the slot's tasks, newest first, without those marked for removal. None of them is live. `specVersion`
 * is that of the task that would be created.
 */
export function computeRestart(context: ServiceContext, history: readonly Task[], specVersion: number): RestartVerdict {
  const [newest] = history;
  if (newest === undefined) return { kind: 'start', notBeforeMs: context.now, reason: 'the slot is empty' };
  if (hasUnknownOutcome(newest)) return { kind: 'rest', reason: 'the previous task may still be running' };
  if (wasInterrupted(newest)) return { kind: 'rest', reason: 'the previous task was interrupted' };
  // The operation stops its copy of a service through the engine. Another start could damage the restored data.
  if (OPERATION_LABEL in context.service.spec.annotations.labels) return { kind: 'rest', reason: 'a copy starts once' };
  if (!endedByItself(newest) || endedWhileNodeWasDown(context, newest) || isStoppedServer(context, newest)) {
    // The task was told to stop or was lost with its node. That is not a failure, so it is not delayed or counted.
    const reason = context.evictionReason(newest) ?? 'the previous task was stopped';
    // A restore resets the backoff: the restored data may fix the failures, and the restore waits for this task.
    const isRestored =
      context.startsAfresh ||
      pinsOf(context.view, newest).some(({ operation }) => operation?.stopsUsers && operation.kind === 'restore');
    const restarts = isRestored ? undefined : inheritedRecord(newest, specVersion);
    return { kind: 'start', notBeforeMs: context.now, reason, ...(restarts === undefined ? {} : { restarts }) };
  }
  const state = newest.status.state;
  const policy = resolveRestartPolicy(context.service.spec.task);
  if (policy.condition === 'none') return { kind: 'rest', reason: 'the restart condition is none' };
  if (policy.condition === 'on-failure' && state === 'complete') {
    return { kind: 'rest', reason: 'the task completed and the restart condition is on-failure' };
  }
  const sinceMs = stateSinceMs(newest, context.now);
  const reason = `the previous task is ${state}`;
  if (newest.status.causedByNode === true) {
    const restarts = inheritedRecord(newest, specVersion);
    return { kind: 'start', notBeforeMs: sinceMs + policy.delayMs, reason, ...(restarts && { restarts }) };
  }
  if (policy.maxAttempts > 0 && isLimitReached(context, history, policy)) {
    const limit = `the task was restarted ${policy.maxAttempts} times, which is the limit`;
    const remedy = `To try again, run "swarmctl service update --force ${context.service.spec.annotations.name}"`;
    return { kind: 'rest', reason: limit, holdReason: holdReason('max-attempts', `${limit}. ${remedy}`) };
  }
  // A new spec may fix the failures, so it does not inherit the backoff of the old one.
  if (newest.specVersion !== specVersion) {
    return { kind: 'start', notBeforeMs: sinceMs + policy.delayMs, reason };
  }
  const { waitMs, record, isCrashLoop } = computeBackOff(newest, policy, context.now);
  const verdict = { kind: 'start', notBeforeMs: sinceMs + waitMs, reason, restarts: record } as const;
  if (!isCrashLoop) return verdict;
  const sentence = `exited ${record.inARow} times in a row; backing off for ${durationText(waitMs)}`;
  return { ...verdict, holdReason: holdReason('crash-loop', sentence) };
}

/**
 * A prepared task with its backoff reset, if a dependency has become healthy since the slot's last attempt began. It
 * still waits for the policy's delay. Undefined if its wait stays as it is.
 */
export function withoutBackOff(context: ServiceContext, task: Task): Task | undefined {
  const { restarts, startNotBeforeMs, meta } = task;
  if (!hasHoldCode('crash-loop', task.holdReason) || !restarts || startNotBeforeMs === undefined) return undefined;
  const failed = context.view.get('task', task.replacesTaskId);
  const triedAtMs = failed?.status.runningSinceMs ?? failed?.startNotBeforeMs ?? meta.createdAtMs;
  const healthyAtMs = context.dependencyHealthyAtMs;
  if (healthyAtMs <= triedAtMs) return undefined;
  const dueAtMs = Math.max(healthyAtMs, meta.createdAtMs + resolveRestartPolicy(context.service.spec.task).delayMs);
  return { ...task, startNotBeforeMs: Math.min(startNotBeforeMs, dueAtMs), restarts: { ...restarts, inARow: 0 } };
}

/** A node that returns from a reboot reports its tasks as failed. They were lost with it, and did not fail. */
function endedWhileNodeWasDown(context: ServiceContext, task: Task): boolean {
  if (task.status.causedByNode !== true) return false;
  // A worker that was away blames its node for any exit, but work that runs once may have failed by itself.
  if (context.runsOnce && !EXIT_CODES_OF_STOPS.includes(task.status.container?.exitCode ?? 0)) return false;
  const returnedAtMs = context.nodeOf(task)?.usableSinceAtMs ?? 0;
  const afterMs = stateSinceMs(task, context.now) - returnedAtMs;
  return task.meta.createdAtMs < returnedAtMs && afterMs >= 0 && afterMs < REPORT_AFTER_REBOOT_MS_MAX;
}

/** Whether the task's engine or machine went down, or somebody stopped its container. */
export function wasStoppedOutside(task: Task): boolean {
  const { causedByNode, container } = task.status;
  if (causedByNode !== true) return false;
  // The worker may see the process end while the engine cannot tell how.
  if (container?.exitCode === undefined) return hasBegunWork(task);
  return EXIT_CODES_OF_STOPS.includes(container.exitCode);
}

/** A server that is not restarted after an exit of its own still comes back after a restart of its engine. */
function isStoppedServer({ service, runsOnce }: ServiceContext, task: Task): boolean {
  return resolveRestartPolicy(service.spec.task).condition === 'none' && !runsOnce && wasStoppedOutside(task);
}

function isLimitReached(context: ServiceContext, history: readonly Task[], policy: ResolvedRestartPolicy): boolean {
  const { maxAttempts, windowMs } = policy;
  const [newest] = history;
  if (windowMs === 0) return (newest?.restarts?.count ?? 0) >= maxAttempts;
  const limit = Math.min(maxAttempts, RESTART_HISTORY_MAX);
  return countWithin(context, history, { ...policy, windowMs: (windowMs * limit) / maxAttempts }) >= limit;
}

/**
 * Counts the slot's restarts within the window. The window ends when the newest task ended, not now. Otherwise a slot
 * that has used up its attempts would restart once the window had passed. Time added by backoff is excluded, because it
 * would push earlier attempts out of the window.
 */
function countWithin({ now }: ServiceContext, history: readonly Task[], policy: ResolvedRestartPolicy): number {
  const [newest, ...older] = history;
  if (newest === undefined) return 0;
  let sinceMs = stateSinceMs(newest, now) - policy.windowMs;
  let count = 0;
  for (const [at, task] of older.entries()) {
    if (!endedByItself(task) || task.status.causedByNode === true) continue;
    if (task.specVersion !== newest.specVersion) continue;
    sinceMs -= addedWaitMs(task, history[at] ?? newest, policy, now);
    if (stateSinceMs(task, now) > sinceMs) count += 1;
  }
  return count;
}

/** How much longer than the policy's delay the slot's next task waited after `ended`. */
function addedWaitMs(ended: Task, next: Task, policy: ResolvedRestartPolicy, now: number): number {
  // `next` may have been stopped while it waited, or created by an older release without backoff.
  const waitedUntilMs = Math.min(next.startNotBeforeMs ?? next.meta.createdAtMs, stateSinceMs(next, now));
  const waitedMs = Math.min(waitedUntilMs - stateSinceMs(ended, now), computeBackOff(ended, policy, now).waitMs);
  return Math.max(0, waitedMs - policy.delayMs);
}

/** How many ended tasks per slot the reaper must keep so that restarts can be counted. */
export function restartHistoryNeeded(context: ServiceContext): number {
  const { maxAttempts, windowMs } = resolveRestartPolicy(context.service.spec.task);
  return maxAttempts === 0 || windowMs === 0 ? 0 : Math.min(maxAttempts, RESTART_HISTORY_MAX) + 1;
}
