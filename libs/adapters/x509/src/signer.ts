import { X509Certificate as NodeCertificate, type webcrypto } from 'node:crypto';
import { isIP } from 'node:net';
import type { Extension, JsonName, X509Certificate } from '@peculiar/x509';
import type { CertificateSubject, KeyAndCertificate, Signer } from '@skep/ports';
import { createRequest } from './request.ts';

export const ALGORITHM = { name: 'ECDSA', namedCurve: 'P-256', hash: 'SHA-256' } as const;

/** Swarm's root lives for 20 years. */
export const ROOT_VALIDITY_MS = 630_720_000_000;
/** Certificates begin this long ago, so that a machine whose clock is behind believes them. */
export const BACKDATE_MS = 60 * 60 * 1000;

const UNITS = { worker: 'swarm-worker', manager: 'swarm-manager' } as const;
const USER_UNIT = 'skep-user';
/** An extra name of managers' certificates, which Swarm's certificates carry too. */
const CA_NAME = 'swarm-ca';

/** Thrown for input that is not what it claims to be: a request with a bad signature, a key of another kind. */
export class CertificateError extends Error {
  override readonly name = 'CertificateError';
  readonly code: 'invalid-request' | 'invalid-root';

  constructor(code: CertificateError['code'], message: string, options?: ErrorOptions) {
    super(message, options);
    this.code = code;
  }
}

/** Signer with @peculiar/x509 and WebCrypto. Certificates look like Swarm's: CN node id, OU role, O cluster id. */
export class X509Signer implements Signer {
  async createRoot(_clusterName: string, nowMs: number, generation = 0): Promise<KeyAndCertificate> {
    const { x509 } = await import('./library.ts');
    const keys = await crypto.subtle.generateKey(ALGORITHM, true, ['sign', 'verify']);
    const certificate = await x509.X509CertificateGenerator.createSelfSigned({
      name: [{ CN: [generation === 0 ? CA_NAME : `${CA_NAME}-${generation}`] }],
      keys,
      signingAlgorithm: ALGORITHM,
      notBefore: new Date(nowMs - BACKDATE_MS),
      notAfter: new Date(nowMs + ROOT_VALIDITY_MS),
      extensions: [
        // No limit on the path length: each rotation adds a certificate to the chain that leads to this root.
        new x509.BasicConstraintsExtension(true, undefined, true),
        new x509.KeyUsagesExtension(x509.KeyUsageFlags.keyCertSign | x509.KeyUsageFlags.cRLSign, true),
        await x509.SubjectKeyIdentifierExtension.create(keys.publicKey),
      ],
    });
    return { privateKeyPem: await exportKey(keys.privateKey), certificatePem: pem(certificate.toString('pem')) };
  }

  async crossSign(issuer: KeyAndCertificate, rootCertificatePem: string): Promise<string> {
    const { x509 } = await import('./library.ts');
    const signing = new x509.X509Certificate(issuer.certificatePem);
    const { subjectName, publicKey, notBefore, notAfter } = new x509.X509Certificate(rootCertificatePem);
    const certificate = await x509.X509CertificateGenerator.create({
      subject: subjectName,
      issuer: signing.subjectName,
      publicKey,
      signingKey: await importKey(issuer.privateKeyPem),
      signingAlgorithm: ALGORITHM,
      notBefore,
      notAfter,
      extensions: [
        new x509.BasicConstraintsExtension(true, undefined, true),
        new x509.KeyUsagesExtension(x509.KeyUsageFlags.keyCertSign | x509.KeyUsageFlags.cRLSign, true),
        await x509.SubjectKeyIdentifierExtension.create(publicKey),
        await x509.AuthorityKeyIdentifierExtension.create(signing.publicKey),
      ],
    });
    return pem(certificate.toString('pem'));
  }

  async createRequest(): Promise<{ readonly privateKeyPem: string; readonly requestPem: string }> {
    return createRequest();
  }

