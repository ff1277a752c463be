import type { Node, Task } from '@skep/contracts';
import { compareTaskStates, deepEqual, isTerminal, isShuttingDown } from '@skep/objects';
import { hasStarted, shortContainerIdOf } from './naming.ts';

/** The part of `isPlaced` that depends only on the task. */
export function isOnNode({ nodeId, status: { state } }: Task): boolean {
  return nodeId !== '' && compareTaskStates(state, 'assigned') >= 0 && !isTerminal(state);
}

/** Whether a task change leaves the network model as it is. Most status reports do. */
export function isEquivalentInModel(before: Task, after: Task): boolean {
  if (isOnNode(before) !== isOnNode(after)) return false;
  if (!isOnNode(after)) return true;
  const ranBefore = before.status.state === 'running';
  const runs = after.status.state === 'running';
  return (
    before.nodeId === after.nodeId &&
    before.serviceId === after.serviceId &&
    ranBefore === runs &&
    (!hasStarted(after) || before.desiredState === after.desiredState) &&
    hasStarted(before) === hasStarted(after) &&
    shortContainerIdOf(before) === shortContainerIdOf(after) &&
    (after.standsInFor === undefined || deepEqual(before.status.routePorts?.open, after.status.routePorts?.open)) &&
    deepEqual(before.networks, after.networks)
  );
}

/** Whether other nodes reach it as before. */
export function isSamePeer(before: Node, after: Node): boolean {
  return (
    before.meshIndex === after.meshIndex &&
    before.status.address === after.status.address &&
    before.status.ipv6Address === after.status.ipv6Address &&
    before.description?.underlayMtuBytes === after.description?.underlayMtuBytes &&
    deepEqual(before.description?.encryption, after.description?.encryption)
  );
}

/** Whether what is told of the node's tasks is the same. */
export function isSameHost(before: Node, after: Node): boolean {
  const isDown = (node: Node): boolean => node.status.state === 'down';
  return (
    isDown(before) === isDown(after) &&
    before.status.mayBeStalled === after.status.mayBeStalled &&
    isShuttingDown(before) === isShuttingDown(after) &&
    deepEqual(before.spec.labels, after.spec.labels) &&
    // Host name templates use these.
    before.description?.hostname === after.description?.hostname &&
    deepEqual(before.description?.platform, after.description?.platform)
  );
}
