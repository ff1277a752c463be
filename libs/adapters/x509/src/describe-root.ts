import { x509 } from './library.ts';

/** A root's name and public key, each as DER in base64. It is not in the index, because it loads the library. */
export function describeRoot(rootPem: string): { readonly subject: string; readonly publicKey: string } {
  const { subjectName, publicKey } = new x509.X509Certificate(rootPem);
  return {
    subject: Buffer.from(subjectName.toArrayBuffer()).toString('base64'),
    publicKey: Buffer.from(publicKey.rawData).toString('base64'),
  };
}
