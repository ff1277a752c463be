import type { Node, PrepullOrder, Service, Task, UpdateStatus } from '@skep/contracts';
import { meetsConstraint, parseConstraint } from '../services/constraint.ts';
import { runsOnAnyPlatform } from './image-platforms.ts';
import { imageIdentityOf } from './service-images.ts';
import { isTerminal } from '../services/task-state.ts';

/** When an update started or was last resumed. It also identifies the update's orders to pull. */
export function attemptStartedAtMs(status: UpdateStatus | undefined): number {
  return status?.resumedAtMs ?? status?.startedAtMs ?? 0;
}

/** Whether the task is meant to run, from an image other than the one that its service has now. */
export function hasFormerImage(service: Service, task: Task): boolean {
  return task.desiredState === 'running' && !isTerminal(task.status.state) && hasOtherImage(service, task);
}

/** Whether an update is under way that has no stage of pulls, so that nodes can only pull alongside it. */
export function isPrefetching(status: UpdateStatus | undefined): boolean {
  return (isUnderWay(status) || status?.state === 'canary') && !hasPrepullStage(status);
}

/** Whether the update waits for its nodes' pulls, or has done so. */
export function hasPrepullStage(status: UpdateStatus | undefined): boolean {
  return status?.prepulling === true || status?.prepulledAtMs !== undefined;
}

/**
 * What a node is to pull for the service's update, given the service's tasks on it. An update that waits for pulls asks
 * every node of an old task. Any other asks only a node that is given as `prefetcher`, and may get a new task.
 */
export function prepullOrderOf(service: Service, tasks: readonly Task[], prefetcher?: Node): PrepullOrder | undefined {
  const status = service.updateStatus;
  const isAwaited = isUnderWay(status) && status?.prepulling === true;
  if (!isAwaited && !(isPrefetching(status) && prefetcher !== undefined && mayRunOn(service, prefetcher))) {
    return undefined;
  }
  // A node whose task was replaced elsewhere is the likely place for the next new task, so its pull goes on.
  const wasReplaced = (task: Task): boolean =>
    task.desiredState === 'shutdown' &&
    task.meta.updatedAtMs >= (status?.startedAtMs ?? 0) &&
    hasOtherImage(service, task);
  const reporter =
    tasks.find((task) => hasFormerImage(service, task)) ?? (isAwaited ? undefined : tasks.find(wasReplaced));
  if (reporter === undefined) return undefined;
  const { image, imageId } = service.spec.task.container;
  const former = reporter.spec.container;
  const isUnchecked = isAwaited && !service.spec.task.placement?.platforms.length && !runsOnAnyPlatform(service.spec);
  return {
    taskId: reporter.id,
    serviceId: service.id,
    image,
    ...(imageId === undefined ? {} : { imageId }),
    ...(isUnchecked && { formerImage: former.imageId ?? former.image }),
    orderedAtMs: attemptStartedAtMs(status),
  };
}

function isUnderWay(status: UpdateStatus | undefined): boolean {
  return status?.state === 'updating' || status?.state === 'rollback-started';
}

function hasOtherImage(service: Service, task: Task): boolean {
  return imageIdentityOf(task.spec.container) !== imageIdentityOf(service.spec.task.container);
}

function mayRunOn({ spec }: Service, node: Node): boolean {
  const constraints = (spec.task.placement?.constraints ?? []).map(parseConstraint);
  return (
    node.spec.availability === 'active' &&
    constraints.every((parsed) => parsed.kind === 'constraint' && meetsConstraint(node, parsed.constraint))
  );
}
