import { createHash, createPublicKey, generateKeyPairSync } from 'node:crypto';
import type { Extension } from '@peculiar/x509';
import type { KeyAndCertificate } from '@skep/ports';
import { ALGORITHM, exportKey, importKey, importPublicKey, pem, ROOT_VALIDITY_MS } from './signer.ts';

/** Users install the root, so it cannot be replaced if the clock turns out to have been ahead. */
const ROOT_BACKDATE_MS = 365 * 24 * 3_600_000;
const COMMON_NAME_LENGTH_MAX = 64;

/** The root of routes with internal TLS. Nodes do not trust it. */
export async function createRouteRoot(clusterId: string, nowMs: number): Promise<KeyAndCertificate> {
  const { x509 } = await import('./library.ts');
  return createSelfSigned(`Skep routes ${clusterId}`, nowMs, [
    new x509.BasicConstraintsExtension(true, 0, true),
    new x509.KeyUsagesExtension(x509.KeyUsageFlags.keyCertSign | x509.KeyUsageFlags.cRLSign, true),
  ]);
}

/** A certificate that lasts as long as a root. */
export async function createSelfSigned(
  commonName: string,
  nowMs: number,
  extensions: readonly Extension[] = [],
): Promise<KeyAndCertificate> {
  const { x509 } = await import('./library.ts');
  const keys = await crypto.subtle.generateKey(ALGORITHM, true, ['sign', 'verify']);
  const certificate = await x509.X509CertificateGenerator.createSelfSigned({
    name: [{ CN: [commonName] }],
    keys,
    signingAlgorithm: ALGORITHM,
    notBefore: new Date(nowMs - ROOT_BACKDATE_MS),
    notAfter: new Date(nowMs + ROOT_VALIDITY_MS),
    extensions: [...extensions, await x509.SubjectKeyIdentifierExtension.create(keys.publicKey)],
  });
  return { privateKeyPem: await exportKey(keys.privateKey), certificatePem: pem(certificate.toString('pem')) };
}

/** An ECDSA P-256 key in PEM. */
export function createKey(): string {
  const { privateKey } = generateKeyPairSync('ec', { namedCurve: ALGORITHM.namedCurve });
  return privateKey.export({ type: 'pkcs8', format: 'pem' }).toString();
}

/** The JWK thumbprint (RFC 7638) of an ECDSA key. */
export function thumbprintOf(keyPem: string): string {
  const { crv, kty, x, y } = createPublicKey(keyPem).export({ format: 'jwk' });
  return createHash('sha256').update(JSON.stringify({ crv, kty, x, y })).digest('base64url');
}

/** A PKCS #10 request for one host, in DER. */
export async function createHostRequest(host: string, keyPem: string): Promise<Uint8Array> {
  const { x509 } = await import('./library.ts');
  const publicKeyPem = createPublicKey(keyPem).export({ type: 'spki', format: 'pem' }).toString();
  const request = await x509.Pkcs10CertificateRequestGenerator.create({
    name: host.length <= COMMON_NAME_LENGTH_MAX ? [{ CN: [host] }] : [],
    keys: { privateKey: await importKey(keyPem), publicKey: await importPublicKey(publicKeyPem) },
    signingAlgorithm: ALGORITHM,
    extensions: [new x509.SubjectAlternativeNameExtension([{ type: 'dns', value: host }])],
  });
  return new Uint8Array(request.rawData);
}

/** How ACME names the first certificate of a chain (RFC 9773, section 4.1). Undefined if it lacks the issuer's ID. */
export async function renewalIdOf(chainPem: string): Promise<string | undefined> {
  const { x509 } = await import('./library.ts');
  const certificate = new x509.X509Certificate(chainPem);
  const keyId = certificate.getExtension(x509.AuthorityKeyIdentifierExtension)?.keyId;
  if (keyId === undefined) return undefined;
  // As in DER, where a leading zero keeps the number positive.
  const serial = certificate.serialNumber.replace(/^(?=[89a-f])/i, '00');
  return [keyId, serial].map((hex) => Buffer.from(hex, 'hex').toString('base64url')).join('.');
}
