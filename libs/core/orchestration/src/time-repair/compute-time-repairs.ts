import { inSteps, type Steps } from '@skep/base';
import type { Task } from '@skep/contracts';
import { isTerminal } from '@skep/objects';
import {
  type Change,
  type ObjectKind,
  type StoreAction,
  type StoredObjects,
  type StoreView,
  versionOf,
} from '@skep/store';
import { ChangeDraft } from '../plan.ts';
import { isOrderedToStop } from '../task-condition.ts';
import { isInFuture } from './future-times.ts';
import {
  repairCertificate,
  repairCluster,
  repairLease,
  repairNode,
  repairPin,
  repairRevision,
  repairService,
  repairTask,
  repairUnknownOutcome,
} from './object-times.ts';

/**
 * Repairs the stored timestamps that drive timers, if a wrong clock has put them in the future. Each wait then restarts
 * from `now`. Add any new timestamp of this kind to object-times.ts.
 */
export function* computeTimeRepairs(view: StoreView, now: number): Steps<readonly Change[]> {
  const changes: Change[] = [];
  const update = <K extends ObjectKind>(kind: K, before: StoredObjects[K], object: StoredObjects[K]): void => {
    if (object === before) return;
    const preconditions = [versionOf(kind, before)];
    changes.push({ preconditions, actions: [{ action: 'update', kind, object } as StoreAction] });
  };
  yield* inSteps(view.capture('cluster'), (cluster) => update('cluster', cluster, repairCluster(cluster, now)));
  yield* inSteps(view.capture('node'), (node) => update('node', node, repairNode(node, now)));
  yield* inSteps(view.capture('service'), (service) => update('service', service, repairService(service, now)));
  yield* inSteps(view.capture('pin'), (pin) => update('pin', pin, repairPin(pin, now)));
  yield* inSteps(view.capture('container'), (record) => update('container', record, repairLease(record, now)));
  yield* inSteps(view.capture('revision'), (one) => update('revision', one, repairRevision(one, now)));
  yield* inSteps(view.capture('certificate'), (one) => update('certificate', one, repairCertificate(one, now)));
  yield* inSteps(view.capture('task'), (task) => {
    if (hidesSuccessor(view, task, now)) {
      changes.push(new ChangeDraft().delete(task, 'a wrong clock dated it in the future').finish().change);
    } else {
      const repaired = repairTask(task, view.get('service', task.serviceId), now);
      update('task', task, repairUnknownOutcome(repaired, view.get('node', task.nodeId), now));
    }
  });
  return changes;
}

/**
 * Whether to delete an ended task that is dated in the future. Its creation time cannot be changed, so it would look
 * recent, and newer than a successor without `createdAfterMs`. A completed task is the record of its work, so it is
 * deleted only for such a successor, and never in a job.
 */
function hidesSuccessor(view: StoreView, task: Task, now: number): boolean {
  if (!isInFuture(task.meta.createdAtMs, now) || !isTerminal(task.status.state) || !isOrderedToStop(task)) return false;
  if (task.jobIteration !== undefined && task.status.state === 'complete') return false;
  const isSuccessor = (other: Task): boolean =>
    other.slot === task.slot &&
    (task.slot !== 0 || other.nodeId === task.nodeId) &&
    other.jobIteration === task.jobIteration &&
    (task.status.state !== 'complete' || other.createdAfterMs === undefined) &&
    !isInFuture(other.meta.createdAtMs, now) &&
    (other.replacesTaskId === task.id || !isOrderedToStop(other));
  return view.tasksOfService(task.serviceId).some(isSuccessor);
}
