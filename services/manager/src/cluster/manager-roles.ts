import type { Node } from '@skep/contracts';
import { type Change, type StoreView, updateOf } from '@skep/store';
import { memberOfNode } from '../state/members.ts';
import type { ManagerMember } from '../state/replicated-store.ts';

/**
 * Brings what node objects say of their part in consensus in step with the raft configuration: the configuration is the
 * truth, the objects are how operators see it.
 */
export function computeManagerRoles(view: StoreView, members: readonly ManagerMember[]): readonly Change[] {
  const byNode = new Map(members.map(({ nodeId }) => [nodeId, memberOfNode(members, nodeId)]));
  return view.list('node').flatMap((node) => {
    const next = withMember(node, byNode.get(node.id));
    if (next === undefined) return [];
    return [updateOf('node', next)];
  });
}

function withMember(node: Node, member: ManagerMember | undefined): Node | undefined {
  if (member === undefined) {
    if (node.manager === undefined) return undefined;
    const { manager: _gone, ...rest } = node;
    return rest;
  }
  if (node.manager?.raftId === member.raftId && node.manager.address === member.address) return undefined;
  return { ...node, manager: { raftId: member.raftId, address: member.address, leader: false } };
}
