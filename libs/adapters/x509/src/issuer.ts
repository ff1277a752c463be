// Before @peculiar/x509, whose dependency injection wants it there.
import 'reflect-metadata';
import { X509Certificate as NodeCertificate } from 'node:crypto';
import { BasicConstraintsExtension, X509Certificate } from '@peculiar/x509';
import { splitBundle } from './signer.ts';

/** Whether one of these roots signed the first certificate directly. Validity periods are not checked. */
export function isIssuedBy(certificatePem: string, rootsPem: string): boolean {
  const certificate = new NodeCertificate(certificatePem);
  return splitBundle(rootsPem).some((root) => certificate.verify(new NodeCertificate(root).publicKey));
}

/** Whether a root limits the number of certificates between itself and a leaf. */
export function limitsPathLength(rootPem: string): boolean {
  return new X509Certificate(rootPem).getExtension(BasicConstraintsExtension)?.pathLength !== undefined;
}

/** A root's name and public key, each as DER in base64. */
export function describeRoot(rootPem: string): { readonly subject: string; readonly publicKey: string } {
  const { subjectName, publicKey } = new X509Certificate(rootPem);
  return {
    subject: Buffer.from(subjectName.toArrayBuffer()).toString('base64'),
    publicKey: Buffer.from(publicKey.rawData).toString('base64'),
  };
}
