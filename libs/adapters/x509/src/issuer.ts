import { X509Certificate as NodeCertificate } from 'node:crypto';
import { splitBundle } from './signer.ts';

/** Whether one of these roots signed the first certificate directly. Validity periods are not checked. */
export function isIssuedBy(certificatePem: string, rootsPem: string): boolean {
  const certificate = new NodeCertificate(certificatePem);
  return splitBundle(rootsPem).some((root) => certificate.verify(new NodeCertificate(root).publicKey));
}

/** Whether a root limits the number of certificates between itself and a leaf. */
export async function limitsPathLength(rootPem: string): Promise<boolean> {
  const { x509 } = await import('./library.ts');
  return new x509.X509Certificate(rootPem).getExtension(x509.BasicConstraintsExtension)?.pathLength !== undefined;
}
