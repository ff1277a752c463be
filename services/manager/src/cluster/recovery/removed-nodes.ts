import type { NodeRole } from '@skep/contracts';
import { FeatureLevelError, featureLevelOf, type StoreView } from '@skep/store';
import type { ManagerMember } from '../../state/replicated-store.ts';

/** What a call relies on: that a node is in the cluster, with at least this role. */
export interface Claim {
  readonly nodeId: string;
  readonly role: NodeRole;
}

/** Why a node may be no raft member, whatever its certificate says; undefined when it may. */
export function memberRefusal(view: StoreView, nodeId: string, featureLevel: number): string | undefined {
  const inUse = featureLevelOf(view.cluster());
  if (featureLevel < inUse) return new FeatureLevelError(inUse, featureLevel).message;
  // Unlike a call, a new membership is refused to a demoted manager that is still in the Raft configuration.
  return view.cluster() === undefined ? undefined : refusalOf(view, () => [], { nodeId, role: 'manager' });
}

/** Why the store contradicts a claim; undefined when it confirms it. */
export function refusalOf(view: StoreView, members: () => readonly ManagerMember[], claim: Claim): string | undefined {
  const { nodeId, role } = claim;
  const node = view.get('node', nodeId);
  if (node === undefined) return removalMessage(nodeId);
  if (role === 'worker' || node.spec.role === 'manager') return undefined;
  // A demoted manager counts towards the quorum until it has left the Raft configuration.
  if (node.manager !== undefined && members().some((member) => member.nodeId === nodeId)) return undefined;
  return `Node ${nodeId} is a worker, not a manager. Run "swarmctl node promote ${nodeId}" to promote it.`;
}

/** What a node that is not in the store is told. */
export function removalMessage(nodeId: string): string {
  return `Node ${nodeId} was removed from this cluster. Join it again as a new node.`;
}
