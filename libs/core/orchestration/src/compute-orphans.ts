import { atOnce, inSteps, type Steps } from '@skep/base';
import type { Node, Task } from '@skep/contracts';
import { compareTaskStates, isTerminal } from '@skep/objects';
import type { StoreView } from '@skep/store';
import { computeRemovedService } from './compute-service.ts';
import { replacementDelayMs } from './node-loss/lost-node.ts';
import { ChangeDraft, PlanBuilder, type ServicePlan } from './plan.ts';
import { servedUntilOf } from './serving.ts';
import { isOrderedToStop, ServiceContext } from './task-condition.ts';
import { Moment, type Timeline } from './time-repair/timeline.ts';

/**
 * How long a node must be down before its tasks count as ended, which frees their addresses. Long, because a node that
 * is merely partitioned may still run them. The same as in Swarm, but counted from the stored time: a change of leader
 * does not restart it.
 */
export const ORPHAN_AFTER_MS = 24 * 60 * 60 * 1000;

/**
 * Cleans up orphaned tasks. Tasks of a removed service are stopped and deleted. Tasks whose node was removed, or has
 * been down for too long, are marked `orphaned`.
 *
 * `ownerIds` are the services and nodes to check, and default to all that `findLostOwners` finds. Call this when one is
 * removed or goes down, and at `requeueAtMs`.
 */
export function computeOrphans(view: StoreView, now: number, ownerIds = atOnce(findLostOwners(view))): ServicePlan {
  return atOnce(computeOrphansInSteps(view, now, ownerIds, undefined));
}

/** The same in steps; see computeServiceInSteps. */
export function* computeOrphansInSteps(
  view: StoreView,
  now: number,
  ownerIds: readonly string[],
  timeline: Timeline | undefined,
): Steps<ServicePlan> {
  const plan = new PlanBuilder();
  for (const id of ownerIds) {
    if (view.get('service', id) === undefined && view.tasksOfService(id).length > 0) {
      const { changes, facts, requeueAtMs } = yield* computeRemovedService(view, id, new Moment(now, timeline));
      plan.addAll(changes, facts);
      if (requeueAtMs !== undefined) plan.requeueAt(requeueAtMs);
    }
    for (const task of view.tasksOnNode(id)) {
      const service = view.get('service', task.serviceId);
      if (service !== undefined)
        maybeOrphan(new ServiceContext(view, service, now, () => '', { timeline }), task, plan);
    }
  }
  return plan.build();
}

/**
 * The IDs of removed services, and of removed or down nodes, that still have tasks. It scans every task, so it is meant
 * for the start of a leader's term.
 */
export function* findLostOwners(view: StoreView): Steps<readonly string[]> {
  const ids = new Set<string>();
  yield* inSteps(view.capture('task'), ({ serviceId, nodeId }) => {
    if (view.get('service', serviceId) === undefined) ids.add(serviceId);
    if (nodeId !== '' && (view.get('node', nodeId)?.status.state ?? 'down') === 'down') ids.add(nodeId);
  });
  return [...ids];
}

function maybeOrphan(context: ServiceContext, task: Task, plan: PlanBuilder): void {
  if (task.nodeId === '' || isTerminal(task.status.state)) return;
  // A task that was never assigned cannot be running on the node. The scheduler or the orchestrator handles it.
  if (compareTaskStates(task.status.state, 'assigned') < 0) return;
  const { now } = context;
  const node = context.nodeOf(task);
  const reason = orphanReason(context, task, node);
  if (context.wakeAtMs !== undefined) plan.requeueAt(context.wakeAtMs);
  // An orphan is replaced, so work that runs once is left for the orchestrator to fail.
  if (reason === undefined || context.awaitsOutcome(task)) return;
  plan.add(new ChangeDraft().requireNode(task.nodeId, node).orphan(task, reason, now, servedUntilOf(task)));
}

function orphanReason(context: ServiceContext, task: Task, node: Node | undefined): string | undefined {
  if (node === undefined) return 'its node was removed';
  if (node.status.state !== 'down') return undefined;
  // If the service lets a down node keep its tasks, they are not orphaned before they may be replaced.
  const keptMs = isOrderedToStop(task) ? 0 : replacementDelayMs(context.service, node, task);
  return context.hasBeenDownFor(node, Math.max(ORPHAN_AFTER_MS, keptMs))
    ? 'its node has been down for too long'
    : undefined;
}
