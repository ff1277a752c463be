import { createHash } from 'node:crypto';
import type { Cluster, IssueNodeCertificateRequest, Node, NodeRole } from '@skep/contracts';
import { findReservedOverlap, OBJECT_ID_LENGTH, RESERVED_OVERLAP_REMEDY, toReservedRanges } from '@skep/objects';

/** Why a machine cannot work with the cluster's reserved range, with the remedy; undefined if it can. */
export function findJoinRefusal({ machine }: IssueNodeCertificateRequest, cluster: Cluster): string | undefined {
  const overlap = findReservedOverlap(toReservedRanges(cluster.reservedRange), machine?.networks ?? []);
  return overlap === undefined ? undefined : `On this machine, ${overlap}. ${RESERVED_OVERLAP_REMEDY}`;
}

/**
 * The ID that every attempt of one join gets; undefined without a join key. Only the holder of the key can ask for it.
 * The host name tells apart machines that were cloned with a key on their disk.
 */
export function nodeIdOfJoin(
  request: IssueNodeCertificateRequest,
  clusterId: string,
  role: NodeRole,
): string | undefined {
  const key = request.machine?.joinKey ?? '';
  if (key === '') return undefined;
  const digest = createHash('sha256').update(JSON.stringify([clusterId, role, request.hostname, key]));
  return BigInt(`0x${digest.digest('hex')}`)
    .toString(36)
    .padStart(OBJECT_ID_LENGTH, '0')
    .slice(-OBJECT_ID_LENGTH);
}

/** Whether a node is as its join left it: no worker has registered as it, and no manager has joined Raft as it. */
export function isUnclaimed(node: Node, role: NodeRole, members: readonly { readonly nodeId: string }[]): boolean {
  return (
    node.role === role &&
    node.usableSinceAtMs === undefined &&
    node.status.address === '' &&
    !members.some(({ nodeId }) => nodeId === node.id)
  );
}
