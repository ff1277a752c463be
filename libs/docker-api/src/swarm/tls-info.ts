import type { Node, RootCa } from '@skep/contracts';
import { rotationWaitOf } from '@skep/objects';

/** Reads a root's name and public key, each as DER in base64. */
export type IssuerOf = (rootPem: string) => { readonly subject: string; readonly publicKey: string };

/** The progress bars of `docker swarm ca --rotate` count the nodes whose TLSInfo equals the swarm's. */
export function formatTlsInfo(rootPem: string, issuerOf?: IssuerOf): object {
  const issuer = issuerOf?.(rootPem);
  return { TrustRoot: rootPem, CertIssuerSubject: issuer?.subject, CertIssuerPublicKey: issuer?.publicKey };
}

/** PEM of the root that a node is under. */
export function rootOfNode(node: Node, { certificate, rotation }: RootCa): string {
  return rotation !== undefined && rotationWaitOf(node, rotation) === undefined ? rotation.certificate : certificate;
}