  async issue(
    root: Parameters<Signer['issue']>[0],
    requestPem: string,
    subject: CertificateSubject,
    validity: { readonly nowMs: number; readonly durationMs: number },
  ): Promise<string> {
    const { x509 } = await import('./library.ts');
    const publicKey = await publicKeyOf(requestPem);
    const unit = UNITS[subject.role];
    const names = [unit, subject.nodeId, ...(subject.role === 'manager' ? [CA_NAME] : [])];
    const certificate = await signLeaf(root, validity, {
      subject: [{ O: [subject.clusterId] }, { OU: [unit] }, { CN: [subject.nodeId] }],
      publicKey,
      extensions: [
        new x509.ExtendedKeyUsageExtension([x509.ExtendedKeyUsage.serverAuth, x509.ExtendedKeyUsage.clientAuth]),
        new x509.SubjectAlternativeNameExtension(names.map((value) => ({ type: 'dns', value }))),
        ...(root.crossSignedPem === undefined ? [] : [await embeddedIssuer(root.crossSignedPem)]),
        await x509.SubjectKeyIdentifierExtension.create(publicKey),
      ],
    });
    return pem(certificate.toString('pem'));
  }

  async issueForUser(
    root: KeyAndCertificate,
    publicKeyPem: string,
    subject: { readonly userId: string; readonly clusterId: string },
    nowMs: number,
  ): Promise<{ readonly certificatePem: string; readonly fingerprint: string }> {
    const { x509 } = await import('./library.ts');
    const validity = { nowMs, durationMs: new x509.X509Certificate(root.certificatePem).notAfter.getTime() - nowMs };
    const certificate = await signLeaf(root, validity, {
      subject: [{ O: [subject.clusterId] }, { OU: [USER_UNIT] }, { CN: [subject.userId] }],
      publicKey: await importPublicKey(publicKeyPem),
      extensions: [new x509.ExtendedKeyUsageExtension([x509.ExtendedKeyUsage.clientAuth])],
    });
    const fingerprint = Buffer.from(await certificate.getThumbprint('SHA-256')).toString('hex');
    return { certificatePem: pem(certificate.toString('pem')), fingerprint };
  }

  async issueForServer(
    root: KeyAndCertificate,
    requestPem: string,
    hosts: readonly string[],
    validity: { readonly nowMs: number; readonly durationMs: number },
  ): Promise<string> {
    const { x509 } = await import('./library.ts');
    const certificate = await signLeaf(root, validity, {
      subject: [{ CN: ['skep-https'] }],
      publicKey: await publicKeyOf(requestPem),
      extensions: [
        new x509.ExtendedKeyUsageExtension([x509.ExtendedKeyUsage.serverAuth]),
        new x509.SubjectAlternativeNameExtension(
          hosts.map((value) => ({ type: isIP(value) === 0 ? 'dns' : 'ip', value })),
        ),
      ],
    });
    return pem(certificate.toString('pem'));
  }

  async verify(
    rootCertificatePem: string,
    certificatePem: string,
    nowMs: number,
  ): Promise<{ readonly subject: CertificateSubject; readonly notAfterMs: number } | undefined> {
    const certificate = parseCertificate(certificatePem);
    const subject = certificate && parseSubject(certificate.subject);
    if (certificate === undefined || subject === undefined) return undefined;
    const signed = splitBundle(rootCertificatePem)
      .map(parseCertificate)
      .some((root) => root?.ca && certificate.checkIssued(root) && certificate.verify(root.publicKey));
    const notAfterMs = Date.parse(certificate.validTo);
    const validNow = Date.parse(certificate.validFrom) <= nowMs && nowMs <= notAfterMs;
    return signed && validNow ? { subject, notAfterMs } : undefined;
  }
}

async function embeddedIssuer(certificatePem: string): Promise<Extension> {
  const { x509 } = await import('./library.ts');
  const base64 = new x509.X509Certificate(certificatePem).toString('base64');
  return new x509.AuthorityInfoAccessExtension({ caIssuers: [`data:application/pkix-cert;base64,${base64}`] });
}

