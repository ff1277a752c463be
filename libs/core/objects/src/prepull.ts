import type { PrepullOrder, Service, Task, UpdateStatus } from '@skep/contracts';
import { imageIdentityOf } from './service-images.ts';
import { isTerminal } from './task-state.ts';

/** When an update started or was last resumed. It also identifies the update's orders to pull. */
export function attemptStartedAtMs(status: UpdateStatus | undefined): number {
  return status?.resumedAtMs ?? status?.startedAtMs ?? 0;
}

/** Whether the task is meant to run, from an image other than the one that its service has now. */
export function hasFormerImage(service: Service, task: Task): boolean {
  return (
    task.desiredState === 'running' &&
    !isTerminal(task.status.state) &&
    imageIdentityOf(task.spec.container) !== imageIdentityOf(service.spec.task.container)
  );
}

/** What the task's node is to pull; undefined unless the service's update waits for pulls and will replace the task. */
export function prepullOrderOf(service: Service, task: Task): PrepullOrder | undefined {
  const status = service.updateStatus;
  const isUnderWay = status?.state === 'updating' || status?.state === 'rollback-started';
  if (!isUnderWay || status.prepulling !== true || !hasFormerImage(service, task)) return undefined;
  const { image, imageId } = service.spec.task.container;
  return {
    taskId: task.id,
    serviceId: service.id,
    image,
    ...(imageId === undefined ? {} : { imageId }),
    orderedAtMs: attemptStartedAtMs(status),
  };
}
