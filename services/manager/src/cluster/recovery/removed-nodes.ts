import type { Node, NodeRole } from '@skep/contracts';
import { RpcError } from '@skep/ports';
import { type Change, FeatureLevelError, featureLevelOf, removalOf, type StoreView, updateOf } from '@skep/store';
import { joinChanges } from '../../state/reconcile/propose-changes.ts';
import type { ManagerMember } from '../../state/replicated-store.ts';

/** The most removed nodes that the cluster object records, which takes about 25 KB. */
const RECORDED_REMOVALS_MAX = 1_000;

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

/** Removes the node and records that, because a node is also absent from a backup that is older than its join. */
export function nodeRemovalOf(view: StoreView, node: Node): Change {
  const removal = removalOf('node', node);
  const cluster = view.cluster();
  if (cluster === undefined) return removal;
  const nodeIds = [...(cluster.removedNodes?.nodeIds ?? []), node.id].slice(-RECORDED_REMOVALS_MAX);
  return joinChanges([removal, updateOf('cluster', { ...cluster, removedNodes: { nodeIds } })]);
}

export function isRemovalRecorded(view: StoreView, nodeId: string): boolean {
  return view.cluster()?.removedNodes?.nodeIds.includes(nodeId) === true;
}

/** The refusal that makes a node stop its tasks. Only for a node whose removal is certain. */
export function removalError(nodeId: string): RpcError {
  return new RpcError('permission-denied', removalMessage(nodeId), { isNodeRemoved: true });
}

/** What a node that is not in the store is told. */
function removalMessage(nodeId: string): string {
  return `Node ${nodeId} was removed from this cluster. Join it again as a new node.`;
}