/** A certificate that cannot sign others. */
async function signLeaf(
  root: KeyAndCertificate,
  { nowMs, durationMs }: { readonly nowMs: number; readonly durationMs: number },
  leaf: {
    readonly subject: JsonName;
    readonly publicKey: webcrypto.CryptoKey;
    readonly extensions: readonly Extension[];
  },
): Promise<X509Certificate> {
  const { x509 } = await import('./library.ts');
  const issuer = new x509.X509Certificate(root.certificatePem);
  return x509.X509CertificateGenerator.create({
    ...leaf,
    issuer: issuer.subjectName,
    signingKey: await importKey(root.privateKeyPem),
    signingAlgorithm: ALGORITHM,
    notBefore: new Date(nowMs - BACKDATE_MS),
    notAfter: new Date(nowMs + durationMs),
    extensions: [
      new x509.BasicConstraintsExtension(false, undefined, true),
      new x509.KeyUsagesExtension(x509.KeyUsageFlags.digitalSignature, true),
      ...leaf.extensions,
      await x509.AuthorityKeyIdentifierExtension.create(issuer.publicKey),
    ],
  });
}

async function publicKeyOf(requestPem: string): Promise<webcrypto.CryptoKey> {
  const { x509 } = await import('./library.ts');
  try {
    const request = new x509.Pkcs10CertificateRequest(requestPem);
    // Imported as P-256: a key of another kind or curve is refused here.
    const key = (await request.publicKey.export(ALGORITHM, ['verify'])) as webcrypto.CryptoKey;
    if (await request.verify()) return key;
  } catch (error) {
    throw new CertificateError(
      'invalid-request',
      'The certificate request is not readable: a PKCS #10 request in PEM with an ECDSA P-256 key is required.',
      { cause: error },
    );
  }
  throw new CertificateError('invalid-request', 'The certificate request is not signed with its own key.');
}

export async function importPublicKey(publicKeyPem: string): Promise<webcrypto.CryptoKey> {
  const { x509 } = await import('./library.ts');
  try {
    return await crypto.subtle.importKey('spki', x509.PemConverter.decodeFirst(publicKeyPem), ALGORITHM, true, [
      'verify',
    ]);
  } catch (cause) {
    const problem = 'The public key is not readable: an ECDSA P-256 key in PEM is required.';
    throw new CertificateError('invalid-request', problem, { cause });
  }
}

export async function exportKey(key: webcrypto.CryptoKey): Promise<string> {
  const { x509 } = await import('./library.ts');
  return pem(x509.PemConverter.encode(await crypto.subtle.exportKey('pkcs8', key), 'PRIVATE KEY'));
}

export async function importKey(privateKeyPem: string): Promise<webcrypto.CryptoKey> {
  const { x509 } = await import('./library.ts');
  try {
    return await crypto.subtle.importKey('pkcs8', x509.PemConverter.decodeFirst(privateKeyPem), ALGORITHM, false, [
      'sign',
    ]);
  } catch (error) {
    throw new CertificateError('invalid-root', 'The root key is not readable: an ECDSA P-256 key in PEM is required.', {
      cause: error,
    });
  }
}

/** PEM files end with a newline, so that bundles can be made by appending. */
export function pem(text: string): string {
  return text.endsWith('\n') ? text : `${text}\n`;
}

/** Each certificate of a PEM file. */
export function splitBundle(text: string): readonly string[] {
  return text.match(/-----BEGIN CERTIFICATE-----[^-]*-----END CERTIFICATE-----/g) ?? [];
}

function parseCertificate(text: string): NodeCertificate | undefined {
  try {
    return new NodeCertificate(text);
  } catch {
    return undefined;
  }
}

/** Lines O=…, OU=…, CN=…; a subject with anything else, or one of them twice, is not that of a node. */
function parseSubject(text: string): CertificateSubject | undefined {
  const parts = text.split('\n').map((line) => /^(O|OU|CN)=(.+)$/.exec(line));
  const names = new Map(parts.map((part) => [part?.[1], part?.[2]]));
  const [nodeId, unit, clusterId] = [names.get('CN'), names.get('OU'), names.get('O')];
  if (parts.length !== 3 || nodeId === undefined || clusterId === undefined) return undefined;
  if (unit === UNITS.manager) return { nodeId, clusterId, role: 'manager' };
  if (unit === UNITS.worker) return { nodeId, clusterId, role: 'worker' };
  return undefined;
}
