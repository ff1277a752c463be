import { assert, atOnce, inSteps, type Steps } from '@skep/base';
import type { Node, Service, Task } from '@skep/contracts';
import { compareTaskStates, isTerminal } from '@skep/objects';
import type { StoreView } from '@skep/store';
import { computeService } from './compute-service.ts';
import { replacementDueAtMs } from './lost-node.ts';
import { ChangeDraft, PlanBuilder, type ServicePlan } from './plan.ts';
import { isOrderedToStop } from './task-condition.ts';

/**
 * How long a node must be down before its tasks count as ended, which frees their addresses. Long, because a node that
 * is merely partitioned may still run them. The same as in Swarm, but counted from the stored time: a change of leader
 * does not restart it.
 */
export const ORPHAN_AFTER_MS = 24 * 60 * 60 * 1000;

/**
 * What is to be done about tasks that nobody looks after: those whose service is gone are stopped and forgotten, those
 * whose node was removed or has been down for too long are marked `orphaned`. `ownerIds` are services and nodes to look
 * at: to be asked for each that is removed or goes down, and at `requeueAtMs`; without them, for all there are.
 */
export function computeOrphans(view: StoreView, now: number, ownerIds = atOnce(findLostOwners(view))): ServicePlan {
  const plan = new PlanBuilder();
  for (const id of ownerIds) {
    if (view.get('service', id) === undefined && view.tasksOfService(id).length > 0) {
      const { changes, facts } = computeService(view, id, now, neverNewId);
      plan.addAll(changes, facts);
    }
    for (const task of view.tasksOnNode(id)) {
      const service = view.get('service', task.serviceId);
      if (service !== undefined) maybeOrphan(view, service, task, { now, plan });
    }
  }
  return plan.build();
}

/**
 * Services that are gone, and nodes that are gone or down, but still have tasks. Looks at every task: for the start of
 * a term.
 */
export function* findLostOwners(view: StoreView): Steps<readonly string[]> {
  const ids = new Set<string>();
  yield* inSteps(view.capture('task'), ({ serviceId, nodeId }) => {
    if (view.get('service', serviceId) === undefined) ids.add(serviceId);
    if (nodeId !== '' && (view.get('node', nodeId)?.status.state ?? 'down') === 'down') ids.add(nodeId);
  });
  return [...ids];
}

interface Run {
  readonly now: number;
  readonly plan: PlanBuilder;
}

function maybeOrphan(view: StoreView, service: Service, task: Task, run: Run): void {
  if (task.nodeId === '' || isTerminal(task.status.state)) return;
  // What the node never had can't be running on it; the scheduler or the orchestrator deals with it.
  if (compareTaskStates(task.status.state, 'assigned') < 0) return;
  const node = view.get('node', task.nodeId);
  const reason = orphanReason(service, task, node, run);
  if (reason !== undefined)
    run.plan.add(new ChangeDraft().restsOnNode(task.nodeId, node).orphan(task, reason, run.now));
}

function orphanReason(service: Service, task: Task, node: Node | undefined, { now, plan }: Run): string | undefined {
  if (node === undefined) return 'its node was removed';
  if (node.status.state !== 'down') return undefined;
  // One that its service lets its node keep is not given up before it may be replaced.
  const keptUntilMs = isOrderedToStop(task) ? 0 : replacementDueAtMs(service, node, task);
  const dueAtMs = Math.max(node.status.sinceAtMs + ORPHAN_AFTER_MS, keptUntilMs);
  if (dueAtMs <= now) return 'its node has been down for too long';
  if (dueAtMs !== Number.POSITIVE_INFINITY) plan.requeueAt(dueAtMs);
  return undefined;
}

function neverNewId(): string {
  assert(false, 'a service that is gone gets no new tasks');
}
