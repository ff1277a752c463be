// Before @peculiar/x509, whose dependency injection wants it there.
import 'reflect-metadata';
import { createHash, createPublicKey, generateKeyPairSync } from 'node:crypto';
import {
  AuthorityKeyIdentifierExtension,
  BasicConstraintsExtension,
  type Extension,
  KeyUsageFlags,
  KeyUsagesExtension,
  Pkcs10CertificateRequestGenerator,
  SubjectAlternativeNameExtension,
  SubjectKeyIdentifierExtension,
  X509Certificate,
  X509CertificateGenerator,
} from '@peculiar/x509';
import type { KeyAndCertificate } from '@skep/ports';
import { ALGORITHM, exportKey, importKey, importPublicKey, pem, ROOT_VALIDITY_MS } from './signer.ts';

/** Users install the root, so it cannot be replaced if the clock turns out to have been ahead. */
const ROOT_BACKDATE_MS = 365 * 24 * 3_600_000;
const COMMON_NAME_LENGTH_MAX = 64;

/** The root of routes with internal TLS. Nodes do not trust it. */
export function createRouteRoot(clusterId: string, nowMs: number): Promise<KeyAndCertificate> {
  return createSelfSigned(`Skep routes ${clusterId}`, nowMs, [
    new BasicConstraintsExtension(true, 0, true),
    new KeyUsagesExtension(KeyUsageFlags.keyCertSign | KeyUsageFlags.cRLSign, true),
  ]);
}

/** A certificate that lasts as long as a root. */
export async function createSelfSigned(
  commonName: string,
  nowMs: number,
  extensions: readonly Extension[] = [],
): Promise<KeyAndCertificate> {
  const keys = await crypto.subtle.generateKey(ALGORITHM, true, ['sign', 'verify']);
  const certificate = await X509CertificateGenerator.createSelfSigned({
    name: [{ CN: [commonName] }],
    keys,
    signingAlgorithm: ALGORITHM,
    notBefore: new Date(nowMs - ROOT_BACKDATE_MS),
    notAfter: new Date(nowMs + ROOT_VALIDITY_MS),
    extensions: [...extensions, await SubjectKeyIdentifierExtension.create(keys.publicKey)],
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
  const publicKeyPem = createPublicKey(keyPem).export({ type: 'spki', format: 'pem' }).toString();
  const request = await Pkcs10CertificateRequestGenerator.create({
    name: host.length <= COMMON_NAME_LENGTH_MAX ? [{ CN: [host] }] : [],
    keys: { privateKey: await importKey(keyPem), publicKey: await importPublicKey(publicKeyPem) },
    signingAlgorithm: ALGORITHM,
    extensions: [new SubjectAlternativeNameExtension([{ type: 'dns', value: host }])],
  });
  return new Uint8Array(request.rawData);
}

/** How ACME names the first certificate of a chain (RFC 9773, section 4.1). Undefined if it lacks the issuer's ID. */
export function renewalIdOf(chainPem: string): string | undefined {
  const certificate = new X509Certificate(chainPem);
  const keyId = certificate.getExtension(AuthorityKeyIdentifierExtension)?.keyId;
  if (keyId === undefined) return undefined;
  // As in DER, where a leading zero keeps the number positive.
  const serial = certificate.serialNumber.replace(/^(?=[89a-f])/i, '00');
  return [keyId, serial].map((hex) => Buffer.from(hex, 'hex').toString('base64url')).join('.');
}
