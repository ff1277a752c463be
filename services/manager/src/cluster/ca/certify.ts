import type { Cluster } from '@skep/contracts';
import type { CertificateSubject, Signer } from '@skep/ports';
import { chainOf, signingRootOf } from './trust.ts';

/**
 * Signs a node's certificate, valid from `nowMs` for as long as the cluster's settings say, and appends the chain to
 * earlier roots. Rejects as Signer.issue does.
 */
export async function certify(
  signer: Signer,
  cluster: Cluster,
  request: { readonly requestPem: string; readonly subject: CertificateSubject; readonly nowMs: number },
): Promise<string> {
  const { requestPem, subject, nowMs } = request;
  const validity = { nowMs, durationMs: cluster.spec.nodeCertificateValidityMs };
  const root = { ...signingRootOf(cluster), crossSignedPem: cluster.rootCa.rotation?.crossSignedCertificate };
  return (await signer.issue(root, requestPem, subject, validity)) + chainOf(cluster);
}
