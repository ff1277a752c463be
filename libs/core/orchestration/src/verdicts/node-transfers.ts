import { compareText } from '@skep/base';
import type { ImageTransfer, NodeTransfer, Task } from '@skep/contracts';
import { attemptStartedAtMs, hostnameIn, isPrefetching, isTransferred } from '@skep/objects';
import { isOnDownNode } from '../task-condition.ts';
import { type Census, changedAtMs } from './census.ts';
import { isUpdating } from './find-wait.ts';
import { isWanted } from './slot-standing.ts';

/** For each node, the copy of the service's image that is under way or has finished since `sinceMs`. */
export function listTransfers(census: Census, sinceMs: number, limit: number): readonly NodeTransfer[] {
  if (limit === 0) return [];
  const { view, service } = census.rules.context;
  const { image } = service.spec.task.container;
  const furthest = new Map<string, ImageTransfer>();
  // The tasks of a node share one copy, and report on it at different times.
  for (const task of census.withTransfers) {
    const transfer = transferOf(census, task, sinceMs);
    const known = furthest.get(task.nodeId);
    if (transfer === undefined || (known !== undefined && compareProgress(transfer, known) <= 0)) continue;
    furthest.set(task.nodeId, transfer);
  }
  return [...furthest]
    .sort(([, a], [, b]) => Number(isTransferred(a)) - Number(isTransferred(b)))
    .slice(0, limit)
    .map(([nodeId, transfer]) => ({ nodeId, nodeName: hostnameIn(view, nodeId), image, transfer }))
    .sort((a, b) => compareText(a.nodeName, b.nodeName));
}

function transferOf({ rules: { context } }: Census, task: Task, sinceMs: number): ImageTransfer | undefined {
  const { view, service } = context;
  const { transfer, prepull, runningSinceMs } = task.status;
  const update = service.updateStatus;
  const isAlive = isWanted(task) && !isOnDownNode(view, task);
  if (prepull?.transfer !== undefined && prepull.orderedAtMs === attemptStartedAtMs(update)) {
    const isMoving = isAlive && !prepull.done && (isUpdating(update) || isPrefetching(update));
    return (isTransferred(prepull.transfer) ? task.meta.updatedAtMs >= sinceMs : isMoving)
      ? prepull.transfer
      : undefined;
  }
  if (transfer === undefined || context.isOutdated(task)) return undefined;
  const isNew = (runningSinceMs ?? changedAtMs(task)) >= sinceMs;
  return (isTransferred(transfer) ? isNew : isAlive) ? transfer : undefined;
}

function compareProgress(a: ImageTransfer, b: ImageTransfer): number {
  return Number(isTransferred(a)) - Number(isTransferred(b)) || a.doneBytes - b.doneBytes;
}
