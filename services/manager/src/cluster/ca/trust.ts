import type { Cluster } from '@skep/contracts';
import type { KeyAndCertificate } from '@skep/ports';

type WithRoot = Pick<Cluster, 'rootCa'>;

/** The root that signs now: the new one from the start of a rotation. A server must then reissue its leaf. */
export function signingRootOf({ rootCa }: WithRoot): KeyAndCertificate {
  const { certificate, privateKey } = rootCa.rotation ?? rootCa;
  return { certificatePem: certificate, privateKeyPem: privateKey };
}

/** PEM to append to a leaf of the signing root, so that a peer that holds an earlier root can verify it. */
export function chainOf({ rootCa }: WithRoot): string {
  const links = [rootCa.rotation, ...(rootCa.retired?.items ?? [])];
  return links.map((link) => link?.crossSignedCertificate ?? '').join('');
}

/** PEM of the roots under which a manager accepts nodes. */
export function nodeRootsOf({ rootCa }: WithRoot): string {
  return rootCa.certificate + (rootCa.rotation?.certificate ?? '');
}

/** PEM of the roots under which a manager accepts users. It includes retired roots, so it must never admit a node. */
export function clientRootsOf(cluster: WithRoot): string {
  return nodeRootsOf(cluster) + retiredRootsOf(cluster);
}

/** PEM of the former roots. */
export function retiredRootsOf({ rootCa }: WithRoot): string {
  return (rootCa.retired?.items ?? []).map((root) => root.certificate).join('');
}

/** PEM of the roots that a node needs to verify every manager. It is stored with each new certificate. */
export function serverRootsOf(cluster: WithRoot): string {
  const { rotation } = cluster.rootCa;
  return rotation?.renewsWorkers === true ? rotation.certificate : nodeRootsOf(cluster);
}

/** PEM of the roots to put in a new user's bundle. They also verify the managers after later rotations. */
export function bundleRootsOf({ rootCa }: WithRoot): string {
  return serverRootsOf({ rootCa: { ...rootCa, certificate: rootCa.bundleCertificate ?? rootCa.certificate } });
}
