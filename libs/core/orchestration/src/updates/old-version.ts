// With start-first, a slot keeps its old version until a new task serves, even if the old task itself ends.
import type { Service, Task } from '@skep/contracts';
import { resolveUpdateConfig } from '@skep/objects';
import { hasHoldCode } from '../hold.ts';
import { isOrderedToStop, type ServiceContext } from '../task-condition.ts';

/**
 * The old task that has just exited or been evicted, in a slot where a new version was tried and does not serve.
 * `known` are the slot's tasks, newest first.
 */
export function findLostOldTask(
  context: ServiceContext,
  known: readonly Task[],
  live: readonly Task[],
): Task | undefined {
  if (known.length < 2 || !keepsOldVersion(context)) return undefined;
  if (live.some((task) => context.isOutdated(task) || context.isServing(task))) return undefined;
  const lost = known.findLast((task) => !isOrderedToStop(task) && task.stranded !== true && context.isOutdated(task));
  // A rejected task would be rejected again, and a fenced one must not run twice.
  if (lost === undefined || lost.status.state === 'rejected' || lost.spec.fenceAfterMs !== undefined) return undefined;
  const wasTried = known.some(({ specVersion }) => specVersion > lost.specVersion);
  return wasTried && !hasHoldCode('dependency', lost.holdReason) ? lost : undefined;
}

/** Whether an old task that does not run yet is about to bring back a version that has run in its slot. */
export function isReturning(context: ServiceContext, task: Task, slotTasks: readonly Task[]): boolean {
  if (!keepsOldVersion(context) || task.spec.fenceAfterMs !== undefined) return false;
  return (
    task.status.runningSinceMs === undefined &&
    !hasHoldCode('crash-loop', task.holdReason) &&
    slotTasks.some(({ specVersion, status }) => specVersion === task.specVersion && status.runningSinceMs !== undefined)
  );
}

function keepsOldVersion({ service, runsOnce }: ServiceContext): boolean {
  const state = service.updateStatus?.state;
  const isRollback = state === 'rollback-started' || state === 'rollback-paused';
  if (!isRollback && state !== 'updating' && state !== 'paused') return false;
  return !runsOnce && startsFirst(service);
}

/** Whether the service's latest update or rollback starts a new task before it stops the old one. */
export function startsFirst({ spec, updateStatus }: Service): boolean {
  const isRollback = updateStatus?.state.startsWith('rollback') === true;
  return resolveUpdateConfig(isRollback ? spec.rollback : spec.update).order === 'start-first';
}
