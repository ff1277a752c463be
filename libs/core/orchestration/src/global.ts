import type { Node, Task } from '@skep/contracts';
import { blockingFaultOf } from '@skep/objects';
import { leavesAtShutdown, SHUTTING_DOWN } from './lost-node.ts';
import type { Slot } from './slot.ts';
import { compareByYouth, type ServiceContext } from './task-condition.ts';

/** The slots of a global service: every eligible node, and every node that still has one of its tasks. */
export function globalSlots(context: ServiceContext): Slot[] {
  const byNode = new Map<string, Task[]>();
  for (const task of context.view.tasksOfService(context.service.id)) {
    const tasks = byNode.get(task.nodeId);
    if (tasks === undefined) byNode.set(task.nodeId, [task]);
    else tasks.push(task);
  }
  const places: Slot[] = [];
  for (const node of context.view.list('node')) {
    const tasks = (byNode.get(node.id) ?? []).sort(compareByYouth);
    byNode.delete(node.id);
    places.push({ slot: 0, nodeId: node.id, tasks, ...purposeOf(context, node) });
  }
  for (const [nodeId, tasks] of byNode) {
    const reason = 'its node was removed';
    places.push({ slot: 0, nodeId, tasks, purpose: 'forget', reason, updatable: false });
  }
  return places;
}

/** What a global service or job wants of a node. */
export function purposeOf(context: ServiceContext, node: Node): Pick<Slot, 'purpose' | 'reason' | 'updatable'> {
  const stop = (reason: string) => ({ purpose: 'stop', reason, updatable: false }) as const;
  const isDown = node.status.state === 'down';
  if (isDown && !context.keepsDownNode(node)) return stop('its node is down');
  if (leavesAtShutdown(context.service, node)) return stop(SHUTTING_DOWN);
  if (node.spec.availability === 'drain') return stop('its node is drained');
  // A node whose worker has yet to come may turn out to qualify; one that only manages never gets any.
  if (node.description === undefined || node.status.address === '')
    return { purpose: 'keep', reason: '', updatable: false };
  const constraints = context.service.spec.task.placement?.constraints ?? [];
  if (!context.meetsConstraints(constraints, node))
    return stop('its node does not meet the constraints of the service');
  const mayGrow = node.spec.availability === 'active' && node.status.state !== 'disconnected' && !isDown;
  // An update stops what runs; on a node that can't be heard of it would wait for an answer and hold up all others.
  // On a node with a fault, nothing would start in its place.
  const updatable = mayGrow && node.status.state === 'ready' && blockingFaultOf(node) === undefined;
  return { purpose: mayGrow ? 'fill' : 'keep', reason: '', updatable };
}
