import { X509Certificate } from 'node:crypto';
import type { PeerCertificate } from 'node:tls';
import type { NodeCredentials } from './credentials.ts';

/** More than the certificates of the largest cluster. */
const VERIFIED_MAX = 20_000;
const EMBEDDED_ISSUER = /^data:application\/pkix-cert;base64,(.+)$/;

/**
 * Decides whether a certificate that TLS has accepted may speak for a node. TLS alone cannot: it also accepts retired
 * roots, for users, and it checks a connection only when it is opened.
 */
export class NodeTrust {
  private readonly credentials: NodeCredentials;
  private parsed = { pem: '', roots: [] as readonly X509Certificate[] };
  /** The fingerprint of the root that each certificate was last verified with, by its own. */
  private readonly verified = new Map<string, string>();

  constructor(credentials: NodeCredentials) {
    this.credentials = credentials;
  }

  admits(certificate: PeerCertificate): boolean {
    const roots = this.roots();
    // Before the first rotation, TLS has checked it against the same root.
    if (roots.length === 1 && !this.credentials.hasRetiredRoots) return true;
    const known = this.verified.get(certificate.fingerprint256);
    if (roots.some((root) => root.fingerprint256 === known)) return true;
    const anchor = anchorOf(certificate, roots);
    if (anchor === undefined) return false;
    if (this.verified.size >= VERIFIED_MAX) this.verified.clear();
    this.verified.set(certificate.fingerprint256, anchor.fingerprint256);
    return true;
  }

  private roots(): readonly X509Certificate[] {
    const pem = this.credentials.identity.rootCertificatePem;
    if (pem !== this.parsed.pem) {
      const blocks = pem.match(/-----BEGIN CERTIFICATE-----[^-]*-----END CERTIFICATE-----/g) ?? [];
      this.parsed = { pem, roots: blocks.map((block) => new X509Certificate(block)) };
    }
    return this.parsed.roots;
  }
}

/** Goes by signatures only: whoever has a retired root's key can put any name in a certificate. */
function anchorOf(certificate: PeerCertificate, roots: readonly X509Certificate[]): X509Certificate | undefined {
  const rootOf = (signed: X509Certificate): X509Certificate | undefined =>
    roots.find((root) => signed.verify(root.publicKey));
  const leaf = new X509Certificate(certificate.raw);
  const direct = rootOf(leaf);
  if (direct !== undefined) return direct;
  const issuer = embeddedIssuerOf(certificate);
  return issuer?.ca === true && leaf.verify(issuer.publicKey) ? rootOf(issuer) : undefined;
}

/**
 * A certificate that was issued during a rotation contains the new root's cross-signed certificate, for a manager that
 * has not heard of that root yet. Node.js does not give a server the chain that its client sent.
 */
function embeddedIssuerOf({ infoAccess }: PeerCertificate): X509Certificate | undefined {
  const [, base64] = EMBEDDED_ISSUER.exec(infoAccess?.['CA Issuers - URI']?.[0] ?? '') ?? [];
  try {
    return base64 === undefined ? undefined : new X509Certificate(Buffer.from(base64, 'base64'));
  } catch {
    return undefined;
  }
}
