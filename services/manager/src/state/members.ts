import type { ManagerMember } from './replicated-store.ts';

/**
 * A node's Raft member. A node is added twice if the answer to its first join is lost. The voting member is then the
 * real one, because the other never starts.
 */
export function memberOfNode(members: readonly ManagerMember[], nodeId: string): ManagerMember | undefined {
  const ofNode = members.filter((member) => member.nodeId === nodeId);
  return ofNode.find(({ voter }) => voter) ?? ofNode[0];
}
