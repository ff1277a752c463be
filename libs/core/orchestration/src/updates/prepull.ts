import type { Task } from '@skep/contracts';
import { attemptStartedAtMs, durationText, hasFormerImage, hostnameIn } from '@skep/objects';
import { hasAnyPlatform } from '@skep/scheduling';
import { OverlapRoom } from './overlap-room.ts';
import type { ChangeDraft, PlanBuilder } from '../plan.ts';
import type { Rollout } from './rollout.ts';
import { isRunning, type ServiceContext } from '../task-condition.ts';
import { failUpdate } from './fail-update.ts';
import { endPrepull } from './update-status.ts';

/** Whether an update or rollback would stop a running task whose node could pull the new image first. */
export function needsPrepull(context: ServiceContext, rollout: Rollout): boolean {
  const pulling = pullingTasks(context, rollout);
  const overlapRoom = rollout.config.order === 'start-first' ? new OverlapRoom(context) : undefined;
  return rollout.due.some(
    (condition) => condition.outdated.some((task) => pulling.has(task)) && overlapRoom?.canOverlap(condition) !== true,
  );
}

/**
 * The first stage of an update: it waits until the nodes of the old tasks have pulled the new image. The update fails
 * here, with all old tasks still running, if every pull fails or the pulls miss the progress deadline. If only some
 * nodes fail, the image is not at fault, and the new tasks will show whether that matters.
 *
 * Returns the change of the service that ends the stage; undefined while it lasts.
 */
export function stepPrepull(context: ServiceContext, rollout: Rollout, plan: PlanBuilder): ChangeDraft | undefined {
  const { service, now } = context;
  const { failureAction, maxFailureRatio, progressDeadlineMs } = rollout.config;
  const reporters = reportersByNode(context, rollout);
  const waiting = [...reporters].find(([, task]) => task?.status.prepull?.done !== true);
  const tasks = [...reporters.values()].filter((task) => task !== undefined);
  const isPulled = tasks.some(({ status }) => status.prepull?.done === true && status.prepull.error === '');
  // Even an update that tolerates failures stops here if no node could pull the image, or it would stop every task.
  const goesOn = (failureAction === 'continue' || maxFailureRatio >= 1) && isPulled;
  const fail = (cause: string): ChangeDraft =>
    goesOn ? endPrepull(service, now) : failUpdate(context, failureAction === 'rollback', cause);
  if (waiting === undefined) {
    return tasks.length === 0 || isPulled
      ? endPrepull(service, now)
      : fail(`before any task was stopped: ${tasks[0]?.status.prepull?.error}`);
  }
  if (progressDeadlineMs === 0) return undefined;
  const progressAtMs = tasks
    .map((task) => context.timeOf(task, ({ meta }) => meta.updatedAtMs))
    .reduce((a, b) => Math.max(a, b), rollout.resumedAtMs);
  if (now < progressAtMs + progressDeadlineMs) {
    plan.requeueAt(progressAtMs + progressDeadlineMs);
    return undefined;
  }
  const [nodeId] = waiting;
  const name = hostnameIn(context.view, nodeId);
  return fail(`after no progress for ${durationText(progressDeadlineMs)}: node ${name} has not pulled the image`);
}

/** For each node that the update waits for, the task that carries its pull report, or undefined if it has none yet. */
function reportersByNode(context: ServiceContext, rollout: Rollout): Map<string, Task | undefined> {
  const reporters = new Map<string, Task | undefined>();
  for (const task of pullingTasks(context, rollout)) reporters.set(task.nodeId, undefined);
  for (const task of context.view.tasksOfService(context.service.id)) {
    const isReport =
      task.status.prepull?.orderedAtMs === attemptStartedAtMs(context.service.updateStatus) &&
      hasFormerImage(context.service, task);
    const isOpen = reporters.has(task.nodeId) && reporters.get(task.nodeId)?.status.prepull?.done !== true;
    if (isReport && isOpen) reporters.set(task.nodeId, task);
  }
  return reporters;
}

/**
 * The old tasks whose nodes the update waits for: those that may get a replacement. If all tasks move elsewhere, their
 * present nodes show whether the image can be had.
 */
function pullingTasks(context: ServiceContext, rollout: Rollout): ReadonlySet<Task> {
  const able = rollout.due.flatMap(({ outdated }) => outdated).filter((task) => canPrepull(context, task));
  const staying = able.filter((task) => mayGetReplacement(context, task));
  return new Set(staying.length === 0 ? able : staying);
}

function canPrepull(context: ServiceContext, task: Task): boolean {
  const { service } = context;
  const node = context.nodeOf(task);
  return (
    isRunning(task) &&
    hasFormerImage(service, task) &&
    node !== undefined &&
    node.status.state !== 'down' &&
    hasAnyPlatform(node, service.spec.task.placement?.platforms ?? [])
  );
}

function mayGetReplacement(context: ServiceContext, task: Task): boolean {
  const node = context.nodeOf(task);
  const constraints = context.service.spec.task.placement?.constraints ?? [];
  return node?.spec.availability === 'active' && context.meetsConstraints(constraints, node);
}
