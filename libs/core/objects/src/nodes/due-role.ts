import type { Node, NodeRole } from '@skep/contracts';

/**
 * The role that a node's certificate is to give it, and its machine is to play. A manager that is to be a worker stays
 * one until it has left the raft configuration: before that its peers count it in their majority.
 */
export function dueRole(node: Node): NodeRole {
  return node.spec.role === 'manager' || node.manager !== undefined ? 'manager' : 'worker';
}
