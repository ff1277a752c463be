import { sign, verify, X509Certificate } from 'node:crypto';
import type { RenewalProof } from '@skep/contracts';
import type { NodeIdentity } from './credentials.ts';

/** The signature covers the request, so a copy of it can only certify the same new key again. */
function signedBytes(requestPem: string): Buffer {
  return Buffer.from(`skep-renewal\n${requestPem}`);
}

/** Signs a certificate request with the node's present key. */
export function createRenewalProof(identity: NodeIdentity, requestPem: string): RenewalProof {
  const signature = sign('sha256', signedBytes(requestPem), identity.privateKeyPem);
  return { certificate: new X509Certificate(identity.certificatePem).toString(), signature };
}

/** Whether the key of the proof's certificate signed this request. Who issued the certificate is not checked. */
export function isProofOf({ certificate, signature }: RenewalProof, requestPem: string): boolean {
  try {
    return verify('sha256', signedBytes(requestPem), new X509Certificate(certificate).publicKey, signature);
  } catch {
    return false;
  }
}
