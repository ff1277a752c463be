import { isProofOf, subjectOfCertificate } from '@skep/adapter-grpc';
import { BACKDATE_MS, isIssuedBy, validityOf } from '@skep/adapter-x509';
import type { Cluster, RenewalProof } from '@skep/contracts';
import { DEFAULT_NODE_CERTIFICATE_GRACE_MS } from '@skep/objects';
import { type CertificateSubject, RpcError } from '@skep/ports';
import { clientRootsOf, nodeRootsOf } from './trust.ts';

const JOIN_AGAIN = 'Run "swarmctl leave" on the node and join again';

/** The node that a renewal comes from when TLS did not identify it. Throws RpcError if it may not renew. */
export function provenNode(
  cluster: Cluster,
  request: { readonly proof: RenewalProof; readonly requestPem: string; readonly nowMs: number },
): CertificateSubject {
  const { proof, requestPem, nowMs } = request;
  if (!isProofOf(proof, requestPem)) {
    throw refusal("The request is not signed with the key of the node's certificate.", JOIN_AGAIN);
  }
  if (!isIssuedBy(proof.certificate, nodeRootsOf(cluster))) {
    const issuer = isIssuedBy(proof.certificate, clientRootsOf(cluster)) ? 'a retired root' : 'an unknown root';
    throw refusal(`The node's certificate was issued by ${issuer}.`, JOIN_AGAIN);
  }
  const { fromMs, untilMs } = validityOf(proof.certificate);
  if (nowMs < fromMs - BACKDATE_MS) {
    throw refusal("The node's certificate is not valid yet.", "Check the leader's clock");
  }
  if (nowMs > untilMs + (cluster.spec.nodeCertificateGraceMs ?? DEFAULT_NODE_CERTIFICATE_GRACE_MS)) {
    throw refusal(
      'The grace period for an expired certificate is over.',
      `${JOIN_AGAIN}, or extend the period with "swarmctl cluster update --certificate-grace" and restart the worker`,
    );
  }
  return subjectOfCertificate(proof.certificate);
}

function refusal(problem: string, remedy: string): RpcError {
  return new RpcError('permission-denied', `${problem} ${remedy}.`);
}
