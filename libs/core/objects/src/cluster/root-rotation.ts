import type { JoinTokens, Node, RootCa, RootRotation } from '@skep/contracts';

/** Workers that are asked to renew at one time. */
const ROOT_RENEWALS_MAX = 50;
/** A user's bundle outlives this many rotations. */
const RETIRED_ROOTS_MAX = 10;

/**
 * Why a rotation waits for a node.
 * - manager: its manager has not switched to the new root.
 * - offline: its worker has no session.
 * - renewal: its worker is renewing, or waits for its turn.
 */
export type RotationWait = 'manager' | 'offline' | 'renewal';

/** The leader's next step. */
export type RotationStep =
  | { readonly kind: 'wait' }
  | { readonly kind: 'advance'; readonly rotation: RootRotation }
  | { readonly kind: 'finish' };

/** Undefined when the node no longer depends on the old root. */
export function rotationWaitOf(node: Node, rotation: RootRotation): RotationWait | undefined {
  const { status, description } = node;
  if (node.role === 'manager' || node.manager !== undefined) {
    if (!rotation.switchedManagerIds.includes(node.id)) return 'manager';
    // A worker that starts there later reads the certificate that the manager has stored.
    if (status.address === '' || status.state === 'down') return undefined;
  }
  if (description?.rootDigest === rotation.digest) return undefined;
  return status.state === 'ready' ? 'renewal' : 'offline';
}

/** Workers renew only after all managers have switched, because a worker that has renewed trusts only the new root. */
export function computeRotationStep(rotation: RootRotation, nodes: readonly Node[]): RotationStep {
  const waits = Map.groupBy(nodes, (node) => rotationWaitOf(node, rotation));
  waits.delete(undefined);
  if (rotation.renewsWorkers ? waits.size === 0 : waits.has('manager')) {
    return { kind: rotation.renewsWorkers ? 'finish' : 'wait' };
  }
  const due = new Set(waits.get('renewal')?.map(({ id }) => id));
  const asked = rotation.renewingNodeIds.filter((id) => due.delete(id));
  const added = [...due].slice(0, ROOT_RENEWALS_MAX - asked.length);
  if (rotation.renewsWorkers && added.length === 0) return { kind: 'wait' };
  return { kind: 'advance', rotation: { ...rotation, renewsWorkers: true, renewingNodeIds: [...asked, ...added] } };
}

/** The CA after its rotation. Of the old root, only certificates remain. */
export function finishRotation(rootCa: RootCa, rotation: RootRotation, joinTokens: JoinTokens): RootCa {
  const { certificate, privateKey, crossSignedCertificate } = rotation;
  const retired = [{ certificate: rootCa.certificate, crossSignedCertificate }, ...(rootCa.retired?.items ?? [])];
  return {
    certificate,
    privateKey,
    joinTokens,
    retired: { items: retired.slice(0, RETIRED_ROOTS_MAX) },
    rotationCount: rootCa.rotationCount ?? 0,
  };
}
