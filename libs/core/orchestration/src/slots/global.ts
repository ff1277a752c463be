import type { Node, Task } from '@skep/contracts';
import { blockingFaultOf } from '@skep/objects';
import { leavesAtShutdown, NODE_DOWN, SHUTTING_DOWN } from '../node-loss/lost-node.ts';
import type { Slot } from './slot.ts';
import { compareNewestFirst, type ServiceContext } from '../task-condition.ts';

/** The slots of a global service: every eligible node, and every node that still has one of its tasks. */
export function globalSlots(context: ServiceContext): Slot[] {
  const byNode = new Map<string, Task[]>();
  for (const task of context.view.tasksOfService(context.service.id)) {
    const tasks = byNode.get(task.nodeId);
    if (tasks === undefined) byNode.set(task.nodeId, [task]);
    else tasks.push(task);
  }
  const slots: Slot[] = [];
  for (const node of context.view.list('node')) {
    const tasks = (byNode.get(node.id) ?? []).sort(compareNewestFirst);
    byNode.delete(node.id);
    slots.push({ number: 0, nodeId: node.id, tasks, ...purposeOf(context, node) });
  }
  for (const [nodeId, tasks] of byNode) {
    const reason = 'its node was removed';
    slots.push({ number: 0, nodeId, tasks, purpose: 'forget', reason, updatable: false });
  }
  return slots;
}

/** Whether a global service or job should fill, keep or stop its slot on a node. */
export function purposeOf(context: ServiceContext, node: Node): Pick<Slot, 'purpose' | 'reason' | 'updatable'> {
  const stop = (reason: string) => ({ purpose: 'stop', reason, updatable: false }) as const;
  const isDown = node.status.state === 'down';
  if (isDown && !context.keepsDownNode(node)) return stop(NODE_DOWN);
  if (leavesAtShutdown(context.service, node)) return stop(SHUTTING_DOWN);
  if (node.spec.availability === 'drain') return stop('its node is drained');
  // A node whose worker has not registered yet may still turn out to be eligible. A manager without a worker never gets
  // a task.
  if (node.description === undefined || node.status.address === '')
    return { purpose: 'keep', reason: '', updatable: false };
  const constraints = context.service.spec.task.placement?.constraints ?? [];
  if (!context.meetsConstraints(constraints, node))
    return stop('its node does not meet the constraints of the service');
  const mayGrow = node.spec.availability === 'active' && node.status.state !== 'disconnected' && !isDown;
  // An update stops the running task. On an unreachable node it would wait for a report and block the other slots. On a
  // node with a fault, the replacement would not start.
  const updatable = mayGrow && node.status.state === 'ready' && blockingFaultOf(node) === undefined;
  return { purpose: mayGrow ? 'fill' : 'keep', reason: '', updatable };
}
