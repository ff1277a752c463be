/** A private key and its certificate, both PEM. */
export interface KeyAndCertificate {
  readonly privateKeyPem: string;
  readonly certificatePem: string;
}

/** Whose certificate it is: CN, OU and O of its subject. */
export interface CertificateSubject {
  readonly nodeId: string;
  readonly role: 'worker' | 'manager';
  readonly clusterId: string;
}

/** Keys and certificates: ECDSA P-256, X.509 v3. */
export interface Signer {
  /** `generation` counts the rotations. It gives each successor a name of its own. */
  createRoot(clusterName: string, nowMs: number, generation?: number): Promise<KeyAndCertificate>;
  /** Certifies a root's name and key with the issuer's key, without a limit on the path length. */
  crossSign(issuer: KeyAndCertificate, rootCertificatePem: string): Promise<string>;
  /** A fresh key with its request; the key never leaves the machine. */
  createRequest(): Promise<{ readonly privateKeyPem: string; readonly requestPem: string }>;
  /**
   * Takes only the public key from the request. Rejects when the request's own signature is bad. The root's
   * cross-signed certificate, if given, is embedded as the issuer's.
   */
  issue(
    root: KeyAndCertificate & { readonly crossSignedPem?: string | undefined },
    requestPem: string,
    subject: CertificateSubject,
    validity: { readonly nowMs: number; readonly durationMs: number },
  ): Promise<string>;
  /**
   * A client certificate for a public key in PEM. It lasts as long as the root: a user's expiry is in the store.
   * Rejects when the key is not an ECDSA P-256 key.
   */
  issueForUser(
    root: KeyAndCertificate,
    publicKeyPem: string,
    subject: { readonly userId: string; readonly clusterId: string },
    nowMs: number,
  ): Promise<{ readonly certificatePem: string; readonly fingerprint: string }>;
  /** A TLS server's certificate for these host names and IP addresses. It names no node, and cannot be a client's. */
  issueForServer(
    root: KeyAndCertificate,
    requestPem: string,
    hosts: readonly string[],
    validity: { readonly nowMs: number; readonly durationMs: number },
  ): Promise<string>;
  /** Subject and end of validity of a certificate that this root signed; undefined when it did not. */
  verify(
    rootCertificatePem: string,
    certificatePem: string,
    nowMs: number,
  ): Promise<{ readonly subject: CertificateSubject; readonly notAfterMs: number } | undefined>;
}
