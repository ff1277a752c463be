import { isProofOf, subjectOfCertificate } from '@skep/adapter-grpc';
import { BACKDATE_MS, isIssuedBy, type Validity, validityOf } from '@skep/adapter-x509';
import type { Cluster, NodeRefusal, RenewalProof } from '@skep/contracts';
import { DEFAULT_NODE_CERTIFICATE_GRACE_MS } from '@skep/objects';
import { type CertificateSubject, RpcError } from '@skep/ports';
import { NodeRefusedError } from '../../state/node-refusals.ts';
import { clientRootsOf, nodeRootsOf } from './trust.ts';

const JOIN_AGAIN = 'Run "swarmctl leave" on the node and join again';
const DAY_MS = 24 * 60 * 60_000;
/** How long the suggested grace period leaves the operator to act. */
const SPARE_DAYS = 7;

const RETIRED: NodeRefusal = {
  reason:
    `The node's certificate was issued by a retired root. ${JOIN_AGAIN}. Its volumes stay on the machine, and ` +
    '"swarmctl volume adopt" gives them to the new node.',
  command: 'swarmctl join-token worker',
};

/** The node that a renewal comes from when TLS did not identify it. Throws RpcError if it may not renew. */
export function provenNode(
  cluster: Cluster,
  request: { readonly proof: RenewalProof; readonly requestPem: string; readonly nowMs: number },
): CertificateSubject {
  const { proof, requestPem, nowMs } = request;
  if (!isProofOf(proof, requestPem)) {
    throw refusal("The request is not signed with the key of the node's certificate.", JOIN_AGAIN);
  }
  if (!isIssuedBy(proof.certificate, clientRootsOf(cluster))) {
    throw refusal("The node's certificate was issued by an unknown root.", JOIN_AGAIN);
  }
  const subject = subjectOfCertificate(proof.certificate);
  const validity = validityOf(proof.certificate);
  const found = isIssuedBy(proof.certificate, nodeRootsOf(cluster)) ? timeRefusal(cluster, validity, nowMs) : RETIRED;
  if (found === undefined) return subject;
  throw new NodeRefusedError(found.reason, { ...found, nodeId: subject.nodeId, certificateUntilMs: validity.untilMs });
}

function timeRefusal({ spec }: Cluster, { fromMs, untilMs }: Validity, nowMs: number): NodeRefusal | undefined {
  if (nowMs < fromMs - BACKDATE_MS) {
    return { reason: "The node's certificate is not valid yet. Check the leader's clock.", command: 'swarmctl doctor' };
  }
  if (nowMs <= untilMs + (spec.nodeCertificateGraceMs ?? DEFAULT_NODE_CERTIFICATE_GRACE_MS)) return undefined;
  const days = Math.ceil((nowMs - untilMs) / DAY_MS) + SPARE_DAYS;
  const command = `swarmctl cluster update --certificate-grace ${days * 24}h`;
  const reason =
    `The grace period for the node's expired certificate is over. Extend it with "${command}", and restart the ` +
    "node's worker or wait 10 minutes. The node keeps its volumes. Then set the period back.";
  return { reason, command };
}

function refusal(problem: string, remedy: string): RpcError {
  return new RpcError('permission-denied', `${problem} ${remedy}.`);
}
