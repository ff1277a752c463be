import type { Task } from '@skep/contracts';
import { hasFormerImage, hostnameIn } from '@skep/objects';
import { hasAnyPlatform } from '@skep/scheduling';
import { featureLevelOf, LEVEL_OF_PREPULLS } from '@skep/store';
import { durationText } from './duration-text.ts';
import { OverlapRoom } from './overlap-room.ts';
import type { ChangeDraft, PlanBuilder } from './plan.ts';
import type { Rollout } from './rollout.ts';
import { isRunning, type ServiceContext } from './task-condition.ts';
import { endPrepull, failUpdate } from './update-status.ts';

/** Whether an update that starts now would stop a running task whose node could pull the new image first. */
export function needsPrepull(context: ServiceContext, rollout: Rollout): boolean {
  if (featureLevelOf(context.view.cluster()) < LEVEL_OF_PREPULLS) return false;
  const overlapRoom = rollout.config.order === 'start-first' ? new OverlapRoom(context) : undefined;
  return rollout.due.some(
    (condition) =>
      condition.outdated.some((task) => canPrepull(context, task)) && overlapRoom?.canOverlap(condition) !== true,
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
  const fail = (cause: string): ChangeDraft =>
    failureAction === 'continue' || maxFailureRatio >= 1
      ? endPrepull(service, now)
      : failUpdate(service, now, failureAction === 'rollback', cause);
  const reporters = reportersByNode(context, rollout);
  const waiting = [...reporters].find(([, task]) => task?.status.prepull?.done !== true);
  const tasks = [...reporters.values()].filter((task) => task !== undefined);
  if (waiting === undefined) {
    const errors = tasks.map(({ status }) => status.prepull?.error ?? '');
    return errors.length === 0 || errors.includes('')
      ? endPrepull(service, now)
      : fail(`before any task was stopped: ${errors[0]}`);
  }
  if (progressDeadlineMs === 0) return undefined;
  const progressAtMs = tasks.reduce((latest, { meta }) => Math.max(latest, meta.updatedAtMs), rollout.resumedAtMs);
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
  for (const task of rollout.due.flatMap(({ outdated }) => outdated)) {
    if (canPrepull(context, task)) reporters.set(task.nodeId, undefined);
  }
  for (const task of context.view.tasksOfService(context.service.id)) {
    const isReport = task.status.prepull?.orderedAtMs === rollout.resumedAtMs && hasFormerImage(context.service, task);
    const isOpen = reporters.has(task.nodeId) && reporters.get(task.nodeId)?.status.prepull?.done !== true;
    if (isReport && isOpen) reporters.set(task.nodeId, task);
  }
  return reporters;
}

/** Whether the task's node can pull the new image, and may get the task's replacement. */
function canPrepull(context: ServiceContext, task: Task): boolean {
  const { service } = context;
  const { constraints = [], platforms = [] } = service.spec.task.placement ?? {};
  const node = context.nodeOf(task);
  return (
    isRunning(task) &&
    hasFormerImage(service, task) &&
    node?.description?.prepullsImages === true &&
    node.status.state !== 'down' &&
    node.spec.availability === 'active' &&
    hasAnyPlatform(node, platforms) &&
    context.meetsConstraints(constraints, node)
  );
}
